package gavel.junit;

import gavel.Gavel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A throwaway cluster of one member on loopback, without TLS or access control. It does not need JUnit. */
public final class TestMember implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);
    /** Another process can take a free port before the member binds it, so a start may have to be repeated. */
    private static final int START_ATTEMPTS = 3;

    private final Path folder;
    private final Process process;
    private final String endpoint;
    private final Gavel client;

    private TestMember() throws IOException {
        String program = System.getenv().getOrDefault("GAVELD", "");
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        String address;
        String peerAddress;
        try (ServerSocket first = new ServerSocket(0, 1, loopback);
                ServerSocket second = new ServerSocket(0, 1, loopback)) {
            address = "127.0.0.1:" + first.getLocalPort();
            peerAddress = "127.0.0.1:" + second.getLocalPort();
        }
        endpoint = "http://" + address;
        client = Gavel.builder().ignoreEnvironment().endpoints(endpoint).build();
        folder = Files.createTempDirectory("gavel-");
        ProcessBuilder builder = new ProcessBuilder(program.isEmpty() ? "gaveld" : program,
                "--data-dir=" + folder.resolve("data"), "--listen=" + address, "--peer-listen=" + peerAddress,
                "--socket=", "--log-level=warning");
        builder.environment().keySet().removeIf(name -> name.startsWith("GAVEL_") || name.startsWith("GAVELD"));
        try {
            process = builder.redirectErrorStream(true).redirectOutput(folder.resolve("log").toFile()).start();
        } catch (IOException e) {
            removeFolder();
            throw new IllegalStateException("cannot run gaveld; install it, or set GAVELD to its path", e);
        }
    }

    /**
     * Runs the gaveld that the variable {@code GAVELD} names, or else the one on the PATH, and waits until it accepts
     * writes. The member ignores the other {@code GAVEL_} and {@code GAVELD_} variables. The caller must close it.
     *
     * @throws IllegalStateException if the member does not start
     */
    public static TestMember start() {
        try {
            for (int attempt = 1; ; attempt++) {
                TestMember member = new TestMember();
                if (member.awaitWritable()) {
                    return member;
                }
                boolean hasExited = !member.process.isAlive();
                String log = Files.readString(member.folder.resolve("log"));
                member.close();
                if (!hasExited || attempt == START_ATTEMPTS) {
                    throw new IllegalStateException("gaveld did not start:\n" + log);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the member's URL, for {@link gavel.GavelBuilder#endpoints} or {@code GAVEL_ENDPOINTS}. */
    public String endpoint() {
        return endpoint;
    }

    /** Returns a client of the member, which ignores the {@code GAVEL_} variables. */
    public Gavel client() {
        return client;
    }

    /** Kills the member, and removes its data. A test can call it early to cause an outage. */
    @Override
    public synchronized void close() {
        process.destroyForcibly().onExit().join();
        client.close();
        removeFolder();
    }

    /** Commits a deletion, which leaves no key behind. */
    private boolean awaitWritable() {
        long end = System.nanoTime() + START_TIMEOUT.toNanos();
        while (process.isAlive() && System.nanoTime() - end < 0) {
            if (client.async().delete("gavel-test").orTimeout(1, TimeUnit.SECONDS)
                    .handle((existed, failure) -> failure == null).join()) {
                return true;
            }
        }
        return false;
    }

    private void removeFolder() {
        try (Stream<Path> files = Files.exists(folder) ? Files.walk(folder) : Stream.empty()) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
