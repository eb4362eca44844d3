package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The result of a deployment.
 *
 * @param revision the revision afterwards
 * @param previousRevision the revision to which a rollback undoes the deployment
 * @param created the number of created keys
 * @param changed the number of changed keys
 * @param deleted the number of deleted keys
 * @param unchanged the number of unchanged keys
 * @param changes {@code created}, {@code changed} or {@code deleted} for each key. It can be empty after a retry.
 */
public record Applied(long revision, long previousRevision, int created, int changed, int deleted, int unchanged,
        Map<String, String> changes) {
    static Applied of(JsonNode node) {
        Map<String, String> changes = new LinkedHashMap<>();
        node.path("changes").forEach(each -> changes.put(each.path("key").asText(), each.path("kind").asText()));
        return new Applied(node.path("revision").asLong(), node.path("previous_revision").asLong(),
                node.path("created").asInt(), node.path("changed").asInt(), node.path("deleted").asInt(),
                node.path("unchanged").asInt(), Collections.unmodifiableMap(changes));
    }
}
