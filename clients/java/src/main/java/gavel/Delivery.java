package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Optional;

/**
 * The result of one poll, snapshot or message of the feed.
 *
 * @param confirmedAt the position covers every write that was completed before this time
 */
record Delivery(List<Update> updates, Point position, long confirmedAt) {
    /** The time of a delivery that may be behind. */
    static final long UNCONFIRMED = Long.MIN_VALUE;

    long revision() {
        return revisionOf(position.text());
    }

    static long revisionOf(String position) {
        return Text.number(position.split("\\.", 2)[0]);
    }

    /** Returns the part of a position that identifies the cluster's history. */
    static String historyOf(String position) {
        return position.substring(position.indexOf('.') + 1);
    }

    static Change changeOf(String kind, JsonNode event) {
        return kind.equals("put") ? Change.put(Entry.of(event))
                : new Change(event.path("key").asText(), Optional.empty(), event.path("expired").asBoolean());
    }

    static Update updateOf(long revision, List<Change> changes, String history) {
        return new Update(Optional.empty(), revision, List.copyOf(changes), new Point(revision + "." + history));
    }
}
