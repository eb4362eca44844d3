import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.AsyncCallback;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/**
 * Keeps COUNT writes in flight on one connection of ZooKeeper's own client. The arguments are ADDRESS, COUNT
 * and a file with the value. bench/features/library_jobs.py describes the input and the output.
 */
public class ZookeeperDriver implements AsyncCallback.StatCallback {
    private final ZooKeeper client;
    private final byte[] value;
    private final int[] versions;
    private volatile long end;
    private volatile CountDownLatch writing;

    ZookeeperDriver(String address, int count, byte[] value) throws Exception {
        this.client = new ZooKeeper(address, 30_000, event -> {});
        this.value = value;
        this.versions = new int[count];
        for (int i = 0; i < count; i++) {
            client.create("/key-" + i, value, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
    }

    /** Returns the number of writes. */
    int turn(double seconds) throws InterruptedException {
        int before = Arrays.stream(versions).sum();
        end = System.nanoTime() + (long) (seconds * 1e9);
        writing = new CountDownLatch(versions.length);
        for (int i = 0; i < versions.length; i++) {
            client.setData("/key-" + i, value, -1, this, i);
        }
        writing.await();
        return Arrays.stream(versions).sum() - before;
    }

    @Override
    public void processResult(int status, String path, Object index, Stat stat) {
        if (status != 0 || stat.getVersion() != ++versions[(Integer) index]) {
            System.err.println("a write to " + path + " has the status " + status + " and the result " + stat);
            System.exit(1);
        }
        if (System.nanoTime() < end) {
            client.setData(path, value, -1, this, index);
        } else {
            writing.countDown();
        }
    }

    public static void main(String[] arguments) throws Exception {
        var driver = new ZookeeperDriver(arguments[0], Integer.parseInt(arguments[1]),
                                         Files.readAllBytes(Path.of(arguments[2])));
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null;) {
            System.out.println(driver.turn(Double.parseDouble(line)));
        }
        driver.client.close();
    }
}
