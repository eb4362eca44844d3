package gavel;

import java.util.Optional;

/**
 * The change of one key.
 *
 * @param key the full key
 * @param entry the new entry, or empty if the key was deleted
 * @param expired whether the key was deleted because its TTL ended
 */
public record Change(String key, Optional<Entry> entry, boolean expired) {
    static Change put(Entry entry) {
        return new Change(entry.key(), Optional.of(entry), false);
    }
}
