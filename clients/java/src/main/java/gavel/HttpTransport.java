package gavel;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/** Sends the requests of one link with java.net.http. */
final class HttpTransport {
    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);

    private final Endpoint endpoint;
    private final boolean isSupported;
    private HttpClient client;
    private SSLContext clientContext;
    private volatile boolean hasConnections;

    HttpTransport(Endpoint endpoint) {
        this.endpoint = endpoint;
        isSupported = !endpoint.isUnix() && endpoint.zone().isEmpty() && hasValidHost(endpoint);
    }

    private static boolean hasValidHost(Endpoint endpoint) {
        try {
            return URI.create("//" + endpoint.authority(endpoint.host())).getHost() != null;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** java.net.http has no Unix sockets, sends a zone in Host, rejects a_b.example, and has only ASCII headers. */
    boolean canSend(Request request) {
        for (String value : request.headers.values()) {
            if (value.getBytes(UTF_8).length != value.length()) {
                return false;
            }
        }
        return isSupported;
    }

    /** The context is null for plaintext. It blocks, because sendAsync() would complete on the common pool. */
    Response open(String address, SSLContext context, Request request, Map<String, String> headers, long limit,
            long silence) throws IOException {
        HttpRequest.Builder builder = HttpRequest
                .newBuilder(URI.create(endpoint.scheme() + "://" + endpoint.authority(address) + request.target))
                .timeout(Duration.ofMillis(limit))
                .method(request.method, request.body.length == 0 ? HttpRequest.BodyPublishers.noBody()
                        : HttpRequest.BodyPublishers.ofByteArray(request.body));
        headers.forEach(builder::header);
        Body body = new Body(silence);
        try {
            HttpResponse<Body> got = clientFor(context).send(builder.build(), head -> body);
            hasConnections = true;
            return new Response(got.statusCode(), name -> got.headers().firstValue(name).orElse(""), null, body);
        } catch (InterruptedException e) {
            body.close();
            throw Threads.cancelled();
        } catch (UncheckedIOException | IllegalArgumentException | InternalError e) {
            // These report a lack of file descriptors, or a response that is not HTTP.
            throw new IOException(e.getMessage(), e);
        }
    }

    /** An HttpClient cannot close its idle connections, so it is replaced. The garbage collector closes them. */
    synchronized void closeIdle() {
        if (hasConnections) {
            hasConnections = false;
            client = null;
        }
    }

    synchronized HttpClient clientFor(SSLContext context) {
        if (client == null || context != clientContext) {
            SSLParameters parameters = new SSLParameters();
            if (context != null) {
                TlsFiles.setServerName(parameters, endpoint.host());
            }
            // A direct executor saves several handoffs between threads, but a TLS handshake would delay all requests.
            client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1)
                    .executor(context == null ? Runnable::run : Threads.POOL)
                    .proxy(HttpClient.Builder.NO_PROXY).connectTimeout(CONNECT_LIMIT).sslParameters(parameters)
                    .sslContext(context != null ? context : TlsFiles.unusedContext()).build();
            clientContext = context;
        }
        return client;
    }

    /** The body of a response. A read fails after a pause that exceeds the limit, or when any thread closes it. */
    private static final class Body extends InputStream implements HttpResponse.BodySubscriber<Body> {
        private static final ByteBuffer END = ByteBuffer.allocate(0);

        private final BlockingQueue<ByteBuffer> received = new LinkedBlockingQueue<>();
        private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
        private final long silence;
        private volatile boolean isComplete;
        private volatile Throwable failure;
        private ByteBuffer current = ByteBuffer.allocate(0);

        Body(long silence) {
            this.silence = silence;
        }

        @Override
        public CompletionStage<Body> getBody() {
            return CompletableFuture.completedFuture(this);
        }

        @Override
        public void onSubscribe(Flow.Subscription given) {
            given.request(Long.MAX_VALUE);
            subscription.complete(given);
        }

        @Override
        public void onNext(List<ByteBuffer> buffers) {
            received.addAll(buffers);
        }

        @Override
        public void onError(Throwable cause) {
            failure = cause;
            received.add(END);
        }

        @Override
        public void onComplete() {
            isComplete = true;
            received.add(END);
        }

        @Override
        public int read() throws IOException {
            return fill() ? current.get() & 0xff : -1;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            if (length > 0 && !fill()) {
                return -1;
            }
            int count = Math.min(length, current.remaining());
            current.get(into, offset, count);
            return count;
        }

        private boolean fill() throws IOException {
            while (!current.hasRemaining() && current != END) {
                ByteBuffer next = Threads.interruptibly(() -> received.poll(silence, TimeUnit.MILLISECONDS));
                if (next == null) {
                    throw new SocketTimeoutException();
                }
                current = next;
            }
            if (current == END && !isComplete) {
                throw new IOException("the response was cut short", failure);
            }
            return current != END;
        }

        @Override
        public void close() {
            if (!isComplete) {
                received.add(END);
                subscription.thenAccept(Flow.Subscription::cancel);
            }
        }
    }
}
