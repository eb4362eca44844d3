package gavel;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each parser reads its sample, and rejects a mutation of it only with its own error. GAVEL_SEED varies them. */
@Timeout(60)
class ParserTest {
    private static final long SEED = Long.parseLong(System.getenv().getOrDefault("GAVEL_SEED", "1"));
    private static final int MUTATIONS = 3000;

    private interface Parser {
        Object parse(String text) throws IOException;
    }

    private static void fuzz(String sample, Object expected, Class<? extends Exception> error, Parser parser)
            throws IOException {
        assertEquals(expected, parser.parse(sample));
        Random random = new Random(SEED);
        for (int count = 0; count < MUTATIONS; count++) {
            StringBuilder text = new StringBuilder(sample);
            for (int edits = 1 + random.nextInt(4); edits > 0 && text.length() > 0; edits--) {
                int at = random.nextInt(text.length());
                int end = Math.min(at + 1 + random.nextInt(12), text.length());
                switch (random.nextInt(4)) {
                    case 0 -> text.delete(at, end);
                    case 1 -> text.insert(random.nextInt(text.length()), text.substring(at, end).repeat(3));
                    case 2 -> text.setCharAt(at, (char) random.nextInt(256));
                    default -> text.setLength(at);
                }
            }
            try {
                parser.parse(text.toString());
            } catch (IOException | RuntimeException e) {
                if (!error.isInstance(e) && !(e instanceof GavelException)) {
                    throw new AssertionError("seed " + SEED + ": " + text, e);
                }
            }
        }
    }

    private static InputStream stream(String text) {
        return new ByteArrayInputStream(text.getBytes(ISO_8859_1));
    }

    @Test
    void responses() throws IOException {
        String sample = "HTTP/1.1 103 Hints\r\n\r\nHTTP/1.1 201 Created\r\ngavel-part: 7\r\nContent-Length: 2\r\n\r\nab"
                + "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1;x\r\nc\r\n2\r\nde\r\n0\r\n\r\n";
        fuzz(sample, "201 7 ab cde", IOException.class, text -> {
            InputStream in = stream(text);
            Response first = HttpMessages.response(in, in).readBody();
            Response second = HttpMessages.response(in, in).readBody();
            return first.status() + " " + first.header("Gavel-Part") + " " + new String(first.body(), UTF_8) + " "
                    + new String(second.body(), UTF_8);
        });
    }

    @Test
    void events() throws IOException {
        String sample = ": hello\n\nevent: put\ndata: {\"key\":\"a\",\"value\":\"YQ==\",\"ttl\":\"1m\"}\n\n"
                + "event: delete\ndata: {\"key\":\"b\"}\nid: 7.c1\n\n"
                + "event: bookmark\ndata: {\"confirmed_ms\":9}\nid: 8.c1\n\n";
        fuzz(sample, List.of(2, 9L), IOException.class, text -> {
            EventReader reader = new EventReader(stream(text));
            return List.of(reader.next().changes().size(), reader.next().confirmedAfter());
        });
    }

    @Test
    void cacheFiles() throws IOException {
        String sample =
                "{\"format\":1,\"prefix\":\"p/\",\"revision\":1,\n\"entries\":[{\"key\":\"p/a\",\"value\":\"\"}]}\n"
                + "{\"revision\":2,\"entries\":[{\"key\":\"p/b\",\"value\":\"YQ==\"}],\"deleted\":[\"p/a\"]}\n{\"rev";
        fuzz(sample, Set.of("p/b"), GavelException.class, text -> CacheFile.parse(text, "p/").entries().keySet());
    }

    @Test
    void pemFiles() throws IOException {
        String sample = "# note\n-----BEGIN CERTIFICATE----- \r\nYWJj\r\n-----END CERTIFICATE-----\r\n"
                + "-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nYQ==\n-----END EC PRIVATE KEY-----";
        fuzz(sample, 2, GavelException.class, text -> {
            Pem pem = Pem.parse(Path.of("a.pem"), text);
            assertThrows(GavelException.class, pem::certificates);
            return pem.blocks().size();
        });
    }

    @Test
    void endpoints() throws IOException {
        fuzz("HTTPS://[FE80::7%25eth0]:7401/", "https fe80::7 %eth0 7401", IllegalArgumentException.class, text -> {
            Endpoint parsed = Endpoint.parse(text, false);
            return parsed.scheme() + " " + parsed.host() + " " + parsed.zone() + " " + parsed.port();
        });
        for (String remote : List.of("127.0.0.1.example", "127.0.0.256", "localhost.example", "0.0.0.0")) {
            assertFalse(Endpoint.parse(remote, false).isLocal(), remote);
        }
    }

    @Test
    void durations() throws IOException {
        fuzz("1h1m1.5s20ms", Duration.ofMillis(3_661_520), GavelException.class, Clock::parse);
    }
}
