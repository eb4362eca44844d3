import gavel.Gavel;
import gavel.Lock;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

/**
 * Acquires and releases locks through one client with default settings: Gavel's, or Curator. Each lock has a thread.
 * The arguments are the system, its address, and a file with the names. bench/features/library_jobs.py describes the
 * input and the output.
 */
public class LockDriver {
    /** Acquires one lock and releases it, or throws. */
    private interface Cycle {
        void run() throws Exception;
    }

    private static Function<String, Cycle> gavel(String address) {
        Gavel client = Gavel.builder().endpoints(address).build();
        return name -> () -> {
            try (Lock lock = client.lock(name)) {
                lock.check();
            }
        };
    }

    private static Function<String, Cycle> curator(String address) {
        CuratorFramework client = CuratorFrameworkFactory.newClient(address, new ExponentialBackoffRetry(1000, 3));
        client.start();
        return name -> {
            InterProcessMutex mutex = new InterProcessMutex(client, "/" + name);
            return () -> {
                mutex.acquire();
                mutex.release();
            };
        };
    }

    /** Returns the number of cycles. */
    private static int turn(ExecutorService threads, List<Cycle> cycles, double seconds) throws Exception {
        long end = System.nanoTime() + (long) (seconds * 1e9);
        List<Callable<Integer>> loops = new ArrayList<>();
        for (Cycle cycle : cycles) {
            loops.add(() -> {
                int count = 0;
                do {
                    cycle.run();
                    count++;
                } while (System.nanoTime() < end);
                return count;
            });
        }
        int total = 0;
        for (Future<Integer> count : threads.invokeAll(loops)) {
            total += count.get();
        }
        return total;
    }

    public static void main(String[] arguments) throws Exception {
        Function<String, Cycle> system = arguments[0].equals("gavel") ? gavel(arguments[1]) : curator(arguments[1]);
        List<Cycle> cycles = Files.readAllLines(Path.of(arguments[2])).stream().map(system).toList();
        ExecutorService threads = Executors.newFixedThreadPool(cycles.size());
        try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in))) {
            for (String line; (line = input.readLine()) != null;) {
                System.out.println(turn(threads, cycles, Double.parseDouble(line)));
            }
        } finally {
            threads.shutdown();
        }
    }
}
