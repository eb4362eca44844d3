package gavel;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.function.Function;

/** One acquire call. If it fails, it leaves neither a lock nor a place in the queue. It is used by one thread. */
final class Acquisition {
    /** Leaves time for a response even if the timeout is 0. */
    private static final long LEAST_PATIENCE = 2000;
    /** Proxies close an idle request after 30 to 60 s. */
    private static final long LONGEST_WAIT = 25_000;
    /** A queued request that has stayed open for this long was not rejected. */
    private static final long REJECTION_TIME = 1000;
    /** Limits the wait of an acquire that opens its own session. Then it needs the session, for keep-alives. */
    private static final long LONGEST_QUEUE_FOR = 250;
    /** An acquire that opens its own session may be executed after the call has failed, and block this long. */
    private static final long LONGEST_ORPHANED_HOLD = 30_000;
    /** Exceeds the longest wait, so that a waiter in a shared session outlives a frozen member. */
    private static final long SHARED_LEAVE_AFTER = 60_000;

    private final Client client;
    private final List<String> names;
    private final LockOptions options;
    private final Once once;
    private final Thread holder;
    private final Obstacles obstacles;
    private final long end;
    /** The error of the latest request, or null. */
    private GavelException refusal;
    /** The latest request that does not wait. */
    private Request lastTry;

    /** Once is null unless it is a run. The holder is the calling thread, or null. */
    Acquisition(Client client, List<String> names, LockOptions options, Once once, Thread holder) {
        Text.require(!names.isEmpty(), "no lock names were given");
        // Its limit ends the keep-alives, which would also lose the session's other locks and its keys.
        Text.require(options.session == null || options.holdAtMost == Clock.FOREVER,
                "holdAtMost cannot be used with an existing session");
        this.client = client;
        this.names = List.copyOf(names);
        this.options = options;
        this.once = once;
        this.holder = holder;
        obstacles = new Obstacles(client, this.names, holder != null);
        end = Clock.awake() + options.timeout;
    }

    Lock acquire() {
        Threads.checkInterrupt();
        if (!options.isShared && options.limit == null) {
            obstacles.rejectNested();
        }
        Lock lock = options.session != null ? inSharedSession(options.session.lease) : inOwnSession();
        if (lock == null) {
            throw failureAtDeadline();
        }
        obstacles.recordHold(lock);
        return lock;
    }

    // The following methods return null at the deadline.

    private Lock inOwnSession() {
        // Without a timeout, the first request has a limit, so that a wrong address does not look like a queue.
        long patience = options.timeout < Clock.FOREVER ? Clock.FOREVER : Route.PATIENCE;
        // An orphaned run would use up an attempt, and the other hosts would skip its label.
        if (once == null && options.ownSession.ttl + options.ownSession.lockDelay <= LONGEST_ORPHANED_HOLD) {
            Lock lock = inOneRequest(patience(patience));
            if (lock != null || left() <= 0 && !is("stale-token")) {
                return lock;
            }
            patience = Clock.FOREVER;
        }
        do {
            Lease lease = Lease.open(client, options.ownSession, true, patience(patience));
            Lock lock = orAbandon(lease, claim -> acquireIn(lease, claim));
            if (lock != null) {
                return lock;
            }
            patience = Clock.FOREVER;
        } while (left() > 0);
        return null;
    }

    /** Sends an acquire that opens its own session. It also returns null if a separate session must continue. */
    private Lock inOneRequest(long patience) {
        // Only a rejected try names the holders, which a short timeout and the deadlock checks need. A client that
        // has had no response yet does not know the other members, so it could not resume the wait.
        boolean mayQueue = left() >= REJECTION_TIME && !obstacles.mayDeadlock() && client.cluster.revision > 0;
        // A request that waits cannot share a batch, so a busy client first tries without.
        for (boolean queues = mayQueue && !client.route.visit().link().isBusy(); ; queues = true) {
            Request request = request(null, false);
            Lease lease = new Lease(client, options.ownSession.ttl, true);
            long limit = lease.openingLimit(patience);
            long queueFor = Math.min(LONGEST_QUEUE_FOR, limit / 4);
            if (queues) {
                request.headers.put("Queue-For", queueFor + "ms");
            } else {
                request.in(Request.Lane.CALL);
            }
            Grant grant;
            try {
                grant = Grant.of(client.sequencer.write(request, patience, limit,
                        late -> lease.begin(Grant.of(late).session(), request.took).close()));
            } catch (GavelException e) {
                record(e);
                if (is("lock-held") && mayQueue && !queues) {
                    continue;
                }
                if (is("lock-held") || is("stale-token")) {
                    return null;
                }
                throw e;
            }
            lease.begin(grant.session(), Math.max(request.took - (grant.token() == 0 ? queueFor : 0), 0));
            refusal = grant.token() == 0 ? new GavelException("lock-held", "the lock is held") : null;
            return orAbandon(lease,
                    claim -> grant.token() == 0 ? acquireIn(lease, claim) : awaitLock(lease, claim, grant));
        }
    }

    /** Closes the lock's own session unless the step returns a lock. */
    private Lock orAbandon(Lease lease, Function<Lease.Claim, Lock> step) {
        Lock lock = null;
        try {
            lock = step.apply(lease.claim(names));
            return lock;
        } finally {
            if (lock == null) {
                abandon(lease);
            }
        }
    }

    private void abandon(Lease lease) {
        if (once != null && !is("already-run")) { // Closing the session would record an interrupted run.
            lease.release(names, 0, Lease.NOT_STARTED);
        }
        lease.close();
    }

    private Lock inSharedSession(Lease lease) {
        Text.require(!lease.isSingleLock, "session " + lease.id + " belongs to a single lock: open one with session()");
        Lease.Claim claim = lease.claim(names);
        if (once != null) {
            lease.hasRuns = true;
        }
        Lock lock = null;
        try {
            lock = acquireIn(lease, claim);
            if (lock == null && (lease.isOver() || is("session-not-found"))) {
                throw new GavelException("session-not-found", "session " + lease.id + " has expired or was closed");
            }
            return lock;
        } finally {
            if (lock == null) {
                withdraw(lease, claim);
                lease.forget(names);
            }
        }
    }

    /** Leaves the queue with an acquire that does not wait, because a delayed DELETE could release the next hold. */
    private void withdraw(Lease lease, Lease.Claim claim) {
        long limit = lease.cleanUpLimit();
        try {
            if (!lease.isOver() && !is("already-run")) {
                releaseUnused(lease, claim, Grant.of(Threads.uninterrupted(
                        () -> client.route.call(request(lease, false), 3 * limit, limit))));
            }
        } catch (GavelException e) {
            return; // The lock is held by others, or the next keep-alive releases it.
        }
    }

    /** A shared session may still have a hold whose release is on its way, or that of an abandoned acquire. */
    private boolean isEarlierHold(Lease.Claim claim, Grant grant) {
        return claim.pendingReleases.containsKey(grant.token())
                || !(once == null ? grant.label().isEmpty() : once.accepts(grant.label()));
    }

    private void releaseUnused(Lease lease, Lease.Claim claim, Grant grant) {
        lease.release(names, grant.token(),
                claim.pendingReleases.getOrDefault(grant.token(), grant.label().isEmpty() ? "" : Lease.NOT_STARTED));
    }

    /** It also returns null if the session can no longer be used. */
    private Lock acquireIn(Lease lease, Lease.Claim claim) {
        boolean queues = is("lock-held") || mayHavePendingTry();
        for (long pause = Route.FIRST_PAUSE; !lease.isOver(); ) {
            long sent = Clock.awake();
            Grant grant = send(lease, claim, queues);
            if (grant != null && isEarlierHold(claim, grant)) {
                releaseUnused(lease, claim, grant);
                if (left() > -LEAST_PATIENCE) {
                    continue;
                }
            } else if (grant != null) {
                return awaitLock(lease, claim, grant);
            } else if (is("session-not-found")) {
                return null;
            } else if (queues) {
                // The next request must arrive before the waiter leaves the queue.
                pause = Clock.awake() - sent >= REJECTION_TIME ? Route.FIRST_PAUSE : pause;
                Threads.sleep(Math.min(Math.min(pause, left()), longestWait() / 4));
                pause = Route.longer(pause);
            }
            if (left() > 0) {
                if (!queues && mayHavePendingTry() && lease.isSingleLock) {
                    return null;
                }
                queues = true;
            } else if (queues && refusal != null && !is("limit-reached")) {
                queues = false; // Neither a queue nor an outage has a response. A last try tells them apart.
            } else {
                return null;
            }
        }
        return null;
    }

    /** Sends one acquire. It returns null after an error that another request may overcome. */
    private Grant send(Lease lease, Lease.Claim claim, boolean queues) {
        Request request = request(lease, queues);
        boolean keepsLimit = is("limit-reached") && left() < REJECTION_TIME;
        try {
            Grant grant = Grant.of(queues ? sendQueued(lease, claim, request) : sendTry(lease, request));
            refusal = null;
            return grant;
        } catch (GavelException e) {
            if (e.status() != 0 || !keepsLimit) {
                record(e);
            }
            if (e instanceof UnavailableException || e.is("lock-held") || e.is("stale-token")
                    || e.is("session-not-found")) {
                return null;
            }
            throw e;
        }
    }

    private Response sendTry(Lease lease, Request request) {
        lastTry = request.in(Request.Lane.CALL);
        long patience = left() > 0 ? patience(Route.PATIENCE) : 3 * lease.cleanUpLimit();
        return client.route.call(request, patience, Math.min(Route.ATTEMPT, client.cluster.shareOf(patience)));
    }

    /** Waits on another thread, so that the session can end the request without interrupting the caller. */
    private Response sendQueued(Lease lease, Lease.Claim claim, Request request) {
        request.isQueued = true;
        Route.Visit at = client.route.visit();
        long limit = Math.max(Math.min(longestWait(), left()), 10);
        Future<Response> task = Threads.POOL.submit(() -> client.route.attempt(request, limit));
        try {
            synchronized (lease) {
                claim.request = task;
            }
            Response got = lease.isOver() ? null : Threads.resultOf(task, Clock.FOREVER);
            if (got == null) {
                client.route.followOthers(at);
                throw new UnavailableException("unreachable", "the wait was ended", UnavailableException.Rank.SILENCE);
            }
            return got;
        } finally {
            task.cancel(true);
        }
    }

    /** Returns the lock as soon as the lease is fresh enough. */
    private Lock awaitLock(Lease lease, Lease.Claim claim, Grant grant) {
        long until = Clock.awake() + patience(Clock.FOREVER);
        synchronized (lease) {
            while (!lease.isOver() && Clock.awake() < until) {
                Threads.checkInterrupt();
                if (lease.isFresh()) {
                    claim.lock = new Lock(lease, names, grant, options, holder);
                    return claim.lock;
                }
                Threads.await(lease, until - Clock.awake());
            }
        }
        return null;
    }

    /** Without a lease, the acquire opens its own session. A wait that ends at the member loses its place. */
    private Request request(Lease lease, boolean queues) {
        ObjectNode body = Json.object();
        Map<String, String> times = new LinkedHashMap<>(Map.of("wait", queues ? "10m" : "0s"));
        if (lease != null) {
            body.put("session", lease.id);
        } else {
            times.put("ttl", options.ownSession.ttl + "ms");
            body.put("session_name", Objects.requireNonNullElse(options.ownSession.name, client.sessionName));
            if (options.ownSession.lockDelay != 0) {
                body.put("lock_delay", options.ownSession.lockDelay + "ms");
            }
        }
        // A killed waiter must not be granted the lock. A member before 0.4.0 would also drop a live one.
        if (queues && (!lease.isSingleLock || client.cluster.hasFingerprint())) {
            times.put("leave_after", (lease.isSingleLock ? 3 * lease.cleanUpLimit() : SHARED_LEAVE_AFTER) + "ms");
        }
        if (!options.metadata.isEmpty()) {
            options.metadata.forEach(body.putObject("metadata")::put);
        }
        if (once != null) {
            once.addTo(body);
        }
        if (names.size() == 1) {
            StringBuilder target = new StringBuilder("/v1/locks/").append(Text.quote(names.get(0)));
            times.forEach((name, time) -> target.append(name.equals("wait") ? '?' : '&').append(name + "=" + time));
            return new Request("PUT", target.toString()).json(withMode(body));
        }
        times.forEach(body::put);
        ArrayNode locks = body.putArray("locks");
        names.forEach(name -> withMode(locks.addObject().put("name", name)));
        return new Request("POST", "/v1/locks").json(body);
    }

    private ObjectNode withMode(ObjectNode lock) {
        Json.putIfSet(lock, "mode", options.isShared ? "shared" : null);
        return options.limit == null ? lock : lock.put("limit", options.limit);
    }

    private void record(GavelException failure) {
        refusal = failure;
        if (is("lock-held")) {
            obstacles.rejectDeadlock(failure);
        }
    }

    private boolean is(String code) {
        return refusal != null && refusal.is(code);
    }

    /** A stalled member may still execute an earlier try, which would remove the session from the queue. */
    private boolean mayHavePendingTry() {
        return lastTry != null && lastTry.timesSent > 1;
    }

    private long longestWait() {
        SignIn signIn = client.cluster.credentials.signIn;
        return signIn == null ? LONGEST_WAIT : Math.min(signIn.longestWait(), LONGEST_WAIT);
    }

    private long left() {
        return end - Clock.awake();
    }

    private long patience(long most) {
        return Math.min(most, Math.max(left(), LEAST_PATIENCE));
    }

    /** It is a timeout only if a member has reported that the lock is held. */
    private GavelException failureAtDeadline() {
        String waiting = "waiting for " + String.join(", ", names) + ": ";
        if (is("lock-held")) {
            return new LockTimeoutException(waiting + obstacles.describe(refusal));
        }
        return refusal instanceof UnavailableException ? refusal : new UnavailableException("unconfirmed",
                waiting + "no member confirmed both the grant and a keep-alive", UnavailableException.Rank.SILENCE);
    }
}
