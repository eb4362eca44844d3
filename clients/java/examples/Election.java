import gavel.CancelledException;
import gavel.Gavel;
import gavel.Lock;
import gavel.LockLostException;
import gavel.UnavailableException;
import java.util.concurrent.CompletableFuture;

/** Campaigns for leadership until SIGTERM, and then hands over at once. Usage: Election NAME */
public class Election {
    private static volatile boolean isStopping;

    public static void main(String[] arguments) {
        Gavel gavel = Gavel.create();
        Thread main = Thread.currentThread();
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            isStopping = true;
            main.interrupt();
            stopped.thenRun(() -> Runtime.getRuntime().halt(0)).join();
        }));
        try {
            while (!isStopping) {
                campaign(gavel, arguments[0]);
            }
            stopped.complete(null);
        } finally {
            stopped.cancel(false);
        }
    }

    static void campaign(Gavel gavel, String name) {
        try (Lock term = gavel.lead("service/leader", name)) {
            System.out.println("leading");
            Thread.sleep(Long.MAX_VALUE); // Do the leader's work until a loss or the shutdown interrupts it.
        } catch (InterruptedException e) {
            if (isStopping) {
                System.out.println("resigned");
            }
        } catch (CancelledException | LockLostException | UnavailableException e) {
            System.err.println(e.getMessage());
        }
    }
}
