package gavel;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;

/** Validates and encodes the texts of requests. */
final class Text {
    static final String TYPE = "text/plain; charset=utf-8";

    private Text() {}

    static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }

    /** Rejects an unpaired surrogate, which an encoder would turn into a question mark, and so into another name. */
    static byte[] utf8(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        require(new String(bytes, UTF_8).equals(text), "a text has an unpaired surrogate");
        return bytes;
    }

    /** Escapes a name for a path, a query or the header Gavel-Lock. */
    static String quote(String name) {
        utf8(name);
        return URLEncoder.encode(name, UTF_8).replace("+", "%20").replace("%2F", "/");
    }

    /** Returns a text that can be sent in a header. */
    static String note(String what, String text) {
        utf8(text);
        require(text.chars().noneMatch(Character::isISOControl),
                "the " + what + " must not have line breaks or other control characters");
        return text;
    }

    /** Returns 0 if the text is not a number. */
    static long number(String text) {
        try {
            return text.isEmpty() ? 0 : Long.parseLong(text);
        } catch (NumberFormatException e) {
            return 0;
        }
    }
}
