package gavel;

/** What the library does when a lock is lost. In each case, {@link Lock#check()} and {@link Lock#close()} throw. */
public enum OnLost {
    /**
     * Interrupts the thread that acquired the lock. If the lock is still open when it could pass to another client,
     * kills the process's descendants and halts it with the exit code 122. Shutdown hooks do not run.
     */
    EXIT,
    /** Interrupts the thread that acquired the lock. Work that ignores this can overlap with the next holder's. */
    INTERRUPT,
    /** Does nothing else. The program must stop its work itself. */
    CONTINUE
}
