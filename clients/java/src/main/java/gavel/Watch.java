package gavel;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** A running watch or observer. It has a daemon thread, so it does not keep the process alive. */
public final class Watch implements AutoCloseable {
    private final CompletableFuture<Void> running;

    Watch(String name, Runnable work) {
        running = Threads.future(Executors.callable(work, null), nothing -> {});
        running.exceptionally(failure -> { // Few programs look at whenEnded().
            Threads.warn("the watch of \"" + name + "\" has ended, and reports no further changes: " + failure);
            return null;
        });
    }

    /**
     * Returns a future that completes when the watch is closed. It fails if an error ends the watch: a denial, an
     * exception of the listener, or no response to the first request. Outages after that do not end it.
     */
    public CompletableFuture<Void> whenEnded() {
        return running.copy();
    }

    /** Stops the watch. It interrupts a listener that is running, and does not wait for it. */
    @Override
    public void close() {
        running.complete(null);
    }

    static void follow(Poller poller, String since, Consumer<Update> listener) {
        try (poller) {
            poller.reach();
            String position = since;
            String reason = "start";
            while (true) {
                Delivery next;
                try {
                    next = position == null ? poller.snapshot(reason) : poller.next(position, Poller.WAIT);
                } catch (GavelException e) {
                    Poller.requireHistoryGone(e);
                    position = null;
                    reason = e.code();
                    continue;
                }
                position = next.position().text();
                for (Update update : next.updates()) {
                    Threads.checkInterrupt();
                    listener.accept(update);
                }
            }
        }
    }
}
