package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.UnaryOperator;

/**
 * A response.
 *
 * @param headers returns the value of a header, or an empty text
 * @param body null until the stream has been read
 * @param stream null after it has been read
 */
record Response(int status, UnaryOperator<String> headers, byte[] body, InputStream stream) {
    Response readBody() throws IOException {
        try (stream) {
            return new Response(status, headers, stream.readAllBytes(), null);
        }
    }

    String header(String name) {
        return headers.apply(name);
    }

    long revision() {
        return Text.number(header("Gavel-Revision"));
    }

    boolean isPartial() {
        return !header("Gavel-Partial").isEmpty();
    }

    JsonNode json() {
        return Json.parse(body);
    }

    JsonNode problem() {
        try {
            return json();
        } catch (GavelException e) {
            return MissingNode.getInstance();
        }
    }

    /** Returns whether the request was certainly not executed. Among the 5xx, only a member's own 503 says that. */
    boolean isRejection() {
        return status / 100 == 4 || status == 503 && isFromMember();
    }

    /** Returns the error that the response stands for, or null. */
    GavelException refusal(Endpoint from) {
        // Another server's 404 must not be mistaken for a missing key, nor its 200 for a keep-alive.
        if (!isFromMember()) {
            return new UnavailableException("http-" + status, from.text() + " responded, but is not a Gavel member",
                    UnavailableException.Rank.MISCONFIGURED);
        }
        if (status < 300) {
            return null;
        }
        JsonNode problem = problem();
        String code = problem.path("code").asText("http-" + status);
        String detail = problem.path("detail").asText();
        return switch (status) {
            case 408, 429, 502, 503, 504 -> new UnavailableException(code, detail, this);
            default -> switch (code) {
                case "precondition-failed" -> new ConflictException(code, detail, this);
                case "stale-token" -> new LockLostException(code, detail, this);
                default -> new GavelException(code, detail, this);
            };
        };
    }

    private boolean isFromMember() {
        return !header("Gavel-Revision").isEmpty();
    }
}
