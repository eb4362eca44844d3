package gavel;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.List;

/** Parses the Server-Sent Events of a watch, in the form in which a member writes them. */
final class EventReader {
    /**
     * A whole revision, or a bookmark.
     *
     * @param size the number of characters that it took
     * @param confirmedAfter how long after it received the request the member confirmed the stream, or -1
     */
    record Message(long revision, List<Change> changes, long size, long confirmedAfter) {}

    private final BufferedReader in;

    EventReader(InputStream stream) {
        in = new BufferedReader(new InputStreamReader(stream, UTF_8));
    }

    /** Throws at the end of the stream, and at an event after which it cannot serve all subscribers. */
    Message next() throws IOException {
        List<Change> changes = new ArrayList<>();
        String kind = "";
        long revision = -1;
        long size = 0;
        long confirmedAfter = -1;
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            size += line.length();
            String value = line.substring(line.indexOf(':') + 1).strip();
            if (line.isEmpty() && revision >= 0) {
                return new Message(revision, changes, size, confirmedAfter);
            } else if (line.startsWith("event:")) {
                kind = value;
            } else if (line.startsWith("id:")) {
                revision = Delivery.revisionOf(value);
            } else if (line.startsWith("data:")) {
                switch (kind) {
                    case "put", "delete" -> changes.add(Delivery.changeOf(kind, Json.parse(value.getBytes(UTF_8))));
                    case "bookmark" ->
                            confirmedAfter = Json.parse(value.getBytes(UTF_8)).path("confirmed_ms").asLong(-1);
                    case "access", "reset" -> throw new ProtocolException("the stream was ended by the event " + kind);
                    default -> { }
                }
            }
        }
        throw new EOFException();
    }
}
