package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Reads and writes single keys, and runs transactions. */
final class Keys {
    private static final int HISTORY_PAGE = 100;

    /** What an election or a registration finds under its key. The revision of a missing key is 0. */
    record State(String session, long revision, boolean isHidden) {}

    private final Client client;

    Keys(Client client) {
        this.client = client;
    }

    static String target(String key) {
        return "/v1/config/" + Text.quote(key);
    }

    static String entryTarget(String key) {
        return target(key) + "?meta=true&values=base64";
    }

    Optional<Entry> get(String key, String query) {
        return read(entryTarget(key) + query).map(Entry::of);
    }

    private Optional<JsonNode> read(String target) {
        return unless("key-not-found", () ->
                client.route.call(new Request("GET", target).in(Request.Lane.CALL)).json());
    }

    /** Returns nothing if the call fails with this code. */
    static <T> Optional<T> unless(String code, Supplier<T> call) {
        try {
            return Optional.of(call.get());
        } catch (GavelException e) {
            if (e.is(code)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    long put(String key, byte[] value, WriteOptions options) {
        Text.require(!options.isRecursive, "put does not accept the option recursive");
        Text.require(options.session == null || options.ttl == null, "a key cannot have both a session and a ttl");
        String query = options.session != null ? "?session=" + options.session.id()
                : options.ttl != null ? "?ttl=" + options.ttl : "";
        Request request = new Request("PUT", target(key) + query).in(Request.Lane.CALL);
        request.body = value.clone();
        if (options.contentType != null) {
            request.headers.put("Content-Type", options.contentType);
        } else if (options.detectedType != null) {
            request.headers.putAll(Map.of("Content-Type", options.detectedType, "Keep-Type", "true"));
        }
        return write(request, options).path("revision").asLong();
    }

    /**
     * Puts a key for the session of the options, unless it is an ordinary key or the predicate declines. The put is
     * conditional on the state that was checked. Without the right to read, only the cluster protects an ordinary key.
     *
     * @return the revision of the put, or 0 if there was none
     */
    long putEphemeral(String key, byte[] value, WriteOptions options, Predicate<State> shouldPut) {
        while (true) {
            State found = unless("forbidden", () ->
                    read(target(key) + "?meta=true").orElseGet(MissingNode::getInstance))
                    .map(node -> new State(node.path("session").asText(""), node.path("revision").asLong(), false))
                    .orElse(new State("", 0, true));
            if (!shouldPut.test(found)) {
                return 0;
            }
            if (found.revision != 0 && found.session.isEmpty()) {
                throw new GavelException("key-not-ephemeral", key + " is an ordinary key, which would be deleted with "
                        + "the session; delete it first, or use another name");
            }
            Optional<Long> revision = unless("precondition-failed",
                    () -> put(key, value, found.isHidden ? options : options.ifRevision(found.revision)));
            if (revision.isPresent()) {
                return revision.get();
            }
        }
    }

    boolean delete(String key, WriteOptions options) {
        Text.require(!options.describesValue(), "delete does not accept the options session, ttl and contentType");
        // A large tree takes seconds, so it does not share a batch.
        Request request = options.isRecursive ? new Request("DELETE", target(key) + "?recursive=true")
                : new Request("DELETE", target(key)).in(Request.Lane.CALL);
        return unless("key-not-found", () -> write(request, options)).isPresent();
    }

    Outcome transact(Transaction transaction, WriteOptions options) {
        options.requireOnlyGuardAndNotes("transact");
        JsonNode done = write(
                new Request("POST", "/v1/transactions?values=base64").json(transaction.body()).in(Request.Lane.CALL),
                options);
        Map<String, Entry> got = new LinkedHashMap<>();
        for (JsonNode result : done.path("results")) {
            JsonNode read = result.path("get");
            String key = read.path("key").asText();
            if (!read.path("exists").asBoolean()) {
                got.remove(key);
            } else if (read.has("value")) {
                got.put(key, Entry.of(read));
            } else { // The response to a retry includes only values that are still current.
                got.put(key, Entry.of(client.read(entryTarget(key) + "&revision=" + read.path("revision").asLong())));
            }
        }
        return new Outcome(done.path("succeeded").asBoolean(), done.path("revision").asLong(),
                Collections.unmodifiableMap(got));
    }

    List<PastChange> history(String key, int limit) {
        Text.require(limit > 0, "the limit must be positive");
        List<PastChange> changes = new ArrayList<>();
        String cursor = "";
        do {
            String target = "/v1/history?values=base64&key=" + Text.quote(key) + "&limit="
                    + Math.min(limit - changes.size(), HISTORY_PAGE) + cursor;
            JsonNode page = unless("key-not-found", () -> client.read(target)).orElseGet(MissingNode::getInstance);
            page.path("changes").forEach(each -> changes.add(PastChange.of(key, each)));
            cursor = Listing.cursorAfter(page);
        } while (!cursor.isEmpty() && changes.size() < limit);
        return List.copyOf(changes);
    }

    /** Sends any write with the headers of its options, at most once. */
    JsonNode write(Request request, WriteOptions options) {
        Map<String, String> headers = request.headers;
        headers.put("Gavel-Author", Objects.requireNonNullElse(options.author, client.author));
        headers.put("Gavel-Reason", options.reason);
        headers.values().removeIf(String::isEmpty);
        if (options.ifRevision != null && options.ifRevision == 0) {
            headers.put("If-None-Match", "*");
        } else if (options.ifRevision != null) {
            headers.put("If-Match", "\"" + options.ifRevision + "\"");
        }
        Lock guard = options.guard;
        if (guard != null) {
            guard.check();
            headers.put("Gavel-Lock",
                    Text.quote(guard.names().get(0)) + ";token=" + guard.token() + ";session=" + guard.lease.id);
            if (guard.names().size() > 1) {
                headers.put("If-Locks-Held", Integer.toString(guard.names().size()));
            }
        }
        long extra = (request.body.length >> 20) * 1000L; // A large request gets a second for each MiB.
        try {
            return client.sequencer.write(request, Route.PATIENCE + extra, Route.ATTEMPT + extra, null).json();
        } catch (LockLostException e) {
            if (guard != null) { // check() must fail once the caller knows of the loss.
                guard.markRevoked(String.join(" or ", guard.names()));
            }
            throw e;
        }
    }
}
