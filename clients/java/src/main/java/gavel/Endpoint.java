package gavel;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The address of a member.
 *
 * @param host a name, an IP address without brackets and zone, or the path of a Unix socket
 * @param zone a percent sign and the zone of an IPv6 address, or an empty text
 */
record Endpoint(String text, String scheme, String host, String zone, int port) {
    private static final Pattern URL = Pattern.compile("(?:(https?)://)?(?:\\[([0-9a-f.]*:[0-9a-f:.]+)"
            + "(?:%(?:25)?([\\w.~-]+))?]|([\\w.-]+))(?::(\\d{1,5}))?/*", Pattern.CASE_INSENSITIVE);
    private static final Pattern LOOPBACK = Pattern.compile("localhost|::1|127(\\.(1?\\d?\\d|2[0-4]\\d|25[0-5])){3}");

    static Endpoint parse(String text, boolean hasTls) {
        if (text.regionMatches(true, 0, "unix:/", 0, 6)) {
            return new Endpoint(text, "unix", Path.of(text.substring(5)).toString(), "", 0);
        }
        Matcher url = URL.matcher(text);
        Text.require(url.matches() && (url.group(5) == null || Integer.parseInt(url.group(5)) <= 65_535),
                "invalid endpoint " + text + ": expected http://HOST:PORT or unix:/PATH");
        String scheme = Objects.requireNonNullElse(url.group(1), hasTls ? "https" : "http");
        return new Endpoint(text, scheme.toLowerCase(Locale.ROOT),
                Objects.requireNonNullElse(url.group(2), url.group(4)).toLowerCase(Locale.ROOT),
                url.group(3) == null ? "" : "%" + url.group(3),
                url.group(5) == null ? 7400 : Integer.parseInt(url.group(5)));
    }

    String authority(String address) {
        return isUnix() ? "localhost" : (address.contains(":") ? "[" + address + "]" : address) + ":" + port;
    }

    boolean isSameAs(Endpoint other) {
        return equals(new Endpoint(text, other.scheme, other.host, other.zone, other.port));
    }

    boolean isUnix() {
        return scheme.equals("unix");
    }

    boolean isTls() {
        return scheme.equals("https");
    }

    boolean isLocal() {
        return isUnix() || LOOPBACK.matcher(host).matches();
    }

    boolean isPrivate() {
        return isTls() || isLocal();
    }
}
