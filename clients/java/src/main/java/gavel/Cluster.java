package gavel;

import java.io.IOException;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What a client knows about the identity and the addresses of its cluster. */
final class Cluster {
    final Credentials credentials;
    /** A member has most recently served a request over this link. */
    volatile Link working;
    /** The highest Gavel-Revision received. A race may leave it lower, which is safe. */
    volatile long revision;

    private final List<Link> configured;
    private final boolean discovers;
    /** This is empty until a member has sent one. */
    private volatile String fingerprint;
    /** This identifies the advertised list. */
    private volatile String tag = "0";
    private volatile int size;
    /** The configured links, and then the advertised ones. */
    private volatile List<Link> links;
    private long failures;

    Cluster(List<Endpoint> endpoints, Credentials credentials, String fingerprint, boolean discovers) {
        Text.require(!credentials.hasToken() || endpoints.stream().allMatch(Endpoint::isPrivate),
                "an access token requires an https://, unix: or loopback endpoint");
        this.credentials = credentials;
        this.fingerprint = fingerprint;
        this.discovers = discovers;
        configured = endpoints.stream().map(each -> new Link(each, credentials.tls, false)).toList();
        links = configured;
        working = configured.get(0);
    }

    List<Link> links() {
        return links;
    }

    /** A member before 0.4.0 sends no fingerprint. */
    boolean hasFingerprint() {
        return !fingerprint.isEmpty();
    }

    boolean isSameAs(Cluster other) {
        return this == other || hasFingerprint() && fingerprint.equals(other.fingerprint);
    }

    /** Divides the patience so that each member gets one attempt. */
    long shareOf(long patience) {
        return patience / Math.max(size, configured.size());
    }

    /** Records the failure of a link, which may be null, and returns the one whose last failure is the oldest. */
    synchronized Link next(Link failed, boolean mayFallBack) {
        if (failed != null) {
            failed.failureNumber = ++failures;
        }
        return Collections.min(mayFallBack ? links : configured, Comparator.comparingLong(each -> each.failureNumber));
    }

    /** Sends a request over a link, and returns a response only if it is not from another cluster. */
    Response exchange(Link to, Request request, long limit) throws IOException {
        if (!to.isVerified) {
            verify(to, limit);
        }
        Map<String, String> envelope = new HashMap<>();
        if (!request.token.isEmpty()) {
            envelope.put("Authorization", "Bearer " + request.token);
        }
        if (hasFingerprint()) {
            envelope.put("If-Cluster", fingerprint);
        }
        if (discovers) {
            envelope.put("Known-Endpoints", tag);
        }
        Response got = to.send(request, envelope, limit);
        request.rejections += got.isRejection() ? 1 : 0;
        String theirs = got.header("Gavel-Cluster");
        if (!theirs.isEmpty() && (!theirs.equals(fingerprint) || !got.header("Gavel-Endpoints").isEmpty())) {
            learn(to, theirs, got.header("Gavel-Endpoints"));
        }
        if (got.revision() > revision) {
            revision = got.revision();
        }
        return got;
    }

    private void verify(Link link, long limit) throws ConnectException {
        try {
            Response got = link.exchange(new Request("GET", "/livez"), Map.of(), Math.min(limit, Poller.SILENCE));
            link.isVerified = got.header("Gavel-Cluster").equals(fingerprint);
        } catch (IOException e) {
            throw new ConnectException(e.getMessage());
        }
        if (!link.isVerified) {
            throw new ConnectException("it is no member of cluster " + fingerprint);
        }
    }

    private synchronized void learn(Link from, String theirs, String advertised) {
        if (!hasFingerprint()) {
            fingerprint = theirs;
        } else if (!fingerprint.equals(theirs)) {
            throw new UnavailableException("wrong-cluster", from.endpoint.text() + " belongs to cluster " + theirs
                    + ", but this client uses cluster " + fingerprint + "; check the endpoints, or restart the client "
                    + "if the cluster was bootstrapped again", UnavailableException.Rank.MISCONFIGURED);
        }
        if (!discovers || advertised.isEmpty()) {
            return;
        }
        List<String> words = List.of(advertised.split(" +"));
        List<Link> all = new ArrayList<>(configured);
        for (String text : words.subList(1, words.size())) {
            fallbackTo(text).filter(to -> find(to, all).isEmpty())
                    .ifPresent(to -> all.add(find(to, links).orElseGet(() -> new Link(to, credentials.tls, true))));
        }
        links = List.copyOf(all);
        size = words.size() - 1;
        tag = words.get(0);
    }

    /** Returns an advertised endpoint if it is as safe as the configured ones. */
    private Optional<Endpoint> fallbackTo(String text) {
        boolean needsTls = configured.stream().anyMatch(each -> each.endpoint.isTls());
        boolean hasLocal = configured.stream().anyMatch(each -> each.endpoint.isLocal());
        try {
            return Optional.of(Endpoint.parse(text, false)).filter(to -> !to.isUnix() && (to.isTls() || !needsTls)
                    && (hasLocal || !to.isLocal()) && (to.isPrivate() || !credentials.hasToken()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static Optional<Link> find(Endpoint endpoint, List<Link> among) {
        return among.stream().filter(each -> each.endpoint.isSameAs(endpoint)).findFirst();
    }
}
