package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;

/**
 * A name for the state of a prefix at one revision. It keeps the values.
 *
 * @param name the tag's name
 * @param prefix the prefix
 * @param revision the revision
 * @param keys the number of keys that it keeps
 * @param bytes their size
 * @param time when the tag was set
 * @param author the author that the caller gave, or an empty text
 * @param reason the reason that the caller gave, or an empty text
 * @param identity the authenticated caller, or an empty text
 */
public record Tag(String name, String prefix, long revision, long keys, long bytes, Instant time, String author,
        String reason, String identity) {
    static Tag of(JsonNode node) {
        return new Tag(node.path("name").asText(), node.path("prefix").asText(), node.path("revision").asLong(),
                node.path("keys").asLong(), node.path("bytes").asLong(), Json.time(node.path("time")),
                node.path("author").asText(), node.path("reason").asText(), node.path("identity").asText());
    }
}
