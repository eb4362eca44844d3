package gavel;

import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A local copy of the keys with a prefix, which always equals the prefix at one revision. It retries through outages,
 * compaction, denials and renewals of credentials until it is closed.
 */
public final class Cache implements AutoCloseable {
    /** Says whether the contents are current. */
    public enum State {
        /** The cache has every write that was completed more than 4.5 s ago. */
        READY,
        /** The contents are consistent, but may be outdated. */
        STALE,
        /** The cache was closed. It keeps its last contents. */
        STOPPED
    }

    private static final long FRESH_FOR = 4500;
    /** How long a cache with a valid file waits for the cluster. */
    private static final long FILE_WAIT = 2000;

    private final Client client;
    private final String prefix;
    private final Consumer<Update> onChange;
    private final Consumer<State> onState;
    private final CacheFile file;
    private final Runnable tick = this::tick;
    private CompletableFuture<Object> following;

    private TreeMap<String, Entry> entries = new TreeMap<>();
    /** A snapshot has the map, so the next change must copy it. */
    private boolean isShared;
    private long revision;
    private long confirmedAt = Delivery.UNCONFIRMED;
    private boolean isLoaded;
    /** This is null while the cache is being opened. */
    private State reported;
    private GavelException failure;
    private boolean isRejected;

    private Cache(Client client, String prefix, CacheOptions options) {
        this.client = client;
        this.prefix = prefix;
        onChange = options.onChange;
        onState = Threads.queued(options.onState);
        file = options.file == null ? null : new CacheFile(options.file, prefix, this::snapshot);
    }

    static Cache open(Client client, String prefix, CacheOptions options) {
        Cache cache = new Cache(client, prefix, options);
        Poller poller = new Poller(client, new Filter(prefix, false), (failure, time) -> cache.fail(failure), true);
        Optional<Snapshot> saved = cache.file == null ? Optional.empty() : cache.file.load();
        saved.ifPresent(contents -> {
            cache.entries = new TreeMap<>(contents.entries());
            cache.revision = contents.revision();
        });
        cache.following = Threads.future(Executors.callable(() -> cache.follow(poller)), nothing -> {});
        try {
            cache.awaitFirstLoad(saved.isPresent() ? Math.min(options.timeout, FILE_WAIT) : options.timeout,
                    saved.isPresent());
        } catch (GavelException e) {
            cache.following.complete(null);
            throw e;
        }
        if (cache.file != null && saved.isEmpty()) {
            cache.file.save(); // The next cache with this path must find it taken.
        }
        Ticker.add(cache.tick);
        return cache;
    }

    private synchronized void awaitFirstLoad(long timeout, boolean hasSaved) {
        for (long end = Clock.awake() + timeout; !isLoaded && !isRejected && Clock.awake() < end; ) {
            Threads.await(this, end - Clock.awake());
        }
        // A cache with an invalid prefix would stay stale for ever.
        if (failure != null && (failure.status() == 400 || !isLoaded && !hasSaved)) {
            throw failure;
        }
        if (!isLoaded && !hasSaved) {
            throw new UnavailableException("unreachable", "no member provided a snapshot of \"" + prefix + "\" in time",
                    UnavailableException.Rank.SILENCE);
        }
        setFirstState();
    }

    /** Returns the entry of a full key. Use {@link #snapshot()} to read several keys at one revision. */
    public synchronized Optional<Entry> get(String key) {
        return Optional.ofNullable(entries.get(key));
    }

    /** Returns the current contents. The next change then copies the index of the keys, but not their values. */
    public synchronized Snapshot snapshot() {
        isShared = true;
        return new Snapshot(revision, Collections.unmodifiableSortedMap(entries));
    }

    /** Returns the revision of the contents. Within one history of the cluster, it never decreases. */
    public synchronized long revision() {
        return revision;
    }

    /** Returns the state. It is computed from the clock, so it is also correct after the process was paused. */
    public synchronized State state() {
        State state = freshness() > 0 ? State.READY : State.STALE;
        if (reported != null && reported != State.STOPPED && reported != state) {
            report(state);
        }
        return reported;
    }

    /** Returns why the cache is stale, if it is and the cause is known. */
    public synchronized Optional<GavelException> failure() {
        return Optional.ofNullable(state() == State.STALE ? failure : null);
    }

    /**
     * Waits until the cache has reached a revision, such as that of a put. The contents of a file do not count.
     *
     * @return false if the timeout expires, or the cache is closed, first
     */
    public synchronized boolean awaitRevision(long wanted, Duration timeout) {
        long end = Clock.awake() + Clock.millis("timeout", timeout);
        while (!isLoaded || revision < wanted) {
            if (reported == State.STOPPED || Clock.awake() > end) {
                return false;
            }
            Threads.await(this, end - Clock.awake());
        }
        return true;
    }

    /** Stops the cache and writes its file. It interrupts a listener of changes, and does not wait for it. */
    @Override
    public void close() {
        boolean saves;
        synchronized (this) {
            if (reported == State.STOPPED) {
                return;
            }
            report(State.STOPPED);
            saves = file != null && isLoaded;
            notifyAll();
        }
        Ticker.remove(tick);
        if (saves) {
            file.close();
        }
        following.complete(null);
    }

    private void tick() {
        state();
        if (file != null) {
            file.tick();
        }
    }

    private void follow(Poller poller) {
        try (poller) {
            String position = null;
            for (long pause = Route.FIRST_PAUSE; ; ) {
                try {
                    // A cache that could become stale during a wait asks for an immediate response.
                    Delivery next = position == null ? poller.snapshot("start")
                            : poller.next(position, freshness() < Poller.WAIT + 1000 ? 0 : Poller.WAIT);
                    pause = position == null ? pause : Route.FIRST_PAUSE;
                    position = next.position().text();
                    for (Update update : next.updates()) {
                        Update changed = apply(update, next.confirmedAt());
                        if (!changed.changes().isEmpty()) {
                            Threads.report(onChange, changed);
                        }
                    }
                    advance(next.revision(), next.confirmedAt());
                } catch (GavelException e) {
                    Threads.checkInterrupt();
                    position = e.status() == 410 ? null : position;
                    reject(e);
                    Threads.sleep(pause);
                    pause = Route.longer(pause);
                }
            }
        }
    }

    /** Applies a revision, or swaps in a snapshot. It returns what the listener must get. */
    private synchronized Update apply(Update update, long confirmedAt) {
        if (reported == State.STOPPED) {
            return new Update(Optional.empty(), revision, List.of(), update.position());
        }
        TreeMap<String, Entry> old = entries;
        if (update.reset().isPresent() || isShared) {
            entries = update.reset().isPresent() ? new TreeMap<>() : new TreeMap<>(old);
            isShared = false;
        }
        update.changes().forEach(change -> entries.compute(change.key(), (key, entry) -> change.entry().orElse(null)));
        revision = update.revision();
        if (file != null) {
            file.markChanged();
        }
        notifyAll();
        if (update.reset().isEmpty()) {
            return update;
        }
        List<Change> changes = reported == null ? List.of() : difference(old, entries);
        isLoaded = true;
        advance(revision, confirmedAt);
        setFirstState();
        return new Update(Optional.empty(), revision, changes, update.position());
    }

    private static List<Change> difference(Map<String, Entry> old, Map<String, Entry> current) {
        Stream<Change> deleted = old.keySet().stream().filter(key -> !current.containsKey(key))
                .map(key -> new Change(key, Optional.empty(), false));
        Stream<Change> put = current.values().stream().filter(entry -> !entry.equals(old.get(entry.key())))
                .map(Change::put);
        return Stream.concat(deleted, put).sorted(Comparator.comparing(Change::key)).toList();
    }

    private synchronized void advance(long reached, long confirmedAt) {
        if (state() == State.STOPPED) {
            return;
        }
        revision = Math.max(revision, reached);
        if (confirmedAt > this.confirmedAt) {
            this.confirmedAt = confirmedAt;
            failure = null;
        }
        state();
        notifyAll();
    }

    private synchronized void fail(GavelException cause) {
        failure = cause != null ? cause : failure;
    }

    private synchronized void reject(GavelException cause) {
        failure = cause;
        isRejected = true;
        notifyAll();
    }

    /** Returns how much longer the cache is ready. */
    private synchronized long freshness() {
        return confirmedAt == Delivery.UNCONFIRMED ? 0 : FRESH_FOR - (client.now() - confirmedAt);
    }

    /** The first state is not a transition. */
    private void setFirstState() {
        if (reported == null) {
            reported = freshness() > 0 ? State.READY : State.STALE;
            warnIfStale();
        }
    }

    private void report(State state) {
        reported = state;
        warnIfStale();
        onState.accept(state);
    }

    private void warnIfStale() {
        if (reported == State.STALE) {
            Threads.warn("the cache of \"" + prefix + "\" is stale: "
                    + (failure != null ? failure.getMessage() : "no member has confirmed its contents in time"));
        }
    }
}
