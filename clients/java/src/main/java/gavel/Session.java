package gavel;

import java.util.concurrent.CompletableFuture;

/** Owns ephemeral keys and locks. The client sends keep-alives for it until it is closed. */
public final class Session implements AutoCloseable {
    final Lease lease;

    Session(Lease lease) {
        this.lease = lease;
    }

    /** Returns the session's ID. */
    public String id() {
        return lease.id;
    }

    /**
     * Verifies that the session is alive, without a request.
     *
     * @throws LockLostException if it was lost or closed
     */
    public void check() {
        lease.check();
    }

    /**
     * Returns a future that completes when the session is lost: the cluster reports that it is gone, or no keep-alive
     * was confirmed for three quarters of the TTL. Closing does not complete it. A lost session must still be closed.
     */
    public CompletableFuture<LockLostException> whenLost() {
        return lease.lost.copy();
    }

    /**
     * Releases the session's locks and deletes its ephemeral keys. If no member responds in time, the session expires.
     * If threads still hold locks in it, those are lost, and the session is closed when the last one is closed.
     */
    @Override
    public void close() {
        lease.closeAfterHolders();
    }
}
