package gavel;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;

/** Says what a job runs once for: a label, or each period. Each method returns a modified copy. */
public final class Once extends Options<Once> {
    private String label;
    private String every;
    private String offset;
    private int attempts = 1;

    private Once() {}

    /** Runs the job once for this label, which has 1 to 128 bytes. */
    public static Once label(String label) {
        return new Once().with(copy -> copy.label = requireNonNull(label));
    }

    /** Runs the job once in each period of whole seconds. The cluster's clock chooses the period. */
    public static Once every(Duration period) {
        return new Once().expectedEvery(period);
    }

    /** Says how often a job with a label is expected, so that the cluster can report it as overdue. */
    public Once expectedEvery(Duration period) {
        return with(copy -> copy.every = Clock.positive("period", period) + "ms");
    }

    /** Shifts the periods, which otherwise begin at multiples of their length since 1970 in UTC. */
    public Once offset(Duration offset) {
        return with(copy -> copy.offset = Clock.millis("offset", offset) + "ms");
    }

    /** Allows up to 16 runs for a label, while the earlier ones have failed or were interrupted. The default is 1. */
    public Once attempts(int attempts) {
        return with(copy -> copy.attempts = attempts);
    }

    /** Returns whether a grant with this label can be the response to this run's acquire. */
    boolean accepts(String granted) {
        return label == null ? !granted.isEmpty() : label.equals(granted);
    }

    void addTo(ObjectNode acquire) {
        Json.putIfSet(acquire, "once", label);
        Json.putIfSet(acquire, "every", every);
        Json.putIfSet(acquire, "offset", offset);
        acquire.put("attempts", attempts);
    }
}
