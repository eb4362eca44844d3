package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds who keeps an acquire from its locks, in particular the caller itself. */
final class Obstacles {
    /** The locks that a thread has acquired for itself. Any thread may have released them since. */
    private static final ThreadLocal<List<Lock>> HOLDS = ThreadLocal.withInitial(ArrayList::new);
    private static final long LOOK_UP_TIME = 500;

    private final Client client;
    private final List<String> names;
    /** The caller already holds this lock, so the acquire must not wait. It is null otherwise. */
    private String nested;

    Obstacles(Client client, List<String> names, boolean isForThread) {
        this.client = client;
        this.names = names;
        if (isForThread) {
            for (Lock held : holdsOfThread()) {
                if (held.lease.client.cluster.isSameAs(client.cluster)) {
                    nested = names.stream().filter(held.names()::contains).findFirst().orElse(nested);
                }
            }
        }
    }

    static List<Lock> holdsOfThread() {
        HOLDS.get().removeIf(Lock::isReleased);
        return HOLDS.get();
    }

    void recordHold(Lock lock) {
        if (lock.holder != null) {
            HOLDS.get().add(lock);
        }
    }

    boolean mayDeadlock() {
        return nested != null || !client.enclosingSessions.isEmpty();
    }

    void rejectNested() {
        if (nested != null) {
            throw new GavelException("deadlock",
                    nested + " is already held by this thread, and locks are not reentrant");
        }
    }

    /** Fails if a wait after this lock-held could never end. */
    void rejectDeadlock(GavelException refusal) {
        rejectNested();
        for (String name : client.enclosingSessions.isEmpty() ? List.<String>of() : names) {
            // The refusal describes only one of the locks.
            for (JsonNode holder : names.size() == 1 ? refusal.problem().path("holders") : holdersOf(name)) {
                if (client.enclosingSessions.contains(holder.path("session").asText())) {
                    throw new GavelException("deadlock",
                            name + " is held by the gavel lock that runs this process, and locks are not reentrant");
                }
            }
        }
    }

    /** Names the holders of the first lock that is held now, or else those of the lock-held error. */
    String describe(GavelException refusal) {
        String refused = refusal.problem().path("lock").asText(names.get(0));
        long end = Clock.awake() + LOOK_UP_TIME;
        for (String name : Stream.concat(Stream.of(refused), names.stream()).distinct().toList()) {
            JsonNode holders = Clock.awake() < end ? holdersOf(name) : MissingNode.getInstance();
            if (!holders.isEmpty()) {
                return describe(name, holders);
            }
        }
        JsonNode holders = refusal.problem().path("holders");
        return holders.isEmpty() ? refusal.getMessage() : describe(refused, holders);
    }

    private static String describe(String name, JsonNode holders) {
        return name + " is held by " + Json.list(holders, LockInfo.Contender::of).stream().limit(3)
                .map(each -> each.session() + " (" + each.sessionName() + ")").collect(Collectors.joining(", "));
    }

    /** Returns nothing if the caller may not read the lock, or no member responds at once. */
    private JsonNode holdersOf(String name) {
        try {
            return client.route.call(new Request("GET", "/v1/locks/" + Text.quote(name)), LOOK_UP_TIME,
                    LOOK_UP_TIME / 2)
                    .json().path("holders");
        } catch (GavelException e) {
            return MissingNode.getInstance();
        }
    }
}
