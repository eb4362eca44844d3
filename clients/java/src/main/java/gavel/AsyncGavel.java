package gavel;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The calls of a {@link Gavel}, with futures. Each call runs on a daemon thread of the library, which also completes
 * its future. Cancelling that future interrupts the call, so a cancelled acquire leaves no lock behind.
 */
public final class AsyncGavel {
    private final Gavel gavel;
    private final Client client;

    AsyncGavel(Gavel gavel, Client client) {
        this.gavel = gavel;
        this.client = client;
    }

    /** Waits for an exclusive lock, without a time limit. See {@link #lock(String, LockOptions)}. */
    public CompletableFuture<Lock> lock(String name) {
        return lock(name, new LockOptions());
    }

    /**
     * Waits for a lock that belongs to no thread. A loss interrupts nothing, and by default does not end the process,
     * so use {@link Lock#whenLost()} or {@link Lock#check()}. If the future is completed in another way first, as
     * by {@code orTimeout}, the acquire is undone.
     */
    public CompletableFuture<Lock> lock(String name, LockOptions options) {
        return lock(List.of(name), options);
    }

    /** Acquires up to 64 locks atomically. See {@link #lock(String, LockOptions)}. */
    public CompletableFuture<Lock> lock(List<String> names, LockOptions options) {
        return Threads.future(new Acquisition(client, names, options, null, null)::acquire, Lock::release);
    }

    /** Waits until this client is the leader. The lock belongs to no thread, as with {@link #lock(String)}. */
    public CompletableFuture<Lock> lead(String name, String value, LockOptions options) {
        return Threads.future(() -> Election.lead(client, name, value, options, null), Lock::release);
    }

    /** Runs a job on a thread of the library. See {@link Gavel#runOnce(String, Once, LockOptions, Job)}. */
    public CompletableFuture<Boolean> runOnce(String name, Once once, LockOptions options, Job<?> job) {
        return Threads.future(() -> gavel.runOnce(name, once, options, job), ran -> {});
    }

    /** See {@link Gavel#session(SessionOptions)}. */
    public CompletableFuture<Session> session(SessionOptions options) {
        return Threads.future(() -> gavel.session(options), Session::close);
    }

    /** See {@link Gavel#cache(String, CacheOptions)}. */
    public CompletableFuture<Cache> cache(String prefix, CacheOptions options) {
        return Threads.future(() -> gavel.cache(prefix, options), Cache::close);
    }

    /** See {@link Gavel#get(String)}. */
    public CompletableFuture<Optional<Entry>> get(String key) {
        return call(blocking -> blocking.get(key));
    }

    /** See {@link Gavel#entries(String)}. */
    public CompletableFuture<List<Entry>> entries(String prefix) {
        return call(blocking -> blocking.entries(prefix));
    }

    /** See {@link Gavel#put(String, String)}. */
    public CompletableFuture<Long> put(String key, String value) {
        return call(blocking -> blocking.put(key, value));
    }

    /** See {@link Gavel#put(String, byte[], WriteOptions)}. */
    public CompletableFuture<Long> put(String key, byte[] value, WriteOptions options) {
        byte[] copy = value.clone();
        return call(blocking -> blocking.put(key, copy, options));
    }

    /** See {@link Gavel#delete(String)}. */
    public CompletableFuture<Boolean> delete(String key) {
        return call(blocking -> blocking.delete(key));
    }

    /** See {@link Gavel#transact(Transaction)}. */
    public CompletableFuture<Outcome> transact(Transaction transaction) {
        return call(blocking -> blocking.transact(transaction));
    }

    /** Makes any other call whose result need not be closed, such as {@code call(gavel -> gavel.history("a"))}. */
    public <T> CompletableFuture<T> call(Function<Gavel, T> call) {
        return Threads.future(() -> call.apply(gavel), result -> {});
    }
}
