package gavel;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Clocks and durations. Within the library, all times are milliseconds. */
final class Clock {
    /** The longest wait. It can be added to a time, or converted to nanoseconds. */
    static final long FOREVER = Duration.ofDays(50 * 365).toMillis();

    private static final long SMALLEST_JUMP = 100;
    private static final Pattern PART = Pattern.compile("\\G(\\d{1,12}(?:\\.\\d{1,9})?)(ms|s|m|h|d)");
    private static final Map<String, Long> UNITS =
            Map.of("ms", 1L, "s", 1000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L);

    private static volatile long wallOffset = System.currentTimeMillis() - awake();
    private static volatile long suspended;
    private static OptionalLong bootOffset = readBootOffset();

    private Clock() {}

    /** Returns a monotonic time that may stop while the machine is suspended. */
    static long awake() {
        return Math.floorDiv(System.nanoTime(), 1_000_000);
    }

    /** Returns a monotonic time that includes suspends. Each of those shows as a jump of the wall clock. */
    static long includingSuspends() {
        if (Math.abs(System.currentTimeMillis() - awake() - wallOffset) > SMALLEST_JUMP) {
            measureJump();
        }
        return awake() + suspended;
    }

    /** On Linux, the time since boot tells a suspend from a clock that was set. Elsewhere, both count. */
    private static synchronized void measureJump() {
        long wall = System.currentTimeMillis() - awake();
        OptionalLong boot = readBootOffset();
        long jump = boot.isPresent() && bootOffset.isPresent() ? boot.getAsLong() - bootOffset.getAsLong()
                : wall - wallOffset;
        suspended += jump > SMALLEST_JUMP ? jump : 0;
        bootOffset = boot;
        wallOffset = wall;
    }

    private static OptionalLong readBootOffset() {
        try {
            String seconds = Files.readString(Path.of("/proc/uptime")).split(" ")[0];
            return OptionalLong.of((long) (Double.parseDouble(seconds) * 1000) - awake());
        } catch (IOException | NumberFormatException e) {
            return OptionalLong.empty();
        }
    }

    static long millis(String name, Duration duration) {
        Text.require(!duration.isNegative(), name + " must not be negative");
        return duration.compareTo(Duration.ofMillis(FOREVER)) > 0 ? FOREVER : duration.toMillis();
    }

    static long positive(String name, Duration duration) {
        Text.require(millis(name, duration) > 0, name + " must be at least 1 ms");
        return millis(name, duration);
    }

    /** Parses a duration of the HTTP API, such as 1m30s. */
    static Duration parse(String text) {
        double millis = 0;
        int end = -1;
        for (Matcher part = PART.matcher(text); part.find(); end = part.end()) {
            millis += Double.parseDouble(part.group(1)) * UNITS.get(part.group(2));
        }
        if (end != text.length()) {
            throw new GavelException("bad-answer", "invalid duration: " + text);
        }
        return Duration.ofMillis(Math.round(millis));
    }
}
