package gavel;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import java.util.stream.StreamSupport;

/** Reads and writes the documents of the HTTP API. */
final class Json {
    static final String TYPE = "application/json";
    static final ObjectMapper MAPPER = new ObjectMapper();

    private Json() {}

    static ObjectNode object() {
        return MAPPER.createObjectNode();
    }

    static ObjectNode key(String key) {
        return object().put("key", requireNonNull(key));
    }

    static ObjectNode keyAndValue(String key, byte[] value) {
        return key(key).put("encoding", "base64").put("value", Base64.getEncoder().encodeToString(value));
    }

    static void putIfSet(ObjectNode object, String name, String value) {
        if (value != null) {
            object.put(name, value);
        }
    }

    static byte[] bytes(Object value) {
        try {
            return MAPPER.writeValueAsBytes(value);
        } catch (IOException e) {
            throw new IllegalArgumentException("the value cannot be written as JSON", e);
        }
    }

    static JsonNode parse(byte[] text) {
        try {
            return MAPPER.readTree(text);
        } catch (IOException e) {
            throw new GavelException("bad-answer", "a document is not valid JSON");
        }
    }

    static byte[] binary(JsonNode node) {
        try {
            return Base64.getDecoder().decode(node.isTextual() ? node.textValue() : "?");
        } catch (IllegalArgumentException e) {
            throw new GavelException("bad-answer", "a value is not in Base64");
        }
    }

    static Instant time(JsonNode node) {
        return node.isTextual() ? Instant.parse(node.textValue()) : Instant.EPOCH;
    }

    static <T> List<T> list(JsonNode array, Function<JsonNode, T> convert) {
        return StreamSupport.stream(array.spliterator(), false).map(convert).toList();
    }
}
