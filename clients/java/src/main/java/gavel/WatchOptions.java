package gavel;

import static java.util.Objects.requireNonNull;

import java.util.function.Consumer;

/** The options of a watch. Each method returns a modified copy. */
public final class WatchOptions extends Options<WatchOptions> {
    String since;
    Consumer<Boolean> onContact = connected -> {};

    /** Creates the default options. */
    public WatchOptions() {}

    /** Begins after this point, without a snapshot. Pass an {@link Update#position()} to resume an earlier watch. */
    public WatchOptions since(Point point) {
        return with(copy -> copy.since = point.text());
    }

    /** Sets a listener that gets false when no member has responded for 2 s, and true when one responds again. */
    public WatchOptions onContact(Consumer<Boolean> listener) {
        return with(copy -> copy.onContact = requireNonNull(listener));
    }
}
