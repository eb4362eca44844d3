package gavel;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.Map;

/** The options of an acquire. Each method returns a modified copy. */
public final class LockOptions extends Options<LockOptions> {
    SessionOptions ownSession = new SessionOptions();
    Session session;
    long timeout = Clock.FOREVER;
    long holdAtMost = Clock.FOREVER;
    boolean isShared;
    Integer limit;
    Map<String, String> metadata = Map.of();
    OnLost onLost;

    /** Creates the default options. */
    public LockOptions() {}

    /** Limits the wait, also through an outage. With zero, the client tries once. By default there is no limit. */
    public LockOptions timeout(Duration timeout) {
        return with(copy -> copy.timeout = Clock.millis("timeout", timeout));
    }

    /** Sets how long the lock outlives the last keep-alive. The default is 15 s. */
    public LockOptions ttl(Duration ttl) {
        return with(copy -> copy.ownSession = ownSession.ttl(ttl));
    }

    /** Sets how long the lock stays unavailable after its session expires. */
    public LockOptions lockDelay(Duration delay) {
        return with(copy -> copy.ownSession = ownSession.lockDelay(delay));
    }

    /** Sets the name under which operators see the holder. */
    public LockOptions sessionName(String name) {
        return with(copy -> copy.ownSession = ownSession.name(name));
    }

    /** Acquires the lock in this session, whose TTL, lock delay and name then apply, instead of in a new one. */
    public LockOptions session(Session session) {
        return with(copy -> copy.session = requireNonNull(session));
    }

    /** Acquires a shared lock, which excludes only exclusive holders. */
    public LockOptions shared() {
        return with(copy -> copy.isShared = true);
    }

    /** Acquires a semaphore with at most this many holders. */
    public LockOptions limit(int holders) {
        return with(copy -> copy.limit = holders);
    }

    /** Limits the hold. After this time the lock is lost, and left to expire. It excludes {@link #session}. */
    public LockOptions holdAtMost(Duration time) {
        return with(copy -> copy.holdAtMost = Clock.positive("holdAtMost", time));
    }

    /** Sets texts that operators see with the holder. */
    public LockOptions metadata(Map<String, String> metadata) {
        return with(copy -> copy.metadata = Map.copyOf(metadata));
    }

    /** Sets what a loss causes. The default is {@code EXIT}, but {@code CONTINUE} for a lock that has no thread. */
    public LockOptions onLost(OnLost reaction) {
        return with(copy -> copy.onLost = requireNonNull(reaction));
    }
}
