package gavel;

import static java.util.Objects.requireNonNull;

import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;

/** The options of a cache. Each method returns a modified copy. */
public final class CacheOptions extends Options<CacheOptions> {
    Consumer<Update> onChange = update -> {};
    Consumer<Cache.State> onState = state -> {};
    Path file;
    long timeout = Route.PATIENCE;

    /** Creates the default options. */
    public CacheOptions() {}

    /**
     * Sets a listener that gets the changes of each revision, in order, after they are visible. After a reload it gets
     * the difference in one call. It does not get the initial contents. The cache does not advance while it runs, and
     * logs its exceptions.
     */
    public CacheOptions onChange(Consumer<Update> listener) {
        return with(copy -> copy.onChange = requireNonNull(listener));
    }

    /** Sets a listener that gets each transition of the state, in order. */
    public CacheOptions onState(Consumer<Cache.State> listener) {
        return with(copy -> copy.onState = requireNonNull(listener));
    }

    /**
     * Keeps a copy in this file, with mode 0600, and replaces it at most once a second. If the cluster provides no
     * snapshot within 2 s, the cache starts from the file, stale. A file that is neither empty nor a cache of this
     * prefix causes the error {@code bad-file}.
     */
    public CacheOptions file(Path file) {
        return with(copy -> copy.file = file.toAbsolutePath());
    }

    /** Limits the wait for the first snapshot. The default is 15 s. */
    public CacheOptions timeout(Duration timeout) {
        return with(copy -> copy.timeout = Clock.millis("timeout", timeout));
    }
}
