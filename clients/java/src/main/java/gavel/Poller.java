package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Reads the snapshots and changes for one watch, observer or cache, and retries through outages. Its own requests
 * report its own errors. While they find none, it gets its changes from the client's feed. It is used by one thread.
 */
final class Poller implements AutoCloseable {
    static final long WAIT = 1500;
    /** A member that sends nothing for this long, beyond the wait of a poll, is left for the next one. */
    static final long SILENCE = 2000;
    private static final long LONGEST_SILENCE = 16_000;

    interface Observer {
        /** Gets null after a success. After a transient failure, it gets the best error so far. */
        void onAttempt(GavelException failure, long retriedFor);
    }

    private final Client client;
    private final Filter filter;
    private final Observer observer;
    /** A cache treats a partial response as an error, and reports rejected credentials at once. */
    private final boolean isForCache;
    private long silence = SILENCE;
    /** This is set once a poll has not led to the feed. Until then, a wait would only delay the subscription. */
    private boolean mayWait;
    private boolean isPartial;
    private Feed.Subscription subscription;

    Poller(Client client, Filter filter, Observer observer, boolean isForCache) {
        filter.query(); // An invalid name must fail on the caller's thread.
        this.client = client;
        this.filter = filter;
        this.observer = observer;
        this.isForCache = isForCache;
    }

    /** Throws the failure unless a new snapshot overcomes it. */
    static void requireHistoryGone(GavelException failure) {
        if (failure.status() != 410) {
            throw failure;
        }
    }

    /** Has a time limit, so that a wrong address does not look like an idle watch. It needs no quorum. */
    void reach() {
        retry(Route.PATIENCE, () -> attempt("/v1/watch?" + filter.query() + "&wait=0ms", 0));
    }

    /** Returns the changes after the position of the previous delivery. There may be none. */
    Delivery next(String position, long wait) {
        if (subscription != null) {
            Delivery fed = subscription.take();
            if (fed != null) {
                return fed;
            }
            if (subscription.outage != null) {
                observer.onAttempt(subscription.outage, Contact.OUTAGE_TIME);
            }
            subscription = null;
            mayWait = false;
        }
        Delivery polled = poll("&since=" + Text.quote(position), mayWait ? wait : 0);
        mayWait = true;
        if (polled.confirmedAt() != Delivery.UNCONFIRMED && !isPartial) {
            subscription = client.feed.subscribe(filter, polled.position().text());
        }
        return polled;
    }

    /** Returns the current keys as one update. They are read after a poll, so they are at least as current. */
    Delivery snapshot(String reason) {
        for (long pause = Route.FIRST_PAUSE; ; pause = Route.longer(pause)) {
            Delivery now = poll("", 0);
            try {
                Listing listed = filter.isKey() ? readKey()
                        : Listing.read(target -> get(target).json(), filter.name(), "");
                Point position = new Point(listed.revision() + "." + Delivery.historyOf(now.position().text()));
                List<Change> changes = listed.entries().stream().map(Change::put).toList();
                return new Delivery(List.of(new Update(Optional.of(reason), listed.revision(), changes, position)),
                        position, now.confirmedAt());
            } catch (GavelException e) {
                requireHistoryGone(e);
                Threads.sleep(pause);
            }
        }
    }

    @Override
    public void close() {
        if (subscription != null) {
            client.feed.remove(subscription);
        }
    }

    private Listing readKey() {
        try {
            Response got = get(Keys.entryTarget(filter.name()));
            return new Listing(got.revision(), List.of(Entry.of(got.json())));
        } catch (GavelException e) {
            if (!e.is("key-not-found")) {
                throw e;
            }
            return new Listing(e.response.revision(), List.of());
        }
    }

    private Delivery poll(String since, long firstWait) {
        AtomicLong nextWait = new AtomicLong(firstWait);
        return retry(Clock.FOREVER, () -> {
            long wait = nextWait.getAndSet(0); // After a failure, an immediate response shows that contact is back.
            long sent = client.now();
            JsonNode polled = attempt("/v1/watch?" + filter.query() + "&values=base64&consistency=linearizable&wait="
                    + wait + "ms" + since, wait).json();
            Map<Long, List<Change>> revisions = new LinkedHashMap<>();
            for (JsonNode event : polled.path("events")) {
                revisions.computeIfAbsent(event.path("revision").asLong(), revision -> new ArrayList<>())
                        .add(Delivery.changeOf(event.path("event").asText(), event));
            }
            Point position = new Point(polled.path("position").asText());
            List<Update> updates = revisions.entrySet().stream()
                    .map(each -> Delivery.updateOf(each.getKey(), each.getValue(), Delivery.historyOf(position.text())))
                    .toList();
            return new Delivery(updates, position, polled.path("more").asBoolean() ? Delivery.UNCONFIRMED : sent);
        });
    }

    private Response get(String target) {
        return retry(Clock.FOREVER, () -> attempt(target, 0));
    }

    private Response attempt(String target, long wait) {
        Request request = new Request("GET", target);
        request.headers.put("Prefer", "return=minimal");
        request.silence = silence;
        request.failsFast = isForCache;
        Response got = client.watchRoute.attempt(request, wait + silence);
        if (request.took >= wait) { // A limit that was raised for a slow link shrinks again.
            silence = Math.max(SILENCE, Math.min(silence, 2 * (request.took - wait)));
        }
        isPartial = got.isPartial();
        if (isPartial && isForCache) {
            throw new GavelException("partial-rights", "the caller may read only a part of the cached prefix");
        }
        return got;
    }

    private <T> T retry(long patience, Supplier<T> attempt) {
        long began = Clock.awake();
        UnavailableException best = null;
        for (long pause = Route.FIRST_PAUSE; ; pause = Route.longer(pause)) {
            boolean wereAllSilent = true;
            for (int left = client.cluster.links().size(); left > 0; left--) {
                try {
                    T result = attempt.get();
                    observer.onAttempt(null, 0);
                    return result;
                } catch (UnavailableException e) {
                    best = e.orEarlier(best);
                    wereAllSilent &= e.isSilence();
                }
                observer.onAttempt(best, Clock.awake() - began);
                if (Clock.awake() - began >= patience) {
                    throw best;
                }
            }
            silence = wereAllSilent ? Math.min(2 * silence, LONGEST_SILENCE) : silence;
            Threads.sleep(pause);
        }
    }
}
