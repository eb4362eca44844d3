package gavel;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.http.HttpConnectTimeoutException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;

/** The connections to one endpoint, which all requests of a client share. */
final class Link {
    private static final long QUIET_TIME = 1000;

    final Endpoint endpoint;
    final boolean isAdvertised;
    /** An advertised endpoint gets no credentials before it has shown the cluster's fingerprint. */
    volatile boolean isVerified;
    /** Orders the links by their latest failure. The cluster's monitor guards it. */
    long failureNumber;

    private final TlsFiles tls;
    private final HttpTransport http;
    private final Batcher calls = new Batcher(this);
    private final Batcher keepAlives = new Batcher(this);
    private final AtomicInteger failures = new AtomicInteger();
    private volatile long succeededAt = Clock.awake() - QUIET_TIME;

    Link(Endpoint endpoint, TlsFiles tls, boolean isAdvertised) {
        this.endpoint = endpoint;
        this.tls = tls;
        this.isAdvertised = isAdvertised;
        isVerified = !isAdvertised;
        http = new HttpTransport(endpoint);
    }

    /** Does the slow part of a JVM's first request, so that it counts against no timeout and no lease. */
    void prepare() {
        Json.parse(Json.bytes(Json.key(endpoint.text())));
        try {
            http.clientFor(endpoint.isTls() ? tls.context() : null);
        } catch (GavelException e) {
            return; // The first call reports the bad file, unless it has been written by then.
        }
    }

    /** Works like exchange(), but concurrent requests may share a batch. */
    Response send(Request request, Map<String, String> envelope, long limit) throws IOException {
        return switch (request.lane) {
            case NONE -> exchange(request, envelope, limit);
            case CALL -> calls.send(request, envelope, limit);
            case KEEP_ALIVE -> keepAlives.send(request, envelope, limit);
        };
    }

    boolean isBusy() {
        return calls.isBusy();
    }

    /**
     * Sends one request. The limit applies to the wait for the response and to each pause within it.
     *
     * @param envelope the headers that depend on the client rather than on the request
     */
    Response exchange(Request request, Map<String, String> envelope, long limit) throws IOException {
        SSLContext context = endpoint.isTls() ? tls.context() : null;
        Map<String, String> headers = new LinkedHashMap<>(envelope);
        headers.putAll(request.headers);
        headers.put("User-Agent", "gavel-java");
        long silence = request.silence != 0 ? request.silence : limit;
        long began = Clock.awake();
        request.timesSent++;
        try {
            Response got = http.canSend(request) ? http.open(address(), context, request, headers, limit, silence)
                    : SocketTransport.open(endpoint, address(), context, request, headers, limit, silence);
            if (got.status() < 300 && !got.header("Gavel-Leader").equals("none")) {
                succeededAt = Clock.awake();
            }
            if (request.isStream && got.status() == 200) {
                return got;
            }
            got = got.readBody();
            request.took = Clock.awake() - began;
            return got;
        } catch (ConnectException | HttpConnectTimeoutException | UnknownHostException e) {
            request.timesSent--;
            throw e;
        } catch (IOException e) {
            Threads.checkInterrupt();
            throw e;
        }
    }

    /** A name can have several addresses, and Java connects only to the first. Each failure selects the next. */
    private String address() throws UnknownHostException {
        if (failures.get() == 0 || endpoint.isUnix()) {
            return endpoint.host();
        }
        InetAddress[] all = InetAddress.getAllByName(endpoint.host());
        int index = Math.floorMod(failures.get(), all.length);
        return index == 0 ? endpoint.host() : all[index].getHostAddress();
    }

    /**
     * One endpoint may stand for several members, and only a new connection can reach another one. While other requests
     * succeed, the client is just slow, and new handshakes for all of them would make it slower.
     */
    void recordFailure() {
        if (Clock.awake() - succeededAt >= QUIET_TIME) {
            failures.incrementAndGet();
            closeIdle();
        }
    }

    void closeIdle() {
        http.closeIdle();
    }
}
