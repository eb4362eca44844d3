package gavel;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.node.ObjectNode;

/** A condition of a {@link Transaction}. */
public final class Condition {
    final ObjectNode node;

    private Condition(ObjectNode node) {
        this.node = node;
    }

    /** Holds if the key exists. */
    public static Condition exists(String key) {
        return new Condition(Json.key(key).put("exists", true));
    }

    /** Holds if the key does not exist. */
    public static Condition missing(String key) {
        return new Condition(Json.key(key).put("exists", false));
    }

    /** Holds if the key was last written at this revision. 0 means that it does not exist. */
    public static Condition revisionIs(String key, long revision) {
        return new Condition(Json.key(key).put("revision", revision));
    }

    /** Holds if the key has this version. 0 means that it does not exist. */
    public static Condition versionIs(String key, long version) {
        return new Condition(Json.key(key).put("version", version));
    }

    /** Holds if the key has this value. */
    public static Condition valueIs(String key, byte[] value) {
        return new Condition(Json.keyAndValue(key, value));
    }

    /** Holds if the key has this text as its value. */
    public static Condition valueIs(String key, String value) {
        return valueIs(key, Text.utf8(value));
    }

    /** Holds if the lock is held with this fencing token. */
    public static Condition heldWith(String lock, long token) {
        return new Condition(Json.object().put("lock", requireNonNull(lock)).put("token", token));
    }
}
