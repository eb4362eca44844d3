import gavel.Gavel;
import gavel.LockOptions;
import gavel.Once;
import java.time.Duration;

/** Runs a job once a day, on one of the machines that start it. Usage: CronJob [SECONDS] */
public class CronJob {
    public static void main(String[] arguments) throws InterruptedException {
        long seconds = arguments.length > 0 ? Long.parseLong(arguments[0]) : 1;
        // An outage throws UnavailableException, so that the job fails visibly instead of being skipped everywhere.
        LockOptions options = new LockOptions().timeout(Duration.ofSeconds(5));

        boolean ran = Gavel.create().runOnce("jobs/nightly", Once.every(Duration.ofDays(1)), options, run -> {
            System.out.println("running " + run.label());
            Thread.sleep(seconds * 1000); // If the lock is lost, this is interrupted.
        });
        System.out.println(ran ? "done" : "skipped");
    }
}
