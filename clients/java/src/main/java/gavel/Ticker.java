package gavel;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs the periodic checks of all sessions and caches on one thread. A check never blocks. A short hold only adds and
 * removes its check, which is much cheaper than a timer.
 */
final class Ticker {
    static final long INTERVAL = 50;

    private static final int IDLE_TICKS = 100;
    private static final Set<Runnable> CHECKS = ConcurrentHashMap.newKeySet();
    private static final AtomicBoolean IS_RUNNING = new AtomicBoolean();

    private Ticker() {}

    static void add(Runnable check) {
        CHECKS.add(check);
        start();
    }

    static void remove(Runnable check) {
        CHECKS.remove(check);
    }

    private static void start() {
        if (!IS_RUNNING.get() && !CHECKS.isEmpty() && IS_RUNNING.compareAndSet(false, true)) {
            Threads.POOL.execute(Ticker::run);
        }
    }

    private static void run() {
        for (int idle = 0; idle < IDLE_TICKS; idle = CHECKS.isEmpty() ? idle + 1 : 0) {
            LockSupport.parkNanos(INTERVAL * 1_000_000);
            Thread.interrupted();
            for (Runnable check : CHECKS) {
                try {
                    check.run();
                } catch (RuntimeException | OutOfMemoryError e) {
                    // A thread could not be started. The next tick tries again, and must still detect losses.
                    continue;
                }
            }
        }
        IS_RUNNING.set(false);
        start();
    }
}
