package gavel;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** Gathers the concurrent requests of one lane and link, and sends them as one request to /v1/batch. */
final class Batcher {
    /** With fewer callers, gathering would cost more than it saves. */
    private static final int FEWEST_CALLERS = 3;
    /** A member accepts 256 parts and 1 MiB. */
    private static final int MOST_PARTS = 128;
    private static final int LARGEST_PART = 32 << 10;
    private static final int LARGEST_BATCH = (1 << 20) - LARGEST_PART;
    /** A batch is sent when no part has joined for this long, or after the longest gathering. */
    private static final long LULL_NANOS = 100_000;
    private static final long LONGEST_GATHERING = 3;
    private static final long UNBATCHED_FOR = 60_000;
    /** Tells a caller to send its request singly. */
    private static final Response REJECTED = new Response(0, name -> "", null, null);

    private final Link link;
    private final AtomicInteger callers = new AtomicInteger();
    private volatile long batchesFrom = Clock.awake();
    private Batch gathering;

    Batcher(Link link) {
        this.link = link;
    }

    boolean isBusy() {
        return callers.get() >= FEWEST_CALLERS && Clock.awake() >= batchesFrom;
    }

    Response send(Request request, Map<String, String> envelope, long limit) throws IOException {
        boolean joins = isBusy() && request.body.length < LARGEST_PART / 2
                && request.target.length() < LARGEST_PART / 4;
        callers.incrementAndGet();
        try {
            Response got = joins ? sendAsPart(request, envelope, limit) : REJECTED;
            return got != REJECTED ? got : link.exchange(request, envelope, limit);
        } finally {
            callers.decrementAndGet();
        }
    }

    private Response sendAsPart(Request request, Map<String, String> envelope, long limit) throws IOException {
        long began = Clock.awake();
        CompletableFuture<Response> part = add(HttpMessages.request(request, request.headers), envelope, limit);
        request.timesSent++;
        try {
            Response got = Threads.resultOf(part, limit);
            if (got == null) {
                throw new SocketTimeoutException();
            }
            request.timesSent -= got == REJECTED ? 1 : 0;
            request.took = Clock.awake() - began;
            return got;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private synchronized CompletableFuture<Response> add(byte[] message, Map<String, String> envelope, long limit) {
        if (gathering == null || !gathering.envelope.equals(envelope) || gathering.isFull()) {
            Batch batch = new Batch(envelope);
            Threads.POOL.execute(() -> run(batch));
            gathering = batch;
        }
        return gathering.add(message, limit);
    }

    private void run(Batch batch) {
        long end = Clock.awake() + LONGEST_GATHERING;
        for (int size = 0; size >= 0; size = sizeIfGrowing(batch, size, end)) {
            LockSupport.parkNanos(LULL_NANOS);
        }
        try {
            batch.send();
        } catch (IOException e) {
            batch.parts.forEach(part -> part.completeExceptionally(new UncheckedIOException(e)));
        } catch (RuntimeException e) {
            batch.parts.forEach(part -> part.completeExceptionally(e));
        }
    }

    /** Returns -1 once no further part can join the batch. */
    private synchronized int sizeIfGrowing(Batch batch, int earlierSize, long end) {
        if (gathering == batch && batch.parts.size() > earlierSize && Clock.awake() < end) {
            return batch.parts.size();
        }
        if (gathering == batch) {
            gathering = null;
        }
        return -1;
    }

    private final class Batch {
        final Map<String, String> envelope;
        final List<CompletableFuture<Response>> parts = new ArrayList<>();
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();
        private long limit;

        Batch(Map<String, String> envelope) {
            this.envelope = envelope;
        }

        boolean isFull() {
            return parts.size() == MOST_PARTS || body.size() >= LARGEST_BATCH;
        }

        CompletableFuture<Response> add(byte[] message, long limit) {
            this.limit = Math.max(this.limit, limit);
            body.writeBytes(message);
            parts.add(new CompletableFuture<>());
            return parts.get(parts.size() - 1);
        }

        void send() throws IOException {
            Request request = new Request("POST", "/v1/batch");
            request.headers.put("Content-Type", "application/http");
            request.body = body.toByteArray();
            request.isStream = true;
            Response got = link.exchange(request, envelope, limit);
            if (got.status() == 200) {
                receive(got.stream());
            } else if (got.status() < 500) {
                batchesFrom = Clock.awake() + UNBATCHED_FOR;
                parts.forEach(part -> part.complete(REJECTED));
            } else {
                // Unlike the 503 of a part, this does not say what became of the requests.
                throw new IOException("a batch failed with status " + got.status());
            }
        }

        private void receive(InputStream stream) throws IOException {
            try (InputStream in = stream) {
                for (int left = parts.size(); left > 0; left--) {
                    Response part = HttpMessages.response(in, InputStream.nullInputStream()).readBody();
                    long index = Text.number(part.header("Gavel-Part"));
                    if (index < 0 || index >= parts.size() || !part.header("Gavel-Part").equals(Long.toString(index))
                            || !parts.get((int) index).complete(part)) {
                        throw new ProtocolException("the response to a batch is malformed");
                    }
                }
                in.read(); // The connection can be reused only after the end of the body.
            }
        }
    }
}
