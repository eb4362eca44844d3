package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.List;

/**
 * A lock at one revision. Each list has at most 1,000 elements.
 *
 * @param name the lock's name
 * @param revision the revision
 * @param holders the holders, oldest first
 * @param waiters the waiters, in queue order
 * @param holderCount the number of all holders
 * @param queueLength the number of all waiters
 */
public record LockInfo(String name, long revision, List<Contender> holders, List<Contender> waiters, int holderCount,
        int queueLength) {
    /**
     * A session that holds the lock or waits for it.
     *
     * @param session the session's ID
     * @param sessionName the session's name
     * @param token the fencing token, or 0 for a waiter
     * @param shared whether the mode is shared, and not exclusive
     * @param since when it was granted the lock, or began to wait
     * @param metadata the metadata of its acquire, or a missing node
     */
    public record Contender(String session, String sessionName, long token, boolean shared, Instant since,
            JsonNode metadata) {
        static Contender of(JsonNode node) {
            return new Contender(node.path("session").asText(), node.path("session_name").asText(),
                    node.path("token").asLong(), node.path("mode").asText().equals("shared"),
                    Json.time(node.path("since")), node.path("metadata"));
        }
    }

    static LockInfo of(JsonNode node) {
        return new LockInfo(node.path("name").asText(), node.path("revision").asLong(),
                Json.list(node.path("holders"), Contender::of), Json.list(node.path("queue"), Contender::of),
                node.path("holder_count").asInt(), node.path("queue_length").asInt());
    }
}
