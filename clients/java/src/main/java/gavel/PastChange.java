package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.Optional;

/**
 * A put or a deletion in the history of a key.
 *
 * @param revision the revision of the change
 * @param entry what was put, or empty for a deletion
 * @param expired whether the key was deleted because its TTL ended
 * @param time when the change was made
 * @param author the author that the writer gave, or an empty text
 * @param reason the reason that the writer gave, or an empty text
 * @param identity the authenticated writer, or an empty text
 */
public record PastChange(long revision, Optional<Entry> entry, boolean expired, Instant time, String author,
        String reason, String identity) {
    static PastChange of(String key, JsonNode node) {
        boolean isPut = node.path("kind").asText().equals("put");
        return new PastChange(node.path("revision").asLong(),
                isPut ? Optional.of(Entry.of(((ObjectNode) node).put("key", key))) : Optional.empty(),
                node.path("expired").asBoolean(), Json.time(node.path("time")), node.path("author").asText(),
                node.path("reason").asText(), node.path("identity").asText());
    }
}
