package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.LinkedHashMap;
import java.util.Map;

/** A request, and what its attempts have found. It is used by one thread at a time. */
final class Request {
    /** The requests of one lane may share a batch. Keep-alives have their own, so that no call can delay them. */
    enum Lane { NONE, CALL, KEEP_ALIVE }

    final String method;
    final String target;
    final Map<String, String> headers = new LinkedHashMap<>();
    byte[] body = {};
    Lane lane = Lane.NONE;
    /** The access token, or an empty text. */
    String token = "";
    /** If not 0, this limits each pause within the response's body. */
    long silence;
    /** The response comes only when a lock is granted. */
    boolean isQueued;
    /** The body of a 200 response is left open. */
    boolean isStream;
    /** A 401 does not wait for renewed credentials, because the caller retries anyway. */
    boolean failsFast;

    int timesSent;
    /** This many attempts were certainly not executed. */
    int rejections;
    /** The duration of the attempt that got a response. */
    long took;

    Request(String method, String target) {
        this.method = method;
        this.target = target;
    }

    Request json(JsonNode document) {
        body = Json.bytes(document);
        headers.put("Content-Type", Json.TYPE);
        return this;
    }

    /** Lets a request that never waits share a batch. */
    Request in(Lane lane) {
        this.lane = lane;
        return this;
    }

    boolean mayHaveBeenExecuted() {
        return timesSent > rejections;
    }
}
