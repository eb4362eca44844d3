package gavel;

import java.util.SortedMap;

/**
 * The contents of a cache at one revision. Later changes do not affect it.
 *
 * @param revision the revision at which the prefix had these contents
 * @param entries the entries by their full keys, sorted and unmodifiable
 */
public record Snapshot(long revision, SortedMap<String, Entry> entries) {}
