package gavel;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * Keeps an ephemeral key until it is closed. It puts the key again after the key is deleted or its session is lost. If
 * another client has replaced the key, it waits until that key is gone. Noticing that requires the right to read it.
 */
public final class Registration implements AutoCloseable {
    private final Client client;
    private final String key;
    private final WriteOptions writeOptions;
    private final SessionOptions sessionOptions;
    private final Consumer<Boolean> listener;
    /** A permit means that the key may differ from the wanted value. */
    private final Semaphore wake = new Semaphore(0);
    private final CompletableFuture<Object> following;
    private final CompletableFuture<Object> maintaining;
    private volatile Lease lease;
    private volatile boolean isClosed;
    private boolean isPresent;

    /** This guards the next two fields, and is held during each put. */
    private final ReentrantLock writing = new ReentrantLock();
    private byte[] wanted;
    /** The revision at which the wanted value was put, or 0. */
    private long confirmed;

    Registration(Client client, String key, byte[] value, WriteOptions writeOptions, SessionOptions sessionOptions,
            Consumer<Boolean> listener) {
        this.client = client;
        this.key = key;
        this.writeOptions = writeOptions;
        this.sessionOptions = sessionOptions;
        this.listener = Threads.queued(listener);
        wanted = value.clone();
        moveToNewSession();
        following = Threads.future(Executors.callable(this::follow), nothing -> {});
        maintaining = Threads.future(Executors.callable(this::maintain), nothing -> {});
    }

    /** Returns whether the key exists and belongs to this registration. It sends no request. */
    public synchronized boolean isRegistered() {
        return isPresent && lease.isAlive();
    }

    /** Replaces the value with a text. See {@link #update(byte[])}. */
    public void update(String value) {
        update(Text.utf8(value));
    }

    /**
     * Replaces the value. While the key is not registered, the value is kept for the next registration. After an
     * {@link UnavailableException} or an interruption, it is put in the background. A rejected value is dropped.
     */
    public void update(byte[] value) {
        whileWriting(() -> {
            if (isClosed) {
                throw new GavelException("closed", "the registration of " + key + " is closed");
            }
            byte[] earlier = wanted;
            wanted = value.clone();
            confirmed = 0;
            try {
                if (lease.isAlive()) {
                    reconcile(lease);
                }
            } catch (GavelException e) {
                wake.release();
                if (!e.is("session-not-found")) {
                    wanted = e instanceof UnavailableException || e instanceof CancelledException ? wanted : earlier;
                    throw e;
                }
            }
        });
    }

    /** Deletes the key by closing its session. If no member responds in time, the key expires with the session. */
    @Override
    public void close() {
        isClosed = true;
        following.complete(null);
        maintaining.complete(null);
        writing.lock(); // A session that is being opened is either closed by its opener, or becomes the lease.
        writing.unlock();
        lease.close();
    }

    private void follow() {
        while (true) {
            try {
                Election.observe(new Poller(client, new Filter(key, true), (failure, retriedFor) -> {}, false),
                        entry -> wake.release());
            } catch (GavelException e) {
                if (e.status() == 403) {
                    return;
                }
                Threads.sleep(Route.LONGEST_PAUSE);
            }
        }
    }

    private void maintain() {
        for (long pause = Route.FIRST_PAUSE; ; ) {
            Threads.interruptibly(() -> wake.tryAcquire(Clock.FOREVER, TimeUnit.MILLISECONDS));
            wake.drainPermits();
            try {
                if (lease.isAlive()) {
                    whileWriting(() -> reconcile(lease));
                } else {
                    setPresent(false);
                    moveToNewSession();
                }
                pause = Route.FIRST_PAUSE;
            } catch (GavelException e) {
                Threads.sleep(pause);
                if (pause == Route.FIRST_PAUSE) {
                    Threads.warn(key + " could not be registered again, and the client keeps trying: "
                            + e.getMessage());
                }
                pause = Route.longer(pause);
                wake.release();
            }
        }
    }

    private void moveToNewSession() {
        Lease earlier = lease;
        Lease next = Lease.open(client, sessionOptions, false, Route.PATIENCE);
        next.lost.thenRun(() -> {
            setPresent(isRegistered());
            wake.release();
        });
        try {
            whileWriting(() -> {
                confirmed = 0;
                reconcile(next);
            });
        } finally {
            // The cluster may still have the lost session. Closing it last leaves no gap in which the key is missing.
            Optional.ofNullable(lease == next ? earlier : next).ifPresent(Lease::close);
        }
    }

    /** Puts the wanted value in the session, unless it is there or the key is another client's. */
    private void reconcile(Lease in) {
        Lease earlier = lease;
        AtomicBoolean isOwn = new AtomicBoolean();
        try {
            long revision = client.keys.putEphemeral(key, wanted, writeOptions.session(new Session(in)), found -> {
                isOwn.set(found.isHidden() || found.session().equals(in.id));
                if (isOwn.get()) {
                    return confirmed == 0 || !found.isHidden() && found.revision() != confirmed;
                }
                setPresent(false);
                return earlier == null || found.revision() == 0 || found.session().equals(earlier.id);
            });
            confirmed = revision != 0 ? revision : confirmed;
            lease = in;
            setPresent(in.isAlive() && (isOwn.get() || revision != 0));
        } catch (GavelException e) {
            if (e.is("session-not-found")) {
                in.expire(e);
            }
            throw e;
        }
    }

    private void whileWriting(Runnable work) {
        Threads.interruptibly(() -> writing.tryLock(Clock.FOREVER, TimeUnit.MILLISECONDS));
        try {
            work.run();
        } finally {
            writing.unlock();
        }
    }

    private synchronized void setPresent(boolean present) {
        if (present != isPresent && !isClosed) {
            isPresent = present;
            listener.accept(present);
        }
    }
}
