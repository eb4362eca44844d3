package gavel;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;

/** Sends each write with a sequenced idempotency key, so that the cluster executes it at most once. */
final class Sequencer {
    /** Limits one attempt to learn the outcome of an abandoned write. There is time for two. */
    private static final long UNDO_ATTEMPT = 1500;
    /** On Linux it mixes in bytes from the kernel, so clones of a process get different ones. */
    private static final SecureRandom RANDOM = new SecureRandom();

    private final Client client;
    /** These IDs have no write in flight. */
    private final Deque<ClientId> idle = new ConcurrentLinkedDeque<>();

    Sequencer(Client client) {
        this.client = client;
    }

    /**
     * Works like {@link Route#call}. If it fails after an attempt that may have been executed, and undo is not null,
     * the request is retried once more, and undo gets its response.
     */
    Response write(Request request, long patience, long limit, Consumer<Response> undo) {
        ClientId id = Objects.requireNonNullElseGet(idle.pollFirst(), ClientId::new);
        try {
            return send(id, request, Clock.awake() + patience, limit);
        } catch (GavelException e) {
            if (undo != null && request.mayHaveBeenExecuted() && (e.status() == 0
                    || e instanceof UnavailableException)) {
                try {
                    undo.accept(Threads.uninterrupted(() ->
                            client.route.call(request, 2 * UNDO_ATTEMPT, UNDO_ATTEMPT)));
                } catch (GavelException late) {
                    e.addSuppressed(late);
                }
            }
            throw e;
        } finally {
            idle.addFirst(id);
        }
    }

    private Response send(ClientId id, Request request, long end, long limit) {
        for (long revision = client.cluster.revision; ; ) {
            request.headers.put("Idempotency-Key", id.nextKey(revision));
            long began = client.now();
            try {
                return client.route.call(request, end - Clock.awake(), limit);
            } catch (GavelException e) {
                boolean isReused = e.is("idempotency-key-reused");
                if (!isReused && !e.is("idempotency-key-expired")) {
                    throw e;
                }
                revision = e.response.revision();
                client.cluster.revision = revision;
                // A reused key is a clone's, or that of an attempt that a proxy rewrote. The cluster remembers all
                // writes of the last retained_ms, so a younger one with an expired key did not run.
                boolean isUnknown = isReused ? request.mayHaveBeenExecuted()
                        : 2 * (client.now() - began) >= e.problem().path("retained_ms").asLong();
                if (isReused || isUnknown) {
                    id.replace();
                }
                if (isUnknown) {
                    throw new UnavailableException("outcome-unknown",
                            "the write may have been applied, but the cluster no longer has its result", e.response);
                }
                request.rejections = request.timesSent;
                if (Clock.awake() >= end) {
                    throw new UnavailableException(e.code(), e.detail(), e.response);
                }
            }
        }
    }

    private static String random(int size) {
        byte[] bytes = new byte[size];
        RANDOM.nextBytes(bytes);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    private static final class ClientId {
        private String name = random(16);
        private long sequence;

        String nextKey(long revision) {
            return "gavel-seq." + name + "." + ++sequence + "." + revision + "." + random(9);
        }

        /** Discards an ID that a clone of this process may be using. */
        void replace() {
            name = random(16);
            sequence = 0;
        }
    }
}
