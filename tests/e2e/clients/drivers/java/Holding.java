import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import gavel.Lock;
import gavel.LockInfo;
import gavel.LockLostException;
import gavel.LockOptions;
import gavel.OnLost;
import gavel.Once;
import gavel.Registration;
import gavel.Session;
import gavel.SessionOptions;
import gavel.UnavailableException;
import gavel.WriteOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The orders for locks, sessions and registrations. */
final class Holding {
    private static final Queue<Lock> MANY = new ConcurrentLinkedQueue<>();

    private Holding() {}

    private static LockOptions options(Order order) {
        LockOptions options = new LockOptions();
        options = order.has("ttl") ? options.ttl(order.duration("ttl")) : options;
        options = order.has("lock_delay") ? options.lockDelay(order.duration("lock_delay")) : options;
        options = order.has("timeout") ? options.timeout(order.duration("timeout")) : options;
        options = order.has("hold_at_most") ? options.holdAtMost(order.duration("hold_at_most")) : options;
        options = order.has("limit") ? options.limit((int) order.number("limit")) : options;
        options = order.has("session") ? options.session(order.find("session", Session.class)) : options;
        options = order.flag("shared") ? options.shared() : options;
        return switch (order.text("on_lost")) {
            case "default" -> options;
            case "exit" -> options.onLost(OnLost.EXIT);
            case "continue" -> options.onLost(OnLost.CONTINUE);
            default -> options.onLost(OnLost.INTERRUPT);
        };
    }

    private static Once once(Order order) {
        Once once = order.has("once") ? Once.label(order.text("once")) : Once.every(order.duration("every"));
        once = order.has("every") ? once.expectedEvery(order.duration("every")) : once;
        once = order.has("offset") ? once.offset(order.duration("offset")) : once;
        return order.has("attempts") ? once.attempts((int) order.number("attempts")) : once;
    }

    static ObjectNode hold(Order order) throws Exception {
        List<String> names = order.texts("names");
        if (order.has("once") || order.has("every")) {
            boolean ran = Driver.gavel.runOnce(names.get(0), once(order), options(order), lock -> block(order, lock));
            return ran ? Order.fields() : Order.fields().put("skipped", true);
        }
        try (Lock lock = order.has("lead") ? Driver.gavel.lead(names.get(0), order.text("lead"), options(order))
                : Driver.gavel.lock(names, options(order))) {
            block(order, lock);
        }
        return Order.fields();
    }

    private static void block(Order order, Lock lock) throws InterruptedException, Order.OwnError {
        order.keep(lock);
        order.tell("held", Order.fields().put("token", lock.token()).put("session", lock.session().id())
                .put("label", lock.label()).put("attempt", lock.attempt()));
        lock.whenLost().thenAccept(loss -> order.inbox.add("lost"));
        while (true) {
            String verb;
            try {
                verb = order.inbox.take();
            } catch (InterruptedException e) {
                if (lock.isHeld()) {
                    throw e;
                }
                verb = order.flag("heeds") ? "heed" : "";
            }
            switch (verb) {
                case "lost" -> order.tell("lost", Order.fields());
                case "heed" -> {
                    order.tell("lost", Order.fields());
                    return;
                }
                case "leave" -> {
                    return;
                }
                case "fail" -> throw new Order.OwnError();
                case "check" -> respond(order, lock::check);
                case "confirm" -> respond(order, lock::confirm);
                case "guarded" -> respond(order,
                        () -> Driver.gavel.put("guarded", new byte[0], new WriteOptions().guard(lock)));
                default -> { }
            }
        }
    }

    private static void respond(Order order, Runnable call) {
        order.finish("done", Executors.callable(call, Order.fields()));
    }

    static void nest(Order order) {
        try (Lock outer = Driver.gavel.lock(order.text("name"), options(order))) {
            Driver.gavel.lock(outer.names(), options(order)).close();
        }
    }

    static void acquireMany(Order order) throws InterruptedException, ExecutionException {
        ExecutorService workers = Executors.newFixedThreadPool(16);
        LockOptions options = options(order).onLost(OnLost.CONTINUE);
        List<Callable<Lock>> calls = new ArrayList<>();
        for (int number = 0; number < order.number("count"); number++) {
            String name = order.text("prefix") + number;
            calls.add(() -> Driver.gavel.lock(name, options));
        }
        for (Future<Lock> each : workers.invokeAll(calls)) {
            MANY.add(each.get());
        }
    }

    static long countHeld() {
        return MANY.stream().filter(Lock::isHeld).count();
    }

    static ObjectNode churn(Order order) throws InterruptedException {
        while (true) {
            try (Lock lock = Driver.gavel.lock(order.text("name"), options(order).onLost(OnLost.CONTINUE))) {
                for (int left = 3; left > 0; left--) {
                    double at = Following.now();
                    lock.check();
                    order.tell("believes", Order.fields().put("token", lock.token()).put("at", at));
                    Thread.sleep(50);
                }
            } catch (LockLostException | UnavailableException e) {
                continue;
            }
        }
    }

    private static SessionOptions sessionOptions(Order order) {
        SessionOptions options = new SessionOptions().ttl(order.duration("ttl"));
        return order.has("name") ? options.name(order.text("name")) : options;
    }

    static String openSession(Order order) {
        Session session = Driver.gavel.session(sessionOptions(order));
        order.keep(session);
        session.whenLost().thenAccept(loss -> order.tell("lost", Order.fields().put("message", loss.getMessage())));
        return session.id();
    }

    static ObjectNode register(Order order) {
        CompletableFuture<Void> isKept = new CompletableFuture<>();
        try (Registration registration = Driver.gavel.register(order.text("key"), order.bytes("value"),
                sessionOptions(order), registered -> {
                    isKept.join();
                    order.tell("registered", Order.fields().put("registered", registered));
                })) {
            order.keep(registration);
            isKept.complete(null);
            return Following.awaitCancellation();
        }
    }

    static void inspect(Order order, ObjectNode result) {
        LockInfo info = Driver.gavel.inspectLock(order.text("name"));
        ArrayNode holders = result.putArray("holders");
        info.holders().forEach(each -> holders.add(shown(each).put("token", each.token())));
        result.putArray("waiters").addAll(info.waiters().stream().map(Holding::shown).toList());
        result.put("holder_count", info.holderCount()).put("queue_length", info.queueLength());
    }

    private static ObjectNode shown(LockInfo.Contender contender) {
        return Order.fields().put("session", contender.session()).put("name", contender.sessionName())
                .put("mode", contender.shared() ? "shared" : "exclusive");
    }
}
