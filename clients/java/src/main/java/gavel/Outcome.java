package gavel;

import java.util.Map;

/**
 * The result of a transaction.
 *
 * @param succeeded whether all conditions held
 * @param revision the revision afterwards
 * @param got the results of the gets, without the keys that do not exist
 */
public record Outcome(boolean succeeded, long revision, Map<String, Entry> got) {}
