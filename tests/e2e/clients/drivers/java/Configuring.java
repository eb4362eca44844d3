import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import gavel.Applied;
import gavel.Condition;
import gavel.Deployment;
import gavel.Gavel;
import gavel.Lock;
import gavel.Operation;
import gavel.Outcome;
import gavel.PastChange;
import gavel.Session;
import gavel.Tag;
import gavel.TagOptions;
import gavel.Transaction;
import gavel.WriteOptions;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The orders for keys, transactions, deployments and tags. */
final class Configuring {
    private Configuring() {}

    static void obey(Order order, ObjectNode result) {
        Gavel gavel = Driver.gavel;
        String key = order.text("key");
        String name = order.text("name");
        String prefix = order.text("prefix");
        switch (order.text("do")) {
            case "get" -> Order.withEntry(result, order.has("at") ? gavel.get(key, order.point("at")) : gavel.get(key));
            case "leader" -> Order.withEntry(result, gavel.leader(name));
            case "put" -> result.put("revision", gavel.put(key, order.bytes("value"), withTtl(order, options(order))));
            case "delete" -> result.put("existed", gavel.delete(key, options(order)));
            case "entries" -> result.putArray("entries").addAll(
                    (order.has("at") ? gavel.entries(prefix, order.point("at")) : gavel.entries(prefix)).stream()
                            .map(Order::shown).toList());
            case "swap" -> swap(order, key, result);
            case "history" -> history(order, key, result.putArray("changes"));
            case "apply" -> apply(order, result);
            case "rollback" -> result.put("revision", gavel.rollback(name, order.point("to")));
            case "set_tag" -> show(List.of(gavel.setTag(name, prefix, tagOptions(order))), result);
            case "tags" -> show(gavel.tags(prefix), result);
            case "delete_tag" -> result.put("existed", gavel.deleteTag(name, prefix));
            default -> throw new IllegalStateException("there is no order " + order.text("do"));
        }
    }

    private static WriteOptions options(Order order) {
        WriteOptions options = new WriteOptions().reason(order.text("reason"));
        options = order.has("author") ? options.author(order.text("author")) : options;
        options = order.has("content_type") ? options.contentType(order.text("content_type")) : options;
        options = order.has("if_revision") ? options.ifRevision(order.number("if_revision")) : options;
        options = order.has("session") ? options.session(order.find("session", Session.class)) : options;
        options = order.has("hold") ? options.guard(order.find("hold", Lock.class)) : options;
        return order.flag("recursive") ? options.recursive() : options;
    }

    private static WriteOptions withTtl(Order order, WriteOptions options) {
        return order.has("ttl") ? options.ttl(order.duration("ttl")) : options;
    }

    private static TagOptions tagOptions(Order order) {
        TagOptions options = new TagOptions().author(order.text("author")).reason(order.text("reason"));
        options = order.has("at") ? options.at(order.point("at")) : options;
        return order.flag("replace") ? options.replace() : options;
    }

    private static void swap(Order order, String key, ObjectNode result) {
        Outcome outcome = Driver.gavel.transact(Transaction.when(Condition.valueIs(key, order.bytes("old")))
                .then(Operation.put(key, order.bytes("new"), withTtl(order, new WriteOptions())), Operation.get(key))
                .otherwise(Operation.get(key)), options(order));
        Order.withEntry(result.put("succeeded", outcome.succeeded()), Optional.ofNullable(outcome.got().get(key)));
    }

    private static void history(Order order, String key, ArrayNode changes) {
        for (PastChange change : Driver.gavel.history(key, order.node.path("limit").asInt(Integer.MAX_VALUE))) {
            ObjectNode shown = changes.addObject().put("revision", change.revision()).put("author", change.author())
                    .put("reason", change.reason());
            change.entry().ifPresent(entry -> shown.put("value", entry.value()));
        }
    }

    private static void apply(Order order, ObjectNode result) {
        Map<String, byte[]> values = new HashMap<>();
        order.node.path("values").fields()
                .forEachRemaining(each ->
                        values.put(each.getKey(), Base64.getDecoder().decode(each.getValue().asText())));
        Deployment deployment = new Deployment(order.text("prefix"), values);
        deployment = order.flag("prune") ? deployment.prune() : deployment;
        deployment = order.flag("dry_run") ? deployment.dryRun() : deployment;
        deployment = order.has("if_as_at") ? deployment.ifAsAt(order.point("if_as_at")) : deployment;
        Applied done = Driver.gavel.apply(deployment, options(order));
        result.put("revision", done.revision()).put("previous_revision", done.previousRevision());
        result.putArray("counts").add(done.created()).add(done.changed()).add(done.deleted()).add(done.unchanged());
        done.changes().forEach(result.putObject("changes")::put);
    }

    private static void show(List<Tag> tags, ObjectNode result) {
        ArrayNode shown = result.putArray("tags");
        for (Tag tag : tags) {
            shown.addObject().put("name", tag.name()).put("prefix", tag.prefix()).put("revision", tag.revision())
                    .put("keys", tag.keys()).put("author", tag.author()).put("reason", tag.reason())
                    .put("ms", tag.time().toEpochMilli());
        }
    }
}
