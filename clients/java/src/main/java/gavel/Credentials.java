package gavel;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/** The files that authenticate a client. They are checked at each use, so they can be renewed at any time. */
final class Credentials {
    /** How long a call waits for new credentials after a member has rejected ones that had worked. */
    private static final long RENEWAL_TIME = 3000;
    private static final Pattern TOKEN = Pattern.compile("(?i)gavel_[0-9a-f]{16}_[0-9a-f]{32,128}");

    /** What a request presented to a member. The context is null without TLS. */
    record Identity(String token, SSLContext context) {}

    final TlsFiles tls;
    /** This is null without a JWT file. */
    final SignIn signIn;
    volatile boolean hasWorked;

    private final Path tokenFile;
    private final Renewable<String> token;
    private Identity rejected;
    private long rejectedAt;

    Credentials(Path tokenFile, Path jwtFile, TlsFiles tls, LongSupplier clock) {
        this.tokenFile = tokenFile;
        this.tls = tls;
        token = tokenFile == null ? null : new Renewable<>(List.of(tokenFile), 0, this::readToken);
        signIn = jwtFile == null ? null : new SignIn(jwtFile, clock);
    }

    boolean hasToken() {
        return token != null || signIn != null;
    }

    boolean isAnonymous() {
        return !hasToken() && !tls.hasCertificate();
    }

    /** Returns an empty text without a token file, or if that has always been empty. An open cluster needs none. */
    String token() {
        return token == null ? "" : token.get();
    }

    Identity identity(String token, Endpoint at) {
        return new Identity(token, at.isTls() ? tls.context() : null);
    }

    private String readToken(String last) {
        String text = Renewable.textOf(tokenFile, "");
        if (!text.chars().allMatch(each -> each >= ' ' && each <= '~')) {
            throw Renewable.badFile(tokenFile, "must contain only an access token, on one line");
        }
        if (TOKEN.matcher(text).matches()) {
            return text.toLowerCase(Locale.ROOT);
        }
        if (last == null && text.isEmpty()) {
            Threads.warn(tokenFile + " is empty, so no access token is sent");
        }
        // A proxy may accept tokens of another form.
        return last != null && (text.isEmpty() || TOKEN.matcher(last).matches()) ? last : text;
    }

    /** Returns the error for a 401 or a 403. It is transient if the files have been renewed meanwhile. */
    GavelException denial(Request request, Identity used, Endpoint at, GavelException refusal) {
        boolean wasEmpty = token != null && used.token.isEmpty();
        if (signIn != null || refusal.status() == 403 && !wasEmpty) {
            return refusal;
        }
        for (long end = renewalEnd(used); used.equals(identity(token(), at)); Threads.sleep(Route.FIRST_PAUSE)) {
            if (wasEmpty) {
                return Renewable.badFile(tokenFile,
                        "is empty, and the cluster denies the request without an access token");
            }
            if (request.failsFast || !hasWorked || Clock.awake() >= end) {
                return used.token.isEmpty() || TOKEN.matcher(used.token).matches() ? refusal
                        : Renewable.badFile(tokenFile, SignIn.isJwt(used.token)
                                ? "contains a JWT, not an access token; use jwtFile or GAVEL_JWT_FILE"
                                : "must contain exactly one token of the form gavel_ID_SECRET");
            }
        }
        return new UnavailableException(refusal.code(), refusal.detail(), refusal.response);
    }

    /** Counts from the first rejection, so that consecutive calls do not each wait again. */
    private synchronized long renewalEnd(Identity used) {
        if (!used.equals(rejected)) {
            rejected = used;
            rejectedAt = Clock.awake();
        }
        return rejectedAt + RENEWAL_TIME;
    }
}
