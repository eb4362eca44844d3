import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import gavel.Cache;
import gavel.CacheOptions;
import gavel.Change;
import gavel.Entry;
import gavel.Snapshot;
import gavel.Update;
import gavel.Watch;
import gavel.WatchOptions;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;

/** The orders for watches, observers and caches. */
final class Following {
    private Following() {}

    static double now() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()) / 1e6;
    }

    static ObjectNode awaitCancellation() {
        try {
            new CountDownLatch(1).await();
            throw new AssertionError();
        } catch (InterruptedException e) {
            return Order.fields();
        }
    }

    private static ObjectNode changes(Update update) {
        ObjectNode fields = Order.fields();
        ArrayNode changes = fields.putArray("changes");
        for (Change change : update.changes()) {
            ObjectNode shown = changes.addObject().put("key", change.key());
            change.entry().ifPresent(entry -> shown.put("value", entry.value()));
            if (change.expired()) {
                shown.put("expired", true);
            }
        }
        return fields;
    }

    static ObjectNode watch(Order order) throws InterruptedException, ExecutionException {
        WatchOptions options = new WatchOptions()
                .onContact(connected -> order.tell("contact", Order.fields().put("connected", connected)));
        return await(Driver.gavel.watch(order.text("prefix"),
                order.has("since") ? options.since(order.point("since")) : options, update -> {
                    update.reset().ifPresent(reason -> order.tell("reset", Order.fields().put("reason", reason)));
                    order.tell("revision",
                            changes(update).put("number", update.revision()).put("position", update.position().text()));
                }));
    }

    static ObjectNode observe(Order order) throws InterruptedException, ExecutionException {
        return await(Driver.gavel.observe(order.text("name"),
                leader -> order.tell("leader", Order.withEntry(Order.fields(), leader))));
    }

    private static ObjectNode await(Watch watch) throws InterruptedException, ExecutionException {
        try (watch) {
            watch.whenEnded().get();
            return Order.fields();
        }
    }

    static ObjectNode cache(Order order) {
        CompletableFuture<Void> isAnnounced = new CompletableFuture<>();
        CompletableFuture<Void> isStopped = new CompletableFuture<>();
        CacheOptions options = new CacheOptions().onState(state -> {
            isAnnounced.join();
            order.tell("state", Order.fields().put("state", name(state)));
            if (state == Cache.State.STOPPED) {
                isStopped.complete(null);
            }
        });
        options = order.flag("quiet") ? options : options.onChange(update -> {
            isAnnounced.join();
            order.tell("change", changes(update).put("revision", update.revision()));
        });
        options = order.has("file") ? options.file(Path.of(order.text("file"))) : options;
        options = order.has("timeout") ? options.timeout(order.duration("timeout")) : options;
        try (Cache cache = Driver.gavel.cache(order.text("prefix"), options)) {
            order.keep(cache);
            order.tell("opened", Order.fields().put("state", name(cache.state())).put("revision", cache.revision()));
            isAnnounced.complete(null);
            awaitCancellation();
        }
        isStopped.join();
        return Order.fields();
    }

    private static String name(Cache.State state) {
        return state.name().toLowerCase(Locale.ROOT);
    }

    static void read(Order order, ObjectNode result) throws GeneralSecurityException {
        Cache cache = order.find("cache", Cache.class);
        result.put("at", now()).put("state", name(cache.state()));
        cache.failure().ifPresent(failure -> result.put("error_code", failure.code()));
        Snapshot snapshot = cache.snapshot();
        result.put("revision", snapshot.revision());
        if (!order.flag("digest")) {
            result.putArray("entries").addAll(snapshot.entries().values().stream().map(Order::shown).toList());
            return;
        }
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        for (Entry entry : snapshot.entries().values()) {
            digest.update((entry.key() + " " + entry.revision() + " "
                    + Base64.getEncoder().encodeToString(entry.value())
                    + "\n").getBytes(UTF_8));
        }
        result.put("count", snapshot.entries().size()).put("digest", HexFormat.of().formatHex(digest.digest()));
    }
}
