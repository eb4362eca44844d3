package gavel;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Serves all caches, watches, observers and registrations of a client with one stream at a time. It reports no errors:
 * when a stream fails, it ends all subscriptions, and their own polls find the cause.
 */
final class Feed {
    /** Lets many subscribers that join together cause few streams. */
    private static final long STREAM_INTERVAL = 50;
    /** A member confirms a stream every 1.5 s. */
    private static final long SILENCE = 3500;
    /** An older confirmation is due to a delay, a suspend or the drift of a clock, which a new stream corrects. */
    private static final long OLDEST_CONFIRMATION = 2500;
    private static final long LONGEST_PAUSE = 60_000;
    /** A subscriber that is this many characters behind polls instead. */
    private static final long LONGEST_QUEUE = 4 << 20;

    private final Client client;
    private final Set<Subscription> subscriptions = new HashSet<>();
    /** All subscribers are in this history of the cluster. */
    private String history;
    private boolean isRunning;
    /** The subscribers have changed since the stream was opened. */
    private boolean isOutdated;
    /** A stream is replaced only after a confirmation, so that new subscribers cannot starve the old ones. */
    private InputStream confirmedStream;
    /** While streams fail, subscribers poll for this long. */
    private long pause;
    private long failedAt;
    /** When a stream last had a message, or the feed began. */
    private volatile long heardAt;

    Feed(Client client) {
        this.client = client;
    }

    /** Continues after a poll that was current. It returns null if the subscriber must go on polling. */
    synchronized Subscription subscribe(Filter filter, String position) {
        if (pause > 0 && Clock.awake() - failedAt < pause
                || isRunning && !history.equals(Delivery.historyOf(position))) {
            return null;
        }
        if (!isRunning) {
            Threads.POOL.execute(this::run);
            isRunning = true;
            history = Delivery.historyOf(position);
        }
        Subscription subscription = new Subscription(filter, Delivery.revisionOf(position));
        subscriptions.add(subscription);
        replaceStream();
        return subscription;
    }

    synchronized void remove(Subscription subscription) {
        if (subscriptions.remove(subscription)) {
            subscription.end(null);
            replaceStream();
        }
    }

    private void replaceStream() {
        isOutdated = true;
        try {
            if (confirmedStream != null) {
                confirmedStream.close();
            }
        } catch (IOException e) {
            Threads.warn("a stream could not be closed: " + e);
        }
    }

    private void run() {
        heardAt = Clock.awake();
        for (List<Subscription> served = nextServed(); !served.isEmpty(); served = nextServed()) {
            Route.Visit at = client.watchRoute.visit();
            try {
                follow(served);
            } catch (SocketTimeoutException e) {
                client.watchRoute.leave(at);
                finish(UnavailableException.unreachable(at.link().endpoint, e));
            } catch (IOException | RuntimeException e) {
                // The stream, or a poll that was quicker, has left a member that is silent.
                boolean isOutage = client.watchRoute.visit() != at && Clock.awake() - heardAt >= Contact.OUTAGE_TIME;
                finish(isOutage ? UnavailableException.unreachable(at.link().endpoint, new SocketTimeoutException())
                        : null);
            }
            LockSupport.parkNanos(STREAM_INTERVAL * 1_000_000);
        }
    }

    private synchronized List<Subscription> nextServed() {
        isRunning = !subscriptions.isEmpty();
        isOutdated = false;
        confirmedStream = null;
        return List.copyOf(subscriptions);
    }

    private synchronized void finish(UnavailableException outage) {
        if (confirmedStream == null) {
            failedAt = Clock.awake();
            pause = Math.min(Math.max(2 * pause, 1000), LONGEST_PAUSE);
        } else if (isOutdated && outage == null) {
            return;
        }
        subscriptions.forEach(each -> each.end(outage));
        subscriptions.clear();
    }

    /** Returns when the stream must be opened again. */
    private void follow(List<Subscription> served) throws IOException {
        ObjectNode body = Json.object();
        served.stream().map(each -> each.filter).distinct()
                .forEach(filter -> body.withArray(filter.isKey() ? "keys" : "prefixes").add(filter.name()));
        long since = served.stream().mapToLong(each -> each.revision).min().orElseThrow();
        Request request = new Request("POST", "/v1/watch?values=base64&consistency=linearizable&since=" + since + "."
                + Text.quote(history)).json(body);
        request.isStream = true;
        request.failsFast = true;
        request.silence = SILENCE;
        long confirmedAt = client.now();
        Response got = client.watchRoute.attempt(request, Poller.SILENCE);
        try (InputStream stream = got.stream()) {
            if (got.isPartial()) {
                throw new ProtocolException("the stream is partial");
            }
            EventReader reader = new EventReader(stream);
            SignIn signIn = client.cluster.credentials.signIn;
            for (long previous = -1; ; ) {
                EventReader.Message message = reader.next();
                heardAt = Clock.awake();
                boolean isConfirmed = message.confirmedAfter() >= 0;
                if (isConfirmed) {
                    confirmedAt =
                            Math.min(confirmedAt + message.confirmedAfter() - Math.max(previous, 0), client.now());
                }
                for (Subscription each : served) {
                    if (!each.offer(message, history, isConfirmed ? confirmedAt : Delivery.UNCONFIRMED)) {
                        remove(each);
                    }
                }
                // Only a request renews a token, so the stream is opened again before its token expires.
                if (isConfirmed && (!recordConfirmation(stream) || client.now() - confirmedAt > OLDEST_CONFIRMATION
                        || previous >= 0 && signIn != null && signIn.isOutdated(request))) {
                    return;
                }
                previous = Math.max(previous, message.confirmedAfter());
            }
        }
    }

    /** Returns whether the stream still suits the subscribers. */
    private synchronized boolean recordConfirmation(InputStream stream) {
        confirmedStream = stream;
        pause = 0;
        return !isOutdated;
    }

    /** One subscriber's place in the feed. */
    static final class Subscription {
        private record Queued(Delivery delivery, long size) {}

        /** If a member's silence has ended the subscription, this says so. */
        volatile UnavailableException outage;
        private final Filter filter;
        private final Queue<Queued> queue = new ArrayDeque<>();
        /** All matching changes up to this revision have been queued. Only the feed's thread changes it. */
        private long revision;
        private long queuedSize;
        private boolean hasEnded;

        private Subscription(Filter filter, long revision) {
            this.filter = filter;
            this.revision = revision;
        }

        /** Returns null after the last delivery. */
        synchronized Delivery take() {
            while (queue.isEmpty() && !hasEnded) {
                Threads.await(this, Clock.FOREVER);
            }
            Threads.checkInterrupt();
            queuedSize -= queue.isEmpty() ? 0 : queue.peek().size;
            return queue.isEmpty() ? null : queue.remove().delivery;
        }

        /** Returns false if the subscriber is too far behind. */
        private synchronized boolean offer(EventReader.Message message, String history, long confirmedAt) {
            if (hasEnded || queuedSize > LONGEST_QUEUE) {
                return hasEnded;
            }
            List<Change> changes = message.revision() <= revision ? List.of()
                    : message.changes().stream().filter(change -> filter.matches(change.key())).toList();
            revision = Math.max(revision, message.revision());
            if (!changes.isEmpty() || message.changes().isEmpty()) {
                Update update = Delivery.updateOf(revision, changes, history);
                queue.add(new Queued(new Delivery(changes.isEmpty() ? List.of() : List.of(update), update.position(),
                        confirmedAt), message.size()));
                queuedSize += message.size();
                notifyAll();
            }
            return true;
        }

        private synchronized void end(UnavailableException cause) {
            outage = cause;
            hasEnded = true;
            notifyAll();
        }
    }
}
