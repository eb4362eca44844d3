package gavel;

import java.util.List;
import java.util.Optional;

/**
 * All changes of one revision, or a whole snapshot.
 *
 * @param reset present for a snapshot: discard all keys, and then apply the changes. It is {@code start},
 *     {@code compacted} or {@code other-cluster}.
 * @param revision the revision after the changes
 * @param changes the changes
 * @param position the point from which a later watch can resume
 */
public record Update(Optional<String> reset, long revision, List<Change> changes, Point position) {}
