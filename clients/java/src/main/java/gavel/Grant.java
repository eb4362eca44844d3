package gavel;

import com.fasterxml.jackson.databind.JsonNode;

/** The response to an acquire. The token is 0 if the session is still in the queue. */
record Grant(long token, String session, String label, int attempt) {
    static Grant of(Response response) {
        JsonNode node = response.json();
        return new Grant(node.path("token").asLong(), node.path("session").asText(), node.path("label").asText(),
                node.path("attempt").asInt());
    }
}
