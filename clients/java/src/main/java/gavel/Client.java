package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/** The parts that all calls of one {@link Gavel} share. */
final class Client {
    final Cluster cluster;
    /** Calls, keep-alives and watches each choose their own member, so that none moves another back to a bad one. */
    final Route route;
    final Route keepAliveRoute;
    final Route watchRoute;
    final String author;
    final String sessionName;
    /** The sessions of the `gavel lock` commands that run this process. */
    final List<String> enclosingSessions;
    /** The sessions that await the response to a keep-alive. */
    final Set<Lease> renewing = ConcurrentHashMap.newKeySet();
    final AtomicBoolean hasWarnedOfTtl = new AtomicBoolean();
    final Sequencer sequencer = new Sequencer(this);
    final Keys keys = new Keys(this);
    final Trees trees = new Trees(this);
    final Feed feed = new Feed(this);
    private final LongSupplier clock;

    Client(Cluster cluster, LongSupplier clock, String author, String sessionName, List<String> enclosingSessions) {
        this.cluster = cluster;
        this.clock = clock;
        this.author = author;
        this.sessionName = sessionName;
        this.enclosingSessions = enclosingSessions;
        route = new Route(cluster);
        keepAliveRoute = new Route(cluster);
        watchRoute = new Route(cluster);
    }

    /** Returns the time of leases and confirmations in milliseconds. It advances while the machine is suspended. */
    long now() {
        return clock.getAsLong();
    }

    JsonNode read(String target) {
        return route.call(new Request("GET", target)).json();
    }
}
