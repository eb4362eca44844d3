package gavel;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** An election is a lock, and an ephemeral key of the same name with the leader's value. */
final class Election {
    private Election() {}

    static Lock lead(Client client, String name, String value, LockOptions options, Thread holder) {
        Text.require(options.session == null && !options.isShared && options.limit == null,
                "an election cannot use a shared lock or an existing session");
        requireNonNull(value);
        Lock lock = new Acquisition(client, List.of(name), options, null, holder).acquire();
        lock.isElection = true;
        try {
            lock.proclaim(value);
            lock.check();
            return lock;
        } catch (RuntimeException e) {
            lock.close(); // It reports a loss in place of the interruption that the loss has caused.
            throw e;
        }
    }

    /** A leader's guarded put to the key of its election must keep that key ephemeral. */
    static boolean isOwnKey(String key, WriteOptions options) {
        return options.session == null && options.guard != null && options.guard.isElection
                && options.guard.names().get(0).equals(key);
    }

    /** The guard keeps a former leader from replacing its successor's key. */
    static long put(Client client, String key, byte[] value, WriteOptions options) {
        options.guard.check();
        WriteOptions ephemeral = options.session(options.guard.session());
        return options.ifRevision != null ? client.keys.put(key, value, ephemeral)
                : client.keys.putEphemeral(key, value, ephemeral, found -> true);
    }

    /** Reports the poller's key, and then each change of it. It ends only with an exception. */
    static void observe(Poller poller, Consumer<Optional<Entry>> listener) {
        AtomicLong last = new AtomicLong(-1); // This keeps a reload from repeating the last leader.
        Watch.follow(poller, null, update -> {
            Optional<Entry> entry = update.changes().stream().reduce((first, second) -> second).flatMap(Change::entry);
            long revision = entry.map(Entry::revision).orElse(0L);
            if (last.getAndSet(revision) != revision) {
                listener.accept(entry);
            }
        });
    }
}
