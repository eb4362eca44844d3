package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The client's view of a session: its keep-alives, its loss, and its locks. Its age counts from when the last
 * confirmed keep-alive was sent. Its monitor guards its own state and that of its locks.
 */
final class Lease {
    /** The result of a run whose job was never started. */
    static final String NOT_STARTED = "&started=false";

    /** Lets a session learn the new addresses from a member that is being removed. */
    private static final long LONGEST_INTERVAL = 5000;
    /** Thousands of sessions would otherwise each take a thread at the same time. */
    private static final int MOST_RENEWING = 128;

    /** An acquire in progress, and later its lock. */
    static final class Claim {
        Lock lock;
        /** The request that waits in the queue. Cancelling it makes the acquire send another. */
        Future<?> request = CompletableFuture.completedFuture(null);
        /** The tokens that were being released when the acquire began. */
        final Map<Long, String> pendingReleases = new HashMap<>();
    }

    /** A release that may still be in flight. The result is that of a run, as a query, or an empty text. */
    private record Release(long token, String result) {}

    private enum CleanUp { DONE, WAS_GONE, REFUSED, UNKNOWN }

    final Client client;
    final long ttl;
    final boolean isSingleLock;
    final CompletableFuture<LockLostException> lost = new CompletableFuture<>();
    volatile String id;
    /** The grant of an abandoned acquire may be a run. */
    volatile boolean hasRuns;

    private final Runnable tick = this::tick;
    private final Map<String, Claim> claims = new HashMap<>();
    private final Map<String, Release> releases = new HashMap<>();
    private volatile long roundTrip;
    private long confirmedAt;
    private long nextAttemptAt = Long.MIN_VALUE;
    /** The latest keep-alive went to this member, and has no response yet. */
    private Route.Visit awaited;
    private String why;
    private boolean isOver;
    private boolean isClosed;
    private boolean closesAfterHolders;
    private boolean sendsKeepAlives = true;
    private boolean wasInJeopardy;

    /** The lease starts before the first attempt to open the session, because a retry gets that attempt's session. */
    Lease(Client client, long ttl, boolean isSingleLock) {
        this.client = client;
        this.ttl = ttl;
        this.isSingleLock = isSingleLock;
        confirmedAt = client.now();
        if (ttl < 5000 && !client.hasWarnedOfTtl.getAndSet(true)) {
            Threads.warn("a TTL of " + ttl + " ms may expire during a leader election");
        }
    }

    static Lease open(Client client, SessionOptions options, boolean isSingleLock, long patience) {
        Request request = new Request("POST", "/v1/sessions").json(Json.object()
                .put("name", Objects.requireNonNullElse(options.name, client.sessionName))
                .put("ttl", options.ttl + "ms").put("lock_delay", options.lockDelay + "ms")
                .put("ends_with_locks", isSingleLock));
        Lease lease = new Lease(client, options.ttl, isSingleLock);
        String id = client.sequencer.write(request, patience, lease.openingLimit(patience), null).json().path("id")
                .asText();
        if (!isSingleLock && !lease.isFresh()) { // After a long retry, it would count as lost from the start.
            long sent = client.now();
            client.route.call(new Request("POST", "/v1/sessions/" + id + "/keepalive"), patience,
                    lease.openingLimit(patience));
            lease.confirmedAt = sent;
        }
        return lease.begin(id, request.took);
    }

    /** Starts the keep-alives, once the cluster has opened the session. */
    Lease begin(String id, long roundTrip) {
        this.id = id;
        this.roundTrip = roundTrip;
        Ticker.add(tick);
        return this;
    }

    synchronized long age() {
        return client.now() - confirmedAt;
    }

    /** A lock is returned only while this holds. */
    boolean isFresh() {
        return age() < ttl / 2;
    }

    long timeUntilLost() {
        return ttl * 3 / 4 - age();
    }

    boolean isAboutToExpire() {
        return age() >= ttl * 9 / 10 - Ticker.INTERVAL;
    }

    synchronized boolean isOver() {
        return isOver;
    }

    long attemptLimit() {
        return Math.min(Math.max(ttl / 6, 1), Route.ATTEMPT);
    }

    long openingLimit(long patience) {
        return Math.min(attemptLimit(), client.cluster.shareOf(patience));
    }

    /** Limits one of the three attempts of a release. A new connection takes four round trips. */
    long cleanUpLimit() {
        return Math.min(Math.max(2000 / 3, 5 * roundTrip), Route.ATTEMPT);
    }

    String lockTarget(String name, long token) {
        return "/v1/locks/" + Text.quote(name) + "?session=" + id + (token == 0 ? "" : "&token=" + token);
    }

    synchronized boolean isAlive() {
        checkExpiry();
        return why == null && !isOver;
    }

    synchronized void check() {
        if (!isAlive()) {
            throw loss();
        }
    }

    private synchronized LockLostException loss() {
        return new LockLostException("session-lost",
                "session " + id + ": " + (why != null ? why : "the session was closed"), null);
    }

    /** Runs before every read or renewal of the lease, so that a loss counts even if no tick has seen it. */
    synchronized void checkExpiry() {
        if (timeUntilLost() <= 0) {
            String reason = "no keep-alive was confirmed for " + age() + " ms";
            lose(reason);
            locks().forEach(lock -> lock.lose(reason, false));
        }
    }

    synchronized void stopKeepAlives() {
        sendsKeepAlives = false;
    }

    private List<Lock> locks() {
        return claims.values().stream().map(claim -> claim.lock).filter(Objects::nonNull).distinct().toList();
    }

    private void lose(String reason) {
        if (why == null && !isOver) {
            why = reason;
            lost.completeAsync(this::loss, Threads.POOL);
            if (!isSingleLock) { // A lock reports the loss of its own session.
                Threads.warn("session " + id + " was lost: " + reason);
            }
        }
    }

    private synchronized void end(String reason, boolean keepsLocks) {
        isOver = true;
        for (Claim claim : claims.values()) {
            claim.request.cancel(true);
            if (claim.lock != null) {
                claim.lock.lose(reason, !keepsLocks);
            }
        }
        notifyAll();
    }

    /** Handles session-not-found. A session that was asked to stop keeps its locks until its TTL ends. */
    synchronized void expire(GavelException refusal) {
        JsonNode asked = refusal.problem().path("asked_to_let_go");
        String reason = "the session expired, or was closed or ended";
        if (asked.isObject()) {
            String who = Stream.of("author", "identity").map(name -> asked.path(name).asText())
                    .filter(name -> !name.isEmpty()).collect(Collectors.joining(" as "));
            String given = asked.path("reason").asText();
            reason = "asked to stop by " + (who.isEmpty() ? "an administrator" : who)
                    + (given.isEmpty() ? "" : ": " + given);
        }
        lose(reason);
        end(reason, asked.isObject());
        sendsKeepAlives = false;
    }

    /** Keep-alives continue after a loss, so that no other client gets the lock while the work still runs. */
    private synchronized void tick() {
        stopTickingIfDone();
        checkExpiry();
        List<Lock> locks = locks();
        locks.forEach(Lock::tick);
        if (!isFresh() && !wasInJeopardy && !isOver && !locks.isEmpty()) {
            Threads.warn("session " + id + " may expire: keep-alives are not being confirmed");
        }
        wasInJeopardy = !isFresh();
        if (sendsKeepAlives && age() >= Math.min(ttl / 3, LONGEST_INTERVAL) - Ticker.INTERVAL
                && Clock.awake() >= nextAttemptAt && (awaited != null || client.renewing.size() < MOST_RENEWING)) {
            sendKeepAlive();
        }
    }

    /** A keep-alive without a response is soon also sent to the next member. It stays open, as the link may be slow. */
    private void sendKeepAlive() {
        if (awaited != null) {
            client.keepAliveRoute.leave(awaited);
        }
        long attemptAt = Clock.awake() + Math.min(Math.max(Math.min(ttl / 15, 1000), 2 * roundTrip), attemptLimit());
        Threads.POOL.execute(() -> {
            boolean isRenewed = renew();
            synchronized (this) {
                if (isRenewed || nextAttemptAt == attemptAt) {
                    awaited = null;
                    client.renewing.remove(this);
                    nextAttemptAt = Clock.awake() + (isRenewed ? 0 : Math.min(ttl / 60, 500));
                }
            }
        });
        nextAttemptAt = attemptAt;
        awaited = client.keepAliveRoute.visit();
        client.renewing.add(this);
    }

    private boolean renew() {
        long sent = client.now();
        JsonNode renewal;
        try {
            Request request = new Request("POST", "/v1/sessions/" + id + "/keepalive").in(Request.Lane.KEEP_ALIVE);
            renewal = client.keepAliveRoute.attempt(request, attemptLimit()).json();
        } catch (GavelException e) {
            if (e.is("session-not-found")) {
                expire(e);
            }
            return false;
        }
        Map<String, Release> strays = Map.of();
        synchronized (this) {
            checkExpiry();
            if (renewal.has("held")) {
                strays = reconcile(renewal);
            }
            confirmedAt = Math.max(confirmedAt, sent); // Responses may overtake each other.
            roundTrip = client.now() - sent;
            notifyAll();
        }
        strays.forEach((name, release) -> Threads.POOL.execute(() -> sendRelease(name, release)));
        return true;
    }

    /** Compares the locks that the cluster reports with the claims. Returns those that nobody has claimed. */
    private Map<String, Release> reconcile(JsonNode renewal) {
        Map<String, Long> held = new HashMap<>();
        renewal.path("held").forEach(each -> held.put(each.path("name").asText(), each.path("token").asLong()));
        claims.forEach((name, claim) -> {
            long token = held.getOrDefault(name, 0L);
            if (claim.lock == null && token != 0) {
                claim.request.cancel(true); // The member at which it waits may have stalled.
            } else if (claim.lock != null && token != claim.lock.token()
                    && renewal.path("revision").asLong() >= claim.lock.token()) {
                claim.lock.markRevoked(name);
            }
        });
        Map<String, Release> strays = new HashMap<>();
        held.forEach((name, token) -> {
            // An abandoned request may have been executed, and a late response may report an earlier hold.
            Release pending = releases.getOrDefault(name, new Release(0, ""));
            if (!isSingleLock && !claims.containsKey(name) && token >= pending.token) {
                strays.put(name, token == pending.token ? pending : new Release(token, hasRuns ? NOT_STARTED : ""));
            }
        });
        releases.putAll(strays);
        return strays;
    }

    synchronized Claim claim(List<String> names) {
        Claim claim = new Claim();
        for (String name : names) {
            if (claims.containsKey(name)) {
                throw new GavelException("already-held", "session " + id + " already holds or is waiting for " + name);
            }
            if (releases.containsKey(name)) {
                claim.pendingReleases.put(releases.get(name).token, releases.get(name).result);
            }
        }
        names.forEach(name -> claims.put(name, claim));
        return claim;
    }

    synchronized void forget(List<String> names) {
        names.forEach(claims::remove);
    }

    /** Ends a hold, and returns whether the cluster still had it. */
    boolean releaseHold(List<String> names, long token, String result) {
        // Closing a session reports only whether it still held any lock, and records no result.
        if (isSingleLock && names.size() == 1 && result.isEmpty()) {
            return close();
        }
        CleanUp outcome = sendReleases(names, token, result);
        boolean wasGone = outcome == CleanUp.WAS_GONE; // A later round may see the effect of an earlier one.
        while (outcome == CleanUp.UNKNOWN && !result.isEmpty() && age() < ttl) {
            outcome = sendReleases(names, token, result);
        }
        boolean closes;
        synchronized (this) {
            forget(names);
            closes = isSingleLock || closesAfterHolders && !hasHolders();
        }
        if (isSingleLock && names.size() == 1 && outcome == CleanUp.DONE) {
            markClosed(); // The session has ended with its lock.
        } else if (closes) {
            close();
        }
        return !wasGone;
    }

    /** Releases locks whose names the caller has claimed. With the token 0, it also leaves the queue. */
    void release(List<String> names, long token, String result) {
        sendReleases(names, token, result);
    }

    private CleanUp sendReleases(List<String> names, long token, String result) {
        Release release = new Release(token, result);
        synchronized (this) {
            names.forEach(name -> releases.put(name, release));
        }
        CleanUp outcome = CleanUp.DONE;
        for (String name : names) {
            CleanUp last = sendRelease(name, release);
            outcome = outcome == CleanUp.DONE ? last : outcome;
            if (last == CleanUp.UNKNOWN) { // The next keep-alive finds the remaining locks.
                break;
            }
        }
        return outcome;
    }

    /** Includes the token, so that a delayed request cannot release the next hold. */
    private CleanUp sendRelease(String name, Release release) {
        CleanUp outcome = cleanUp(lockTarget(name, release.token) + release.result);
        synchronized (this) {
            if (outcome == CleanUp.DONE || outcome == CleanUp.WAS_GONE) {
                releases.remove(name, release);
            }
        }
        return outcome;
    }

    private boolean hasHolders() {
        return locks().stream().anyMatch(lock -> lock.holder != null);
    }

    /** The locks of threads must not pass on before those threads have stopped. */
    void closeAfterHolders() {
        synchronized (this) {
            if (hasHolders()) {
                closesAfterHolders = true;
                end("the session was closed", true);
                return;
            }
        }
        close();
    }

    /** Returns false if the session was already gone. */
    boolean close() {
        return markClosed() && cleanUp("/v1/sessions/" + id) != CleanUp.WAS_GONE;
    }

    private synchronized boolean markClosed() {
        if (isClosed) {
            return false;
        }
        isClosed = true;
        sendsKeepAlives = false;
        end("the session was closed", false);
        stopTickingIfDone();
        return true;
    }

    /** A lock that is still open in a closed session may have to end the process. */
    private void stopTickingIfDone() {
        if (isClosed && locks().stream().allMatch(Lock::isReleased)) {
            Ticker.remove(tick);
        }
    }

    private CleanUp cleanUp(String target) {
        Request request = new Request("DELETE", target).in(Request.Lane.CALL);
        long limit = cleanUpLimit();
        try {
            Threads.uninterrupted(() -> client.route.call(request, 3 * limit, limit));
            return CleanUp.DONE;
        } catch (GavelException e) {
            if (e.status() == 404 || e.status() == 409) { // A retry may see the effect of the first attempt.
                return request.timesSent == 1 ? CleanUp.WAS_GONE : CleanUp.DONE;
            }
            Threads.warn("DELETE " + target + " failed; a later keep-alive or session expiry will clean up: "
                    + e.getMessage());
            return e instanceof UnavailableException ? CleanUp.UNKNOWN : CleanUp.REFUSED;
        }
    }
}
