package gavel;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Configures a {@link Gavel}. Each setting overrides its variable. A variable that is set but empty is an error.
 * Credential files can be renewed while the program runs. A builder is not safe for many threads.
 */
public final class GavelBuilder {
    private Map<String, String> environment = System.getenv();
    private List<String> endpoints;
    private Path tokenFile;
    private Path jwtFile;
    private Path ca;
    private Path cert;
    private Path certKey;
    private String fingerprint;
    private Boolean discovers;
    private String author = "";
    private String sessionName;
    private LongSupplier clock = Clock::includingSuspends;

    GavelBuilder() {}

    /** Sets the members' addresses, as {@code http://HOST:PORT}, {@code HOST} or {@code unix:/PATH}. */
    public GavelBuilder endpoints(String... endpoints) {
        this.endpoints = List.of(endpoints);
        return this;
    }

    /** Sets the file with the access token. The default is {@code GAVEL_TOKEN_FILE}. */
    public GavelBuilder tokenFile(Path file) {
        tokenFile = absolute(file);
        return this;
    }

    /** Signs in with the JWT in this file, and renews the access token. The default is {@code GAVEL_JWT_FILE}. */
    public GavelBuilder jwtFile(Path file) {
        jwtFile = absolute(file);
        return this;
    }

    /** Sets the PEM file with the trusted CAs and their revocation lists. The default is {@code GAVEL_CA}. */
    public GavelBuilder ca(Path file) {
        ca = absolute(file);
        return this;
    }

    /** Sets the PEM file with the client certificate. The default is {@code GAVEL_CERT}. */
    public GavelBuilder cert(Path file) {
        cert = absolute(file);
        return this;
    }

    /**
     * Sets the PEM file with the certificate's key. The default is {@code GAVEL_CERT_KEY}, else the {@code .key} file
     * beside the certificate, else the certificate's own file.
     */
    public GavelBuilder certKey(Path file) {
        certKey = absolute(file);
        return this;
    }

    /**
     * Uses only the cluster with this fingerprint. The default is {@code GAVEL_CLUSTER_FINGERPRINT}, or else the first
     * cluster that responds.
     */
    public GavelBuilder clusterFingerprint(String fingerprint) {
        this.fingerprint = requireNonNull(fingerprint);
        return this;
    }

    /** Sets whether to fall back to the advertised addresses. The default is {@code GAVEL_DISCOVER}, or else true. */
    public GavelBuilder discover(boolean discovers) {
        this.discovers = discovers;
        return this;
    }

    /** Sets the author of every write that names none. */
    public GavelBuilder author(String author) {
        this.author = Text.note("author", author);
        return this;
    }

    /** Sets the name of every session that has none. The default is {@code HOST:PID}. */
    public GavelBuilder sessionName(String name) {
        sessionName = requireNonNull(name);
        return this;
    }

    /** Ignores the {@code GAVEL_} variables. */
    public GavelBuilder ignoreEnvironment() {
        environment = Map.of();
        return this;
    }

    /** Replaces the clock of leases, for tests. It returns the time since a fixed moment, including suspends. */
    public GavelBuilder clock(Supplier<Duration> elapsed) {
        requireNonNull(elapsed);
        clock = () -> elapsed.get().toMillis();
        return this;
    }

    /**
     * Returns the client, without contacting the cluster.
     *
     * @throws IllegalArgumentException if a setting or a variable is invalid
     */
    public Gavel build() {
        boolean hasOption = tokenFile != null || jwtFile != null;
        Path token = hasOption ? tokenFile : file(null, "GAVEL_TOKEN_FILE");
        Path jwt = hasOption ? jwtFile : file(null, "GAVEL_JWT_FILE");
        Text.require(token == null || jwt == null,
                (hasOption ? "tokenFile and jwtFile" : "GAVEL_TOKEN_FILE and GAVEL_JWT_FILE")
                        + " cannot be used together");
        TlsFiles tls = new TlsFiles(file(ca, "GAVEL_CA"), file(cert, "GAVEL_CERT"),
                cert == null ? file(certKey, "GAVEL_CERT_KEY") : certKey);
        Credentials credentials = new Credentials(token, jwt, tls, clock);
        Cluster cluster = new Cluster(parseEndpoints(tls.isConfigured()), credentials, parseFingerprint(),
                discovers != null ? discovers : parseDiscover());
        cluster.links().get(0).prepare();
        String enclosing = variable("GAVEL_ENCLOSING_SESSIONS");
        return new Gavel(new Client(cluster, clock, author, sessionName != null ? sessionName : hostAndPid(),
                enclosing == null ? List.of() : List.of(enclosing.split(","))));
    }

    private List<Endpoint> parseEndpoints(boolean hasTls) {
        List<String> texts = endpoints;
        if (texts == null) {
            Text.require(variable("GAVEL_CLUSTER") == null,
                    "client libraries do not support GAVEL_CLUSTER: pass the endpoints");
            String socket = "/run/gavel/gaveld.sock";
            String local = !hasTls && Files.exists(Path.of(socket)) ? "unix:" + socket : "127.0.0.1";
            texts = List.of(Objects.requireNonNullElse(variable("GAVEL_ENDPOINTS"), local).split(","));
        }
        List<Endpoint> parsed = texts.stream().filter(text -> !text.isBlank())
                .map(text -> Endpoint.parse(text.strip(), hasTls)).toList();
        Text.require(!parsed.isEmpty(), "no endpoints were given");
        return parsed;
    }

    private String parseFingerprint() {
        String text = fingerprint != null ? fingerprint : variable("GAVEL_CLUSTER_FINGERPRINT");
        Text.require(text == null || text.matches("\\p{XDigit}{8}"),
                "clusterFingerprint or GAVEL_CLUSTER_FINGERPRINT must be 8 hexadecimal digits, not " + text);
        return text == null ? "" : text.toLowerCase(Locale.ROOT);
    }

    private boolean parseDiscover() {
        String text = Objects.requireNonNullElse(variable("GAVEL_DISCOVER"), "true");
        Text.require(text.matches("(?i)true|false|1|0"), "GAVEL_DISCOVER must be true or false, not " + text);
        return text.matches("(?i)true|1");
    }

    /** An empty variable is an error, because a template that lacks a value would select the default cluster. */
    private String variable(String name) {
        String text = environment.get(name);
        Text.require(text == null || !text.matches("[,\\s]*"),
                name + " is set but empty: give it a value, or unset it");
        return text;
    }

    private Path file(Path option, String name) {
        return option != null || variable(name) == null ? option : absolute(Path.of(variable(name)));
    }

    private static Path absolute(Path file) {
        Text.require(!file.toString().isEmpty(), "the path of a credential file is empty");
        return file.toAbsolutePath();
    }

    private static String hostAndPid() {
        String host;
        try {
            // InetAddress would also resolve the name, which can take seconds.
            Path kernel = Path.of("/proc/sys/kernel/hostname");
            host = Files.exists(kernel) ? Files.readAllLines(kernel).get(0) : InetAddress.getLocalHost().getHostName();
        } catch (IOException e) {
            host = "unknown";
        }
        return host + ":" + ProcessHandle.current().pid();
    }
}
