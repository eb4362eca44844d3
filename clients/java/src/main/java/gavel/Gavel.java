package gavel;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A client of one cluster. It handles sessions, keep-alives, retries and failover. Share one within a process.
 *
 * <pre>{@code
 * Gavel gavel = Gavel.create();
 * try (Lock lock = gavel.lock("deploy")) {
 *     gavel.put("app/build", "7", new WriteOptions().guard(lock));
 * }
 * }</pre>
 *
 * <p>A call is retried on all members for 15 s, and then throws {@link UnavailableException}. A write is applied at
 * most once. Interrupting the thread ends a call with {@link CancelledException}. The library runs only on daemon
 * threads of its own, never on the common pool.
 */
public final class Gavel implements AutoCloseable {
    private static final LockOptions LOCK = new LockOptions();
    private static final WriteOptions WRITE = new WriteOptions();

    private final Client client;

    Gavel(Client client) {
        this.client = client;
    }

    /** Returns a client that the {@code GAVEL_} variables configure. It does not contact the cluster yet. */
    public static Gavel create() {
        return builder().build();
    }

    /** Returns a builder, whose settings override the {@code GAVEL_} variables. */
    public static GavelBuilder builder() {
        return new GavelBuilder();
    }

    /** Returns a view of this client whose calls return futures. */
    public AsyncGavel async() {
        return new AsyncGavel(this, client);
    }

    /** Waits for an exclusive lock, without a time limit. See {@link #lock(String, LockOptions)}. */
    public Lock lock(String name) {
        return lock(name, LOCK);
    }

    /**
     * Waits for a lock on behalf of the calling thread. Use it in a try-with-resources statement.
     *
     * <p>If the lock is lost, this thread is interrupted. If the lock is still open when it could pass to another
     * client, the process exits; {@link LockOptions#onLost} changes that. For a lock that belongs to no thread, use
     * {@link AsyncGavel#lock(String, LockOptions)}.
     *
     * @throws LockTimeoutException if the lock is still held when the timeout expires
     * @throws GavelException with the code {@code deadlock} if this thread already holds the lock
     */
    public Lock lock(String name, LockOptions options) {
        return lock(List.of(name), options);
    }

    /** Acquires up to 64 locks atomically, with one fencing token. See {@link #lock(String, LockOptions)}. */
    public Lock lock(List<String> names, LockOptions options) {
        return new Acquisition(client, names, options, null, Thread.currentThread()).acquire();
    }

    /** Runs a job once for its label. See {@link #runOnce(String, Once, LockOptions, Job)}. */
    public <E extends Exception> boolean runOnce(String name, Once once, Job<E> job) throws E {
        return runOnce(name, once, LOCK, job);
    }

    /**
     * Runs a job on this thread under an exclusive lock, unless it has already run for its label on any host. The
     * cluster records the run as succeeded if the job returns, as failed if it throws, and as interrupted if the
     * lock is lost.
     *
     * @return whether the job ran
     * @throws E if the job throws it
     * @throws LockLostException if the lock was lost, and the job returned or ended with the interruption
     */
    public <E extends Exception> boolean runOnce(String name, Once once, LockOptions options, Job<E> job) throws E {
        requireNonNull(job);
        Lock lock;
        try {
            lock = new Acquisition(client, List.of(name), options, requireNonNull(once), Thread.currentThread())
                    .acquire();
        } catch (GavelException e) {
            if (e.is("already-run")) {
                return false;
            }
            if (e.is("malformed-body") && !client.cluster.hasFingerprint()) {
                throw new GavelException("needs-level", "runs require a cluster of Gavel 0.4.0", e.response);
            }
            throw e;
        }
        lock.run(job);
        return true;
    }

    /** Waits until this client is the leader. See {@link #lead(String, String, LockOptions)}. */
    public Lock lead(String name, String value) {
        return lead(name, value, LOCK);
    }

    /**
     * Works like {@link #lock(String, LockOptions)}, and the key {@code name} holds the value for the leader's term.
     *
     * @throws GavelException with the code {@code key-not-ephemeral} if an ordinary key has that name
     */
    public Lock lead(String name, String value, LockOptions options) {
        return Election.lead(client, name, value, options, Thread.currentThread());
    }

    /** Returns the value of an election's current leader, if there is one. */
    public Optional<Entry> leader(String name) {
        return get(name);
    }

    /** Reports an election's current leader and then each change, across outages. Empty means that there is none. */
    public Watch observe(String name, Consumer<Optional<Entry>> listener) {
        requireNonNull(listener);
        Poller poller = new Poller(client, new Filter(name, true), new Contact(name, connected -> {}), false);
        return new Watch(name, () -> Election.observe(poller, listener));
    }

    /** Returns the holders and waiters of a lock. A lock that was never acquired is free. */
    public LockInfo inspectLock(String name) {
        return LockInfo.of(client.read("/v1/locks/" + Text.quote(name)));
    }

    /** Opens a session with a TTL of 15 s. See {@link #session(SessionOptions)}. */
    public Session session() {
        return session(new SessionOptions());
    }

    /** Opens a session for ephemeral keys, or for many locks to share. The caller must close it. */
    public Session session(SessionOptions options) {
        return new Session(Lease.open(client, options, false, Route.PATIENCE));
    }

    /** Registers a text. See {@link #register(String, byte[], SessionOptions, Consumer)}. */
    public Registration register(String key, String value) {
        return new Registration(client, key, Text.utf8(value), WRITE.detected(Text.TYPE), new SessionOptions(),
                registered -> {});
    }

    /**
     * Puts an ephemeral key, and puts it again whenever it is missing, until the result is closed.
     *
     * @param listener gets each change of {@link Registration#isRegistered()}, beginning with true
     * @throws GavelException with the code {@code key-not-ephemeral} if an ordinary key has that name
     */
    public Registration register(String key, byte[] value, SessionOptions options, Consumer<Boolean> listener) {
        return new Registration(client, key, value, WRITE, options, requireNonNull(listener));
    }

    /** Reads a key. The result is empty if the key does not exist. */
    public Optional<Entry> get(String key) {
        return client.keys.get(key, "");
    }

    /** Reads a key as it was at a point. */
    public Optional<Entry> get(String key, Point at) {
        return client.keys.get(key, at.query());
    }

    /** Reads all keys with a prefix at one revision, sorted by key. */
    public List<Entry> entries(String prefix) {
        return Listing.read(client::read, prefix, "").entries();
    }

    /** Reads all keys with a prefix as they were at a point. */
    public List<Entry> entries(String prefix, Point at) {
        return Listing.read(client::read, prefix, at.query()).entries();
    }

    /** Stores bytes, and returns the revision. */
    public long put(String key, byte[] value) {
        return put(key, value, WRITE);
    }

    /** Stores a text in UTF-8, and returns the revision. */
    public long put(String key, String value) {
        return put(key, value, WRITE);
    }

    /** Stores a text in UTF-8, and returns the revision. See {@link #put(String, byte[], WriteOptions)}. */
    public long put(String key, String value, WriteOptions options) {
        return put(key, Text.utf8(value), options.detected(Text.TYPE));
    }

    /**
     * Stores bytes, and returns the revision. It accepts all options except {@code recursive}.
     *
     * @throws ConflictException if the key is not at {@link WriteOptions#ifRevision}
     * @throws LockLostException if the {@link WriteOptions#guard} is no longer held
     */
    public long put(String key, byte[] value, WriteOptions options) {
        return Election.isOwnKey(key, options) ? Election.put(client, key, value, options)
                : client.keys.put(key, value, options);
    }

    /** Stores an object as Jackson writes it in JSON, and returns the revision. */
    public long putJson(String key, Object value) {
        return putJson(key, value, WRITE);
    }

    /** Stores an object as JSON, and returns the revision. See {@link #put(String, byte[], WriteOptions)}. */
    public long putJson(String key, Object value, WriteOptions options) {
        return put(key, Json.bytes(value), options.detected(Json.TYPE));
    }

    /** Deletes a key, and returns whether it existed. */
    public boolean delete(String key) {
        return delete(key, WRITE);
    }

    /**
     * Deletes a key, and returns whether it existed. It accepts the options {@code ifRevision}, {@code recursive},
     * {@code guard}, {@code author} and {@code reason}.
     */
    public boolean delete(String key, WriteOptions options) {
        return client.keys.delete(key, options);
    }

    /** Runs a transaction at one revision. A condition that fails is not an error. */
    public Outcome transact(Transaction transaction) {
        return transact(transaction, WRITE);
    }

    /** Runs a transaction. It accepts the options {@code guard}, {@code author} and {@code reason}. */
    public Outcome transact(Transaction transaction, WriteOptions options) {
        return client.keys.transact(transaction, options);
    }

    /** Returns all retained changes of a key, newest first. */
    public List<PastChange> history(String key) {
        return history(key, Integer.MAX_VALUE);
    }

    /** Returns at most {@code limit} retained changes of a key, newest first. */
    public List<PastChange> history(String key, int limit) {
        return client.keys.history(key, limit);
    }

    /** Writes the differences between a deployment and its prefix at one revision, or nothing if there are none. */
    public Applied apply(Deployment deployment) {
        return apply(deployment, WRITE);
    }

    /** Applies a deployment. It accepts the options {@code guard}, {@code author} and {@code reason}. */
    public Applied apply(Deployment deployment, WriteOptions options) {
        return client.trees.apply(deployment, options);
    }

    /** Restores a key, or a prefix that ends in a slash, to its state at a point. Returns the new revision. */
    public long rollback(String name, Point to) {
        return rollback(name, to, WRITE);
    }

    /** Rolls back a key or a prefix. It accepts the options {@code guard}, {@code author} and {@code reason}. */
    public long rollback(String name, Point to, WriteOptions options) {
        return client.trees.rollback(name, to, options);
    }

    /** Tags the current state of a prefix that ends in a slash. */
    public Tag setTag(String name, String prefix) {
        return setTag(name, prefix, new TagOptions());
    }

    /**
     * Tags a state of a prefix that ends in a slash.
     *
     * @throws GavelException with the code {@code tag-exists}, unless the options allow replacing the tag
     */
    public Tag setTag(String name, String prefix, TagOptions options) {
        return client.trees.setTag(name, prefix, options);
    }

    /** Returns the tags of a prefix, and of the prefixes above and below it, newest revision first. */
    public List<Tag> tags(String prefix) {
        return Json.list(client.read("/v1/tags?prefix=" + Text.quote(prefix)).path("tags"), Tag::of);
    }

    /** Deletes a tag, and returns whether it existed. */
    public boolean deleteTag(String name, String prefix) {
        return client.trees.deleteTag(name, prefix);
    }

    /** Reports a snapshot of a prefix, and then its changes. See {@link #watch(String, WatchOptions, Consumer)}. */
    public Watch watch(String prefix, Consumer<Update> listener) {
        return watch(prefix, new WatchOptions(), listener);
    }

    /**
     * Reports a snapshot of the keys with a prefix, and then each revision exactly once, across outages. If the
     * history is gone, it begins again with a snapshot. The listener is called in order, on the watch's thread.
     */
    public Watch watch(String prefix, WatchOptions options, Consumer<Update> listener) {
        requireNonNull(listener);
        Poller poller = new Poller(client, new Filter(prefix, false), new Contact(prefix, options.onContact), false);
        return new Watch(prefix, () -> Watch.follow(poller, options.since, listener));
    }

    /** Loads the keys with a prefix, and keeps them current. See {@link #cache(String, CacheOptions)}. */
    public Cache cache(String prefix) {
        return cache(prefix, new CacheOptions());
    }

    /**
     * Loads the keys with a prefix, and keeps them current until the result is closed.
     *
     * @throws UnavailableException if no snapshot arrives within the timeout, and there is no usable file
     * @throws GavelException with the code {@code partial-rights} if the caller may read only a part of the prefix
     */
    public Cache cache(String prefix, CacheOptions options) {
        return Cache.open(client, prefix, options);
    }

    /** Gives up the idle connections. Locks, sessions, watches and caches continue until they are closed. */
    @Override
    public void close() {
        client.cluster.links().forEach(Link::closeIdle);
    }
}
