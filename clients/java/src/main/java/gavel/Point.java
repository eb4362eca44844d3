package gavel;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * A point in the past.
 *
 * @param text a revision, a position of a watch, an RFC 3339 time, an age such as {@code 12h}, or a tag
 */
public record Point(String text) {
    /** Rejects an empty text. */
    public Point {
        Text.require(!text.isEmpty(), "a point must not be empty");
    }

    /** Returns the point of a revision. */
    public static Point revision(long revision) {
        return new Point(Long.toString(revision));
    }

    /** Returns the point of a time. */
    public static Point time(Instant time) {
        return new Point(time.truncatedTo(ChronoUnit.MILLIS).toString());
    }

    /** Returns the point that is this long ago when the cluster resolves it. */
    public static Point ago(Duration age) {
        return new Point(Clock.millis("age", age) + "ms");
    }

    /** Returns the point of a tag. */
    public static Point tag(String name) {
        return new Point(name);
    }

    String query() {
        return "&revision=" + Text.quote(text);
    }
}
