import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import gavel.ConflictException;
import gavel.Entry;
import gavel.GavelException;
import gavel.LockLostException;
import gavel.LockTimeoutException;
import gavel.Point;
import gavel.UnavailableException;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.StreamSupport;

/** One order, and the events that it causes. */
final class Order {
    /** The error with which a block fails when it is told to. */
    static final class OwnError extends Exception {
        private static final long serialVersionUID = 1;
    }

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final PrintStream OUT = new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8);
    /** The sessions, locks, caches and registrations, by the id of their order. */
    private static final Map<String, Object> OPENED = new ConcurrentHashMap<>();

    final JsonNode node;
    final String id;
    final BlockingQueue<String> inbox = new LinkedBlockingQueue<>();
    Thread thread;

    Order(String line) throws IOException {
        node = JSON.readTree(line);
        id = text("id");
    }

    static ObjectNode fields() {
        return JSON.createObjectNode();
    }

    boolean has(String name) {
        return node.hasNonNull(name);
    }

    boolean flag(String name) {
        return node.path(name).asBoolean();
    }

    String text(String name) {
        return node.path(name).asText();
    }

    List<String> texts(String name) {
        return StreamSupport.stream(node.path(name).spliterator(), false).map(JsonNode::asText).toList();
    }

    long number(String name) {
        return node.path(name).asLong();
    }

    byte[] bytes(String name) {
        return Base64.getDecoder().decode(text(name));
    }

    Duration duration(String name) {
        return Duration.ofMillis(Math.round(node.path(name).asDouble() * 1000));
    }

    Point point(String name) {
        JsonNode given = node.path(name);
        return given.has("ms") ? Point.time(Instant.ofEpochMilli(given.path("ms").asLong()))
                : new Point(given.asText());
    }

    void keep(Object opened) {
        OPENED.put(id, opened);
    }

    <T> T find(String name, Class<T> type) {
        return type.cast(OPENED.get(text(name)));
    }

    void tell(String event, ObjectNode fields) {
        OUT.println(fields.put("id", id).put("event", event));
    }

    void finish(String event, Callable<ObjectNode> work) {
        try {
            tell(event, work.call());
        } catch (Exception e) {
            tell(event, failure(e instanceof ExecutionException ? e.getCause() : e));
        }
    }

    static ObjectNode failure(Throwable e) {
        String code = e instanceof GavelException known ? known.code() : Map.of(OwnError.class, "own",
                InterruptedException.class, "cancelled", IllegalArgumentException.class, "bad-argument")
                .getOrDefault(e.getClass(), e.toString());
        String name = Map.of(LockLostException.class, "lost", LockTimeoutException.class, "timeout",
                ConflictException.class, "conflict", UnavailableException.class, "unavailable")
                .getOrDefault(e.getClass(), code);
        return fields().put("error", name).put("code", code).put("message", e.getMessage());
    }

    static ObjectNode shown(Entry entry) {
        ObjectNode shown = fields().put("key", entry.key()).put("value", entry.value())
                .put("content_type", entry.contentType()).put("revision", entry.revision());
        entry.ttl().ifPresent(ttl -> shown.put("ttl", ttl.toMillis() / 1000.0));
        return shown;
    }

    static ObjectNode withEntry(ObjectNode fields, Optional<Entry> entry) {
        entry.ifPresent(found -> fields.set("entry", shown(found)));
        return fields;
    }
}
