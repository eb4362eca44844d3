package gavel;

import static java.util.Objects.requireNonNull;

import java.time.Duration;

/** The options of a write. Each method returns a modified copy. An option that a call does not accept is an error. */
public final class WriteOptions extends Options<WriteOptions> {
    Long ifRevision;
    Lock guard;
    Session session;
    String ttl;
    String contentType;
    String detectedType;
    boolean isRecursive;
    String author;
    String reason = "";

    /** Creates the default options. */
    public WriteOptions() {}

    /** Writes only if the key was last written at this revision. 0 means that the key must not exist. */
    public WriteOptions ifRevision(long revision) {
        return with(copy -> copy.ifRevision = revision);
    }

    /** Writes only if all locks of this hold are still held when the cluster applies the write. */
    public WriteOptions guard(Lock lock) {
        return with(copy -> copy.guard = requireNonNull(lock));
    }

    /** Makes the key ephemeral: it is deleted when the session expires or is closed. */
    public WriteOptions session(Session session) {
        return with(copy -> copy.session = requireNonNull(session));
    }

    /** Deletes the key after this time, of 1 s to 366 days, unless it is put again. */
    public WriteOptions ttl(Duration ttl) {
        return with(copy -> copy.ttl = Clock.positive("ttl", ttl) + "ms");
    }

    /** Sets the content type. By default, an existing key keeps its type. */
    public WriteOptions contentType(String type) {
        return with(copy -> copy.contentType = Text.note("content type", type));
    }

    /** Makes a delete also remove all keys below the key. More than 10,000 keys take several revisions. */
    public WriteOptions recursive() {
        return with(copy -> copy.isRecursive = true);
    }

    /** Records who made the write in the key's history. The cluster does not verify it. */
    public WriteOptions author(String author) {
        return with(copy -> copy.author = Text.note("author", author));
    }

    /** Records why the write was made in the key's history. */
    public WriteOptions reason(String reason) {
        return with(copy -> copy.reason = Text.note("reason", reason));
    }

    WriteOptions detected(String type) {
        return with(copy -> copy.detectedType = type);
    }

    boolean describesValue() {
        return session != null || ttl != null || contentType != null;
    }

    /** Returns whether there is an option that applies to a whole request. */
    boolean describesRequest() {
        return guard != null || author != null || !reason.isEmpty();
    }

    void requireOnlyGuardAndNotes(String call) {
        Text.require(!describesValue() && ifRevision == null && !isRecursive,
                call + " accepts only the options guard, author and reason");
    }
}
