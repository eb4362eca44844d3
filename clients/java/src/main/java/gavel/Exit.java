package gavel;

import java.util.concurrent.Future;

/** Ends a process whose work has outlived its lock. */
final class Exit {
    private static final int CODE = 122;
    /** Keeps a blocked standard error from delaying the exit. */
    private static final long MESSAGE_TIME = 50;

    private Exit() {}

    static void afterLoss(LockLostException loss) {
        try {
            Future<?> message = Threads.POOL.submit(() -> System.err.println("gavel: " + loss.getMessage()
                    + "; exiting with code " + CODE + ", because the work has not stopped and the lock may pass to "
                    + "another client (LockOptions.onLost turns this off)"));
            ProcessHandle.current().descendants().toList().forEach(ProcessHandle::destroyForcibly);
            Threads.resultOf(message, MESSAGE_TIME);
        } finally {
            Runtime.getRuntime().halt(CODE);
        }
    }
}
