package gavel;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.node.ObjectNode;

/** An operation of a {@link Transaction}. A branch may write each key once. */
public final class Operation {
    final ObjectNode node = Json.object();

    private Operation(String kind, ObjectNode fields) {
        node.set(kind, fields);
    }

    /** Reads a key into {@link Outcome#got()}. It sees what the operations before it did. */
    public static Operation get(String key) {
        return new Operation("get", Json.key(key));
    }

    /** Stores a text. */
    public static Operation put(String key, String value) {
        return new Operation("put", Json.key(key).put("value", requireNonNull(value)));
    }

    /** Stores bytes. */
    public static Operation put(String key, byte[] value) {
        return put(key, value, new WriteOptions());
    }

    /** Stores bytes. It accepts the options {@code contentType}, {@code session} and {@code ttl}. */
    public static Operation put(String key, byte[] value, WriteOptions options) {
        Text.require(!options.describesRequest() && options.ifRevision == null && !options.isRecursive,
                "a put in a transaction accepts only the options contentType, session and ttl");
        ObjectNode fields = Json.keyAndValue(key, value);
        Json.putIfSet(fields, "content_type", options.contentType);
        Json.putIfSet(fields, "session", options.session == null ? null : options.session.id());
        Json.putIfSet(fields, "ttl", options.ttl);
        return new Operation("put", fields);
    }

    /** Deletes a key, if it exists. */
    public static Operation delete(String key) {
        return new Operation("delete", Json.key(key));
    }

    /** Deletes a key and all keys below it. */
    public static Operation deleteRecursively(String key) {
        return new Operation("delete", Json.key(key).put("recursive", true));
    }
}
