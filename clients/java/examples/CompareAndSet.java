import gavel.ConflictException;
import gavel.Entry;
import gavel.Gavel;
import gavel.WriteOptions;
import java.util.Optional;

/** Increments a counter without a lock, and loses no concurrent increment. */
public class CompareAndSet {
    public static void main(String[] arguments) {
        System.out.println(increment(Gavel.create(), "counter"));
    }

    static long increment(Gavel gavel, String key) {
        while (true) {
            Optional<Entry> entry = gavel.get(key);
            long count = entry.map(found -> found.json(Long.class)).orElse(0L) + 1;
            try {
                // The revision 0 requires that the key is still missing.
                gavel.putJson(key, count, new WriteOptions().ifRevision(entry.map(Entry::revision).orElse(0L)));
                return count;
            } catch (ConflictException e) {
                continue; // Another client was first.
            }
        }
    }
}
