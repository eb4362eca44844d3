package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * Exchanges a JWT for short-lived access tokens, and renews them. An exchange is part of the attempt that needs it, so
 * the caller's retries provide the failover.
 */
final class SignIn {
    private static final Pattern JWT = Pattern.compile("[\\w=-]+\\.[\\w=-]+\\.[\\w=-]+");
    private static final int LONGEST_JWT = 16 << 10;
    private static final long SHORTEST_WAIT = 250;
    private static final long LONGEST_RETRY_PAUSE = 5000;

    /** A token is renewed at the time dueAt, or when the file no longer has its JWT. A failure updates both. */
    private record Token(String text, long lifetime, long expiresAt, String jwt, long dueAt, boolean hasWarned) {}

    private final Path file;
    private final Renewable<String> jwts;
    private final LongSupplier clock;
    private Token token;
    private boolean isRejected;
    private CompletableFuture<Token> running;

    SignIn(Path file, LongSupplier clock) {
        this.file = file;
        this.clock = clock;
        jwts = new Renewable<>(List.of(file), 0, last -> {
            String text = Renewable.textOf(file, "");
            if (!isJwt(text)) {
                throw Renewable.badFile(file,
                        text.isEmpty() ? "is empty" : "must contain exactly one JWT of at most 16 KiB");
            }
            return text;
        });
    }

    static boolean isJwt(String text) {
        return text.length() <= LONGEST_JWT && JWT.matcher(text).matches();
    }

    /** A wait for a lock ends with the token of its latest request. The last third of a lifetime has room for two. */
    synchronized long longestWait() {
        return Math.max(token == null ? 0 : token.lifetime / 8, SHORTEST_WAIT);
    }

    /** Returns whether the request's token has been replaced, or is due to be. */
    synchronized boolean isOutdated(Request request) {
        return usable() == null || !isFresh(jwts.get()) || !token.text.equals(request.token);
    }

    /**
     * Sends the request with a token, and once more with a new one after a 401. A second 401 is final only if the
     * cluster has issued the same token again. Another one may have expired while the request was open.
     */
    Response attempt(Route route, Request request, long limit) {
        for (String rejected = null; ; rejected = request.token) {
            long began = Clock.awake();
            request.token = current(route, Math.min(limit, Route.ATTEMPT)).text;
            try {
                return route.send(request, Math.max(limit - (Clock.awake() - began), limit / 2));
            } catch (GavelException e) {
                if (e.status() != 401 || request.token.equals(rejected)) {
                    throw e;
                }
                synchronized (this) {
                    isRejected |= token.text.equals(request.token);
                }
                if (rejected != null) {
                    throw new UnavailableException(e.code(), e.detail(), e.response);
                }
            }
        }
    }

    private Token current(Route route, long limit) {
        String jwt = jwts.get();
        CompletableFuture<Token> exchange;
        synchronized (this) {
            Token usable = usable();
            if (usable != null && (running != null || isFresh(jwt))) {
                return usable;
            }
            if (running == null) { // It has its own thread, so that an interrupted caller does not fail the others.
                running = CompletableFuture.supplyAsync(() -> renew(route, jwt, usable, limit), Threads.POOL);
            }
            exchange = running;
        }
        Token renewed = Threads.resultOf(exchange, limit + Route.LONGEST_PAUSE);
        if (renewed == null) {
            throw new UnavailableException("unreachable", "no member has responded to the sign-in",
                    UnavailableException.Rank.SILENCE);
        }
        return renewed;
    }

    private Token renew(Route route, String jwt, Token current, long limit) {
        try {
            Token renewed = exchange(route, jwt, current, limit);
            synchronized (this) {
                token = renewed;
                isRejected = false;
                running = null;
                return renewed;
            }
        } catch (RuntimeException e) {
            return keepCurrent(jwt, e);
        }
    }

    private synchronized Token keepCurrent(String jwt, RuntimeException failure) {
        running = null;
        if (usable() == null) {
            throw failure;
        }
        if (!token.hasWarned) {
            Threads.warn("the access token was not renewed, and is used until it expires: " + failure.getMessage());
        }
        long dueAt = clock.getAsLong() + Math.min(token.lifetime / 16, LONGEST_RETRY_PAUSE);
        token = new Token(token.text, token.lifetime, token.expiresAt, jwt, dueAt, true);
        return token;
    }

    /** Presenting the current token, if there is one, makes the sign-in a renewal, which no limit refuses. */
    private Token exchange(Route route, String jwt, Token current, long limit) {
        Request request = new Request("POST", "/v1/access/sign-in").json(Json.object().put("jwt", jwt));
        request.token = current == null ? "" : current.text;
        long sent = clock.getAsLong();
        try {
            JsonNode issued = route.send(request, limit).json();
            long lifetime = Clock.parse(issued.path("expires_in").asText()).toMillis();
            return new Token(issued.path("token").asText(), lifetime, sent + lifetime, jwt, sent + lifetime * 2 / 3,
                    false);
        } catch (GavelException e) {
            if (current != null && e.is("unauthenticated")) { // The current token was revoked.
                return exchange(route, jwt, null, limit);
            }
            throw e instanceof UnavailableException ? e
                    : new GavelException(e.code(), "cannot sign in with " + file + ": " + e.detail(), e.response);
        }
    }

    private Token usable() {
        return token == null || isRejected || clock.getAsLong() >= token.expiresAt ? null : token;
    }

    private boolean isFresh(String jwt) {
        return token.jwt.equals(jwt) && clock.getAsLong() < token.dueAt;
    }
}
