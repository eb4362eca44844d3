package gavel;

import static java.util.Objects.requireNonNull;

/** The options of a new tag. Each method returns a modified copy. */
public final class TagOptions extends Options<TagOptions> {
    Point at;
    boolean replaces;
    WriteOptions notes = new WriteOptions();

    /** Creates the default options. */
    public TagOptions() {}

    /** Tags the state at this point, instead of the current one. */
    public TagOptions at(Point point) {
        return with(copy -> copy.at = requireNonNull(point));
    }

    /** Moves the tag if it exists. */
    public TagOptions replace() {
        return with(copy -> copy.replaces = true);
    }

    /** Records who set the tag. The cluster does not verify it. */
    public TagOptions author(String author) {
        return with(copy -> copy.notes = notes.author(author));
    }

    /** Records why the tag was set. */
    public TagOptions reason(String reason) {
        return with(copy -> copy.notes = notes.reason(reason));
    }
}
