package gavel;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** A lock, or several with one fencing token. It is held until any thread closes it, or until it is lost. */
public final class Lock implements AutoCloseable {
    /** How long work has to stop when its lock may already have another holder. */
    private static final long UNWIND_TIME = 500;
    private static final String SUCCEEDED = "&exit_code=0";
    private static final String FAILED = "&exit_code=1";

    final Lease lease;
    /** The thread that a loss interrupts, or null. */
    final Thread holder;
    volatile boolean isElection;
    private final List<String> names;
    private final Grant grant;
    private final OnLost onLost;
    private final long endsAt;
    private final CompletableFuture<LockLostException> lost = new CompletableFuture<>();

    // The lease's monitor guards these fields.
    private String why;
    private boolean isReleased;
    private boolean hasInterrupted;
    /** From this time, another client may hold the lock. */
    private long passedOnAt = Long.MAX_VALUE;

    Lock(Lease lease, List<String> names, Grant grant, LockOptions options, Thread holder) {
        this.lease = lease;
        this.names = names;
        this.grant = grant;
        this.holder = holder;
        onLost = Objects.requireNonNullElse(options.onLost, holder == null ? OnLost.CONTINUE : OnLost.EXIT);
        endsAt = lease.client.now() + options.holdAtMost;
    }

    /** Returns the fencing token. Pass it to the protected resource, which should check it. */
    public long token() {
        return grant.token();
    }

    /** Returns the names of the locks. */
    public List<String> names() {
        return names;
    }

    /** Returns the session that holds the lock. */
    public Session session() {
        return new Session(lease);
    }

    /** Returns the label of a run, or an empty text for another hold. */
    public String label() {
        return grant.label();
    }

    /** Returns the attempt of a run, from 1, or 0 for another hold. */
    public int attempt() {
        return grant.attempt();
    }

    /** Returns whether the lock is certainly still held. It sends no request, so it is cheap. */
    public boolean isHeld() {
        synchronized (lease) {
            checkExpiry();
            return why == null && !isReleased;
        }
    }

    /**
     * Verifies that the lock is certainly still held. It sends no request, so it is cheap.
     *
     * @throws LockLostException if it was lost or released
     */
    public void check() {
        if (!isHeld()) {
            throw loss();
        }
    }

    /** Works like {@link #check()}, but also verifies the fencing token with the cluster. */
    public void confirm() {
        for (String name : names) {
            check();
            try {
                lease.client.route.call(new Request("GET", lease.lockTarget(name, token())),
                        lease.timeUntilLost(), lease.attemptLimit());
            } catch (LockLostException e) {
                markRevoked(name);
            } catch (GavelException e) {
                check();
                throw e;
            }
        }
        check();
    }

    /** Returns a future that completes, on a thread of the library, when the lock is lost. A release is no loss. */
    public CompletableFuture<LockLostException> whenLost() {
        return lost.copy();
    }

    /**
     * Replaces the leader's value. The lock must come from {@code lead}.
     *
     * @throws LockLostException if the term has ended
     */
    public void proclaim(String value) {
        if (!isElection) {
            throw new IllegalStateException("proclaim requires a lock from lead");
        }
        Election.put(lease.client, names.get(0), Text.utf8(value),
                new WriteOptions().guard(this).contentType(Text.TYPE));
    }

    /**
     * Releases the lock, even if the thread is interrupted. If no member responds in time, the lock expires. If the
     * loss has interrupted the calling thread, its interrupt status is cleared. Further calls do nothing.
     *
     * @throws LockLostException if the lock had been lost
     */
    @Override
    public void close() {
        if (markReleased()) {
            finishClosing();
        }
    }

    /** Works like {@link #close()}, but does not wait. Cancelling the future does not stop the release. */
    public CompletableFuture<Void> closeAsync() {
        return markReleased() ? CompletableFuture.runAsync(this::finishClosing, Threads.POOL).copy()
                : CompletableFuture.completedFuture(null);
    }

    private void finishClosing() {
        sendRelease(grant.label().isEmpty() ? "" : FAILED); // A job that closes its own lock has not finished.
        if (isLost()) {
            throw loss();
        }
    }

    /** Runs the job of a run, and releases the lock with its result. */
    <E extends Exception> void run(Job<E> job) throws E {
        String result = Lease.NOT_STARTED;
        try {
            check();
            result = FAILED;
            job.run(this);
            result = SUCCEEDED;
        } catch (Exception e) {
            if ((e instanceof InterruptedException || e instanceof CancelledException) && isLost()) {
                throw (LockLostException) loss().initCause(e);
            }
            throw e;
        } finally {
            if (markReleased()) {
                sendRelease(result);
            }
        }
        if (isLost()) {
            throw loss();
        }
    }

    /** Releases a lock that the program has never received. */
    void release() {
        if (markReleased()) {
            sendRelease("");
        }
    }

    /** Ends the hold for the program, so that no loss interrupts it any more. Returns false if it had ended before. */
    private boolean markReleased() {
        boolean endsInterrupt;
        synchronized (lease) {
            if (isReleased) {
                return false;
            }
            checkExpiry();
            isReleased = true;
            endsInterrupt = hasInterrupted && holder == Thread.currentThread();
        }
        if (endsInterrupt) {
            Thread.interrupted();
            // One outage loses nested locks together, and the outer block must still be stopped.
            Obstacles.holdsOfThread().forEach(Lock::repeatInterrupt);
        }
        return true;
    }

    private void repeatInterrupt() {
        synchronized (lease) {
            if (hasInterrupted && !isReleased) {
                holder.interrupt();
            }
        }
    }

    /** The result is that of a run, as a query. A run whose lock was lost counts as interrupted. */
    private void sendRelease(String result) {
        if (!lease.releaseHold(names, token(), isLost() && !result.equals(Lease.NOT_STARTED) ? "" : result)) {
            synchronized (lease) {
                recordLoss("the lock was revoked");
            }
        }
    }

    boolean isReleased() {
        synchronized (lease) {
            return isReleased;
        }
    }

    private boolean isLost() {
        synchronized (lease) {
            return why != null;
        }
    }

    private LockLostException loss() {
        synchronized (lease) {
            return new LockLostException("lock-lost",
                    String.join(", ", names) + ": " + (why != null ? why : "the lock was released"), null);
        }
    }

    /** Marks the lock as lost, and as available to other clients. */
    void markRevoked(String name) {
        synchronized (lease) {
            lose(name + " was revoked", true);
        }
    }

    // The caller of the following methods must hold the lease's monitor.

    /** Ends the process before another client can get a lock that is lost but still in use. */
    void tick() {
        checkExpiry();
        if (why == null || isReleased || onLost != OnLost.EXIT) {
            return;
        }
        if (lease.age() >= lease.ttl) { // The process was suspended.
            lose(why, true);
        }
        boolean hasPassedOn = passedOnAt != Long.MAX_VALUE;
        if (hasPassedOn ? lease.client.now() - passedOnAt >= UNWIND_TIME : lease.isAboutToExpire()) {
            Exit.afterLoss(loss()); // The monitor stays held, so the holder cannot go on as if its work had finished.
        }
    }

    void lose(String why, boolean hasPassedOn) {
        if (hasPassedOn) {
            passedOnAt = Math.min(passedOnAt, lease.client.now());
        }
        if (!isReleased && recordLoss(why) && holder != null && onLost != OnLost.CONTINUE) {
            hasInterrupted = true;
            holder.interrupt();
        }
    }

    private boolean recordLoss(String why) {
        if (this.why != null) {
            return false;
        }
        this.why = why;
        lost.completeAsync(this::loss, Threads.POOL);
        return true;
    }

    private void checkExpiry() {
        if (isReleased) {
            return;
        }
        lease.checkExpiry();
        if (lease.client.now() >= endsAt) {
            lose("the lock was held for longer than holdAtMost", false);
            lease.stopKeepAlives(); // The session must expire even if the program hangs.
        }
    }
}
