package gavel;

import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The library's own threads, and its handling of interrupts. */
final class Threads {
    /** It grows on demand, so no task waits for another. */
    static final ExecutorService POOL = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(null, task, "gavel", 0, false);
        thread.setDaemon(true);
        return thread;
    });

    private Threads() {}

    /** A call that blocks. */
    interface Blocking<T> {
        T call() throws InterruptedException;
    }

    /** Turns an interrupt into a {@link CancelledException}. */
    static <T> T interruptibly(Blocking<T> work) {
        try {
            return work.call();
        } catch (InterruptedException e) {
            throw cancelled();
        }
    }

    static CancelledException cancelled() {
        Thread.currentThread().interrupt();
        return new CancelledException();
    }

    static void checkInterrupt() {
        if (Thread.currentThread().isInterrupted()) {
            throw new CancelledException();
        }
    }

    static void sleep(long millis) {
        interruptibly(() -> {
            Thread.sleep(Math.max(millis, 0));
            return null;
        });
    }

    /** The caller must hold the monitor, and check its condition again. */
    static void await(Object monitor, long millis) {
        interruptibly(() -> {
            monitor.wait(Math.max(millis, 1));
            return null;
        });
    }

    /** Returns the result of a task, or null if it has none in time. */
    static <T> T resultOf(Future<T> task, long millis) {
        try {
            return task.get(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw cancelled();
        } catch (TimeoutException | CancellationException e) {
            return null;
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e.getCause());
        }
    }

    /** Runs a clean-up although the thread is interrupted, and repeats it after each further interrupt. */
    static <T> T uninterrupted(Supplier<T> cleanUp) {
        boolean wasInterrupted = false;
        try {
            while (true) {
                wasInterrupted |= Thread.interrupted();
                try {
                    return cleanUp.get();
                } catch (CancelledException e) {
                    wasInterrupted = true;
                }
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Starts work that is interrupted if its future is completed first. A result that comes too late is discarded. */
    static <T> CompletableFuture<T> future(Callable<T> work, Consumer<T> discard) {
        CompletableFuture<T> result = new CompletableFuture<>();
        AtomicBoolean hasEnded = new AtomicBoolean();
        Future<?> task = POOL.submit(() -> {
            try {
                T value = work.call();
                hasEnded.set(true);
                if (!result.complete(value)) {
                    discard.accept(value);
                }
            } catch (Exception | Error e) {
                hasEnded.set(true);
                result.completeExceptionally(e);
            }
        });
        result.whenComplete((value, failure) -> task.cancel(!hasEnded.get()));
        return result;
    }

    /** Logs on another thread, so that a blocked logger cannot delay the report of a loss. */
    static void warn(String message) {
        POOL.execute(() -> warnAtOnce(message));
    }

    static void warnAtOnce(String message) {
        System.getLogger("gavel").log(System.Logger.Level.WARNING, message);
    }

    /** Calls the program's listener, and only logs its failure. */
    static <T> void report(Consumer<T> listener, T value) {
        try {
            listener.accept(value);
        } catch (Exception | Error e) { // Other JVM languages throw checked exceptions without declaring them.
            System.getLogger("gavel").log(System.Logger.Level.WARNING, "a listener has failed", e);
        }
    }

    /** Returns a listener that never blocks. It passes its values on in order, on another thread. */
    static <T> Consumer<T> queued(Consumer<T> listener) {
        Executor serial = new ThreadPoolExecutor(0, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
                ((ThreadPoolExecutor) POOL).getThreadFactory());
        return value -> serial.execute(() -> report(listener, value));
    }
}
