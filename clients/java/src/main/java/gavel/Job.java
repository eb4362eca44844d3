package gavel;

/**
 * Work that runs under a lock.
 *
 * @param <E> the checked exception that it throws, if any
 */
@FunctionalInterface
public interface Job<E extends Exception> {
    /** Does the work. It must end soon if its thread is interrupted, which means that the lock may be lost. */
    void run(Lock lock) throws E;
}
