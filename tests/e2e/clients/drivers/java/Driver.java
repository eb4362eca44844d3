import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import gavel.Cache;
import gavel.Gavel;
import gavel.GavelBuilder;
import gavel.Lock;
import gavel.Registration;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/** The driver of the Java client. ../../driver.py describes the protocol. */
final class Driver {
    static final AtomicLong SLEPT = new AtomicLong();
    static Gavel gavel;

    private Driver() {}

    public static void main(String[] arguments) throws Exception {
        RuntimeException unusable = null;
        try {
            gavel = build();
        } catch (RuntimeException e) {
            unusable = e;
        }
        Map<String, Order> lasting = new HashMap<>();
        ExecutorService pool = Executors.newCachedThreadPool();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            Order order = new Order(line);
            String verb = order.text("do");
            boolean isLasting = Set.of("hold", "churn", "watch", "cache", "register", "observe").contains(verb);
            if (unusable != null) {
                order.tell(isLasting ? "ended" : "done", Order.failure(unusable));
            } else if (isLasting) {
                lasting.put(order.id, order);
                order.thread = new Thread(() -> order.finish("ended", () -> last(order)));
                order.thread.start();
            } else if (verb.equals("cancel")) {
                lasting.get(order.id).thread.interrupt();
            } else if (Set.of("check", "confirm", "guarded", "leave", "fail").contains(verb)) {
                lasting.get(order.id).inbox.add(verb);
            } else if (verb.equals("block")) {
                Thread.sleep(order.duration("seconds").toMillis());
                order.tell("done", Order.fields());
            } else {
                pool.execute(() -> order.finish("done", () -> obey(order)));
            }
        }
        System.exit(0);
    }

    private static Gavel build() {
        Map<String, String> variables = System.getenv();
        GavelBuilder builder = Gavel.builder().clock(() -> Duration.ofNanos(System.nanoTime() + SLEPT.get()));
        Optional.ofNullable(variables.get("GAVEL_TEST_AUTHOR")).ifPresent(builder::author);
        Optional.ofNullable(variables.get("GAVEL_TEST_SESSION_NAME")).ifPresent(builder::sessionName);
        Optional.ofNullable(variables.get("GAVEL_TEST_TOKEN_FILE")).map(Path::of).ifPresent(builder::tokenFile);
        Optional.ofNullable(variables.get("GAVEL_TEST_JWT_FILE")).map(Path::of).ifPresent(builder::jwtFile);
        return builder.build();
    }

    private static ObjectNode last(Order order) throws Exception {
        return switch (order.text("do")) {
            case "hold" -> Holding.hold(order);
            case "churn" -> Holding.churn(order);
            case "register" -> Holding.register(order);
            case "watch" -> Following.watch(order);
            case "observe" -> Following.observe(order);
            default -> Following.cache(order);
        };
    }

    private static ObjectNode obey(Order order) throws Exception {
        ObjectNode result = Order.fields();
        switch (order.text("do")) {
            case "sleep" -> SLEPT.addAndGet(order.duration("seconds").toNanos());
            case "spawn" -> result.put("pid", new ProcessBuilder(order.texts("argv")).start().pid());
            case "session" -> result.put("session", Holding.openSession(order));
            case "nest" -> Holding.nest(order);
            case "many" -> Holding.acquireMany(order);
            case "count_held" -> result.put("count", Holding.countHeld());
            case "inspect" -> Holding.inspect(order, result);
            case "proclaim" -> order.find("hold", Lock.class).proclaim(order.text("value"));
            case "update" -> order.find("registration", Registration.class).update(order.bytes("value"));
            case "registered" ->
                    result.put("registered", order.find("registration", Registration.class).isRegistered());
            case "read" -> Following.read(order, result);
            case "await" -> {
                if (!order.find("cache", Cache.class).awaitRevision(order.number("revision"),
                        order.duration("timeout"))) {
                    result.put("error", "timeout");
                }
            }
            default -> Configuring.obey(order, result);
        }
        return result;
    }
}
