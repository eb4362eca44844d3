package gavel;

import java.io.IOException;
import java.net.http.HttpConnectTimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/** Presents the cluster as one server. Any member can serve any request, so a failed one is retried at the next. */
final class Route {
    static final long PATIENCE = 15_000;
    static final long ATTEMPT = 5000;
    static final long FIRST_PAUSE = 50;
    static final long LONGEST_PAUSE = 1000;

    /** Lasts from the choice of a link to its first failure, so concurrent requests that fail leave it only once. */
    record Visit(Link link) {}

    private final Cluster cluster;
    private final AtomicReference<Visit> current = new AtomicReference<>();

    Route(Cluster cluster) {
        this.cluster = cluster;
    }

    static long longer(long pause) {
        return Math.min(2 * pause, LONGEST_PAUSE);
    }

    Visit visit() {
        if (current.get() == null) {
            current.compareAndSet(null, new Visit(cluster.next(null, true)));
        }
        return current.get();
    }

    Response call(Request request) {
        return call(request, PATIENCE, ATTEMPT);
    }

    /** Retries after transient errors. The patience limits the whole call, and the limit each attempt. */
    Response call(Request request, long patience, long limit) {
        long end = Clock.awake() + patience;
        UnavailableException best = null;
        for (long pause = FIRST_PAUSE; ; pause = longer(pause)) {
            for (int left = cluster.links().size(); left > 0; left--) {
                try {
                    return attempt(request, Math.max(Math.min(limit, end - Clock.awake()), FIRST_PAUSE));
                } catch (UnavailableException e) {
                    best = e.orEarlier(best);
                }
                if (Clock.awake() >= end) {
                    throw best;
                }
            }
            Threads.sleep(Math.min(pause, end - Clock.awake()));
        }
    }

    /** Sends the request to one member. After a failure of that member, the next attempt goes to another. */
    Response attempt(Request request, long limit) {
        if (cluster.credentials.signIn != null) {
            return cluster.credentials.signIn.attempt(this, request, limit);
        }
        request.token = cluster.credentials.token();
        return send(request, limit);
    }

    /** Works like attempt(), with the token that the request has. */
    Response send(Request request, long limit) {
        Threads.checkInterrupt();
        Visit at = visit();
        Credentials.Identity identity = cluster.credentials.identity(request.token, at.link.endpoint);
        Response got;
        try {
            got = cluster.exchange(at.link, request, limit);
        } catch (IOException e) {
            UnavailableException failure = UnavailableException.unreachable(at.link.endpoint, e);
            if (request.isQueued && failure.isSilence() && !(e instanceof HttpConnectTimeoutException)) {
                followOthers(at);
            } else {
                leave(at);
            }
            // The failure of a configured endpoint tells the user more than that of an advertised one.
            throw at.link.isVerified ? failure
                    : new UnavailableException(failure.code(), failure.detail(), UnavailableException.Rank.SILENCE);
        } catch (UnavailableException e) {
            leave(at);
            throw e;
        }
        GavelException refusal = refusal(at.link, request, identity, got);
        if (got.status() == 429) {
            current.compareAndSet(at, new Visit(cluster.next(at.link, at.link.isAdvertised)));
        } else if (refusal == null ? got.header("Gavel-Leader").equals("none")
                : refusal instanceof UnavailableException) {
            leave(at);
        } else {
            cluster.working = at.link;
        }
        if (refusal != null) {
            throw refusal;
        }
        return got;
    }

    private GavelException refusal(Link from, Request request, Credentials.Identity identity, Response got) {
        GavelException refusal = got.refusal(from.endpoint);
        int status = refusal == null ? got.status() : refusal.status();
        boolean isDenied = status == 401 || status == 403;
        if (from.isAdvertised && (status == 421 || isDenied && cluster.credentials.isAnonymous())) {
            // The client's identity may come from the socket or the proxy that is its configured endpoint.
            return new UnavailableException(refusal.code(), "at the advertised address " + from.endpoint.text() + ": "
                    + refusal.detail(), UnavailableException.Rank.MISCONFIGURED);
        }
        if (isDenied) {
            return cluster.credentials.denial(request, identity, from.endpoint, refusal);
        }
        if (status != 0) {
            cluster.credentials.hasWorked = true;
        }
        return refusal;
    }

    /** Silence is normal in a queue. If the member has stalled, the session's keep-alives have found another. */
    void followOthers(Visit from) {
        current.compareAndSet(from, new Visit(cluster.working));
    }

    /** Moves away from a member that has failed, unless another request has already done so. */
    synchronized void leave(Visit from) {
        if (current.get() == from) {
            from.link.recordFailure();
            // A client behind a proxy may reach no advertised address, and must not spend its lease on them all.
            current.set(new Visit(cluster.next(from.link, from.link.isVerified)));
        }
    }
}
