package gavel;

import static java.util.Objects.requireNonNull;

import java.time.Duration;

/** The options of a session. Each method returns a modified copy. */
public final class SessionOptions extends Options<SessionOptions> {
    long ttl = 15_000;
    long lockDelay;
    String name;

    /** Creates the default options. */
    public SessionOptions() {}

    /** Sets how long the session outlives its last keep-alive: 1 s to 24 h. The default is 15 s. */
    public SessionOptions ttl(Duration ttl) {
        return with(copy -> copy.ttl = Clock.positive("ttl", ttl));
    }

    /** Sets how long the session's locks stay unavailable after it expires: up to 60 s. */
    public SessionOptions lockDelay(Duration delay) {
        return with(copy -> copy.lockDelay = Clock.millis("lockDelay", delay));
    }

    /** Sets the name under which operators see the session. */
    public SessionOptions name(String name) {
        return with(copy -> copy.name = requireNonNull(name));
    }
}
