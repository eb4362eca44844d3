package gavel;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.stream.Stream;

/**
 * Conditions, and the operations that run if all of them hold or otherwise. Each method returns a modified copy.
 *
 * <pre>{@code
 * Transaction.when(Condition.revisionIs("a", 7)).then(Operation.put("a", "1")).otherwise(Operation.get("a"))
 * }</pre>
 */
public final class Transaction extends Options<Transaction> {
    private List<Condition> conditions;
    private List<Operation> then = List.of();
    private List<Operation> otherwise = List.of();

    private Transaction(List<Condition> conditions) {
        this.conditions = conditions;
    }

    /** Returns a transaction with these conditions. Without any, it always succeeds. */
    public static Transaction when(Condition... conditions) {
        return new Transaction(List.of(conditions));
    }

    /** Adds operations that run, in order, if all conditions hold. */
    public Transaction then(Operation... operations) {
        return with(copy -> copy.then = Stream.concat(then.stream(), Stream.of(operations)).toList());
    }

    /** Adds operations that run, in order, if a condition fails. */
    public Transaction otherwise(Operation... operations) {
        return with(copy -> copy.otherwise = Stream.concat(otherwise.stream(), Stream.of(operations)).toList());
    }

    ObjectNode body() {
        ObjectNode body = Json.object();
        body.putArray("if").addAll(conditions.stream().map(each -> each.node).toList());
        body.putArray("then").addAll(then.stream().map(each -> each.node).toList());
        body.putArray("else").addAll(otherwise.stream().map(each -> each.node).toList());
        return body;
    }
}
