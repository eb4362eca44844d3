package gavel;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** A value that is read from credential files. While they are being rewritten, it is the last good one. */
final class Renewable<T> {
    private static final Pattern JWT_IN_PATH = Pattern.compile("eyJ[\\w=-]+\\.eyJ");

    private final List<Path> files;
    private final long interval;
    private final UnaryOperator<T> load;
    private T last;
    private List<ByteBuffer> source;
    private long checkedAt;

    /** The files are compared at most once in the interval. The loader gets the last value, or null. */
    Renewable(List<Path> files, long interval, UnaryOperator<T> load) {
        this.files = files;
        this.interval = interval;
        this.load = load;
    }

    synchronized T get() {
        if (last != null && Clock.awake() - checkedAt < interval) {
            return last;
        }
        checkedAt = Clock.awake();
        List<ByteBuffer> contents = files.stream().map(Renewable::contentsOf).toList();
        if (last == null || !contents.equals(source)) {
            try {
                last = load.apply(last);
                source = contents;
            } catch (GavelException e) {
                if (last == null) {
                    throw e;
                }
            }
        }
        return last;
    }

    /** A pipe can be read only once, so it never counts as changed. */
    private static ByteBuffer contentsOf(Path file) {
        try {
            return ByteBuffer.wrap(Files.isRegularFile(file) ? Files.readAllBytes(file) : new byte[0]);
        } catch (IOException e) {
            return ByteBuffer.allocate(0);
        }
    }

    /** Returns the text of a file, without byte order marks and surrounding white space. */
    static String textOf(Path file, String format) {
        String text;
        try {
            text = Files.readString(file);
        } catch (CharacterCodingException e) {
            text = "\0";
        } catch (IOException e) {
            throw unreadable(file, e);
        }
        if (text.contains("\0")) {
            throw badFile(file, "is not UTF-8 text" + format);
        }
        return text.replace("\ufeff", "").strip();
    }

    static GavelException unreadable(Path file, IOException cause) {
        return badFile(file, "cannot be read: " + (cause instanceof NoSuchFileException ? "no such file"
                : cause instanceof AccessDeniedException ? "permission denied" : cause.getMessage()));
    }

    static GavelException badFile(Path file, String why) {
        return new GavelException("bad-file", JWT_IN_PATH.matcher(file.toString()).find()
                ? "expected the path of a credential file, not its content" : file + " " + why);
    }
}
