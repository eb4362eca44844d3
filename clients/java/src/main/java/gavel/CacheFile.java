package gavel;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.FileOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stores the contents of a cache, in the form that the libraries of all languages share. The first line has all
 * entries. Other libraries append lines with changes. It replaces only an empty file, or a cache of the same prefix.
 */
final class CacheFile {
    private static final int FORMAT = 1;
    private static final long INTERVAL = 1000;
    private static final int MOST_LINKS = 40;
    /** Every library begins the file like this, so a corrupt one can still be recognised. */
    private static final Pattern HEAD = Pattern.compile(
            "\\{\\s*\"format\":\\s*\\d+,\\s*\"prefix\":\\s*(\"(?:[^\"\\\\]++|\\\\.)*+\"),\\s*\"revision\":");

    private final Path file;
    private final String prefix;
    private final Supplier<Snapshot> contents;
    private volatile boolean isChanged;
    private volatile long nextSaveAt = Long.MIN_VALUE;
    private boolean isFailing;
    private boolean isClosed;

    CacheFile(Path file, String prefix, Supplier<Snapshot> contents) {
        this.file = file;
        this.prefix = prefix;
        this.contents = contents;
    }

    /** Returns nothing if the file is missing or unusable. It fails if the file must not be replaced. */
    Optional<Snapshot> load() {
        Optional<String> text = readOwn();
        try {
            return text.map(each -> parse(each, prefix));
        } catch (GavelException e) {
            Threads.warnAtOnce("ignoring the cache file " + file + ": " + e.detail());
            return Optional.empty();
        }
    }

    void markChanged() {
        isChanged = true;
    }

    void tick() {
        if (isChanged && Clock.awake() >= nextSaveAt) {
            Threads.POOL.execute(this::save);
            nextSaveAt = Clock.awake() + INTERVAL;
        }
    }

    synchronized void close() {
        save();
        isClosed = true;
    }

    /** A failure is logged once, and retried. */
    synchronized void save() {
        if (isClosed) {
            return;
        }
        isChanged = false;
        try {
            readOwn();
            replace(encode(contents.get()));
            isFailing = false;
        } catch (IOException | GavelException e) {
            if (!isFailing) {
                Threads.warn("cannot write the cache file " + file + ": " + e);
            }
            isFailing = true;
            isChanged = true;
        }
        nextSaveAt = Clock.awake() + INTERVAL;
    }

    private Optional<String> readOwn() {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        try {
            if (Files.isRegularFile(file)) {
                String text = new String(Files.readAllBytes(file), UTF_8).replaceFirst("^\ufeff?\\s*", "");
                if (text.isEmpty() || isOwn(text)) {
                    return Optional.of(text);
                }
            }
        } catch (IOException e) {
            throw Renewable.unreadable(file, e);
        }
        throw Renewable.badFile(file,
                "is not a cache file of the prefix \"" + prefix + "\": choose another path, or remove it");
    }

    private boolean isOwn(String text) {
        Matcher head = HEAD.matcher(text);
        try {
            return head.lookingAt() ? Json.parse(head.group(1).getBytes(UTF_8)).asText().equals(prefix)
                    : parse(text, prefix) != null;
        } catch (GavelException e) {
            return false;
        }
    }

    private byte[] encode(Snapshot snapshot) {
        ObjectNode document = Json.object().put("format", FORMAT).put("prefix", prefix)
                .put("revision", snapshot.revision());
        ArrayNode entries = document.putArray("entries");
        for (Entry entry : snapshot.entries().values()) {
            ObjectNode node = entries.addObject().put("key", entry.key()).put("value", entry.value())
                    .put("content_type", entry.contentType()).put("revision", entry.revision())
                    .put("version", entry.version());
            entry.ttl().ifPresent(ttl -> node.put("ttl",
                    BigDecimal.valueOf(ttl.toMillis(), 3).stripTrailingZeros().toPlainString() + "s"));
        }
        return Json.bytes(document);
    }

    private void replace(byte[] line) throws IOException {
        Path target = file;
        for (int links = 0; Files.isSymbolicLink(target) && links < MOST_LINKS; links++) {
            target = target.resolveSibling(Files.readSymbolicLink(target));
        }
        Path temporary = Files.createTempFile(target.getParent(), "." + target.getFileName() + ".", "");
        try {
            try (FileOutputStream out = new FileOutputStream(temporary.toFile())) {
                out.write(line);
                out.write('\n');
                out.getFD().sync();
            }
            Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    /** Ignores a last line without its newline, which is an append that was interrupted. */
    static Snapshot parse(String text, String prefix) {
        JsonNode first;
        String[] lines;
        // After an edit, the first document may have several lines.
        try (JsonParser parser = Json.MAPPER.createParser(text)) {
            first = Json.MAPPER.readTree(parser);
            lines = text.substring((int) parser.getCurrentLocation().getCharOffset()).split("\n", -1);
        } catch (IOException e) {
            throw new GavelException("bad-file", "it is not valid JSON");
        }
        require(first != null && first.path("format").asInt() == FORMAT && lines[0].isBlank()
                && prefix.equals(first.path("prefix").textValue()),
                "it is not a cache file of format " + FORMAT + " for this prefix");
        TreeMap<String, Entry> entries = new TreeMap<>();
        long revision = apply(first, prefix, entries);
        for (int at = 1; at < lines.length - 1; at++) {
            if (!lines[at].isBlank()) {
                revision = apply(Json.parse(lines[at].getBytes(UTF_8)), prefix, entries);
            }
        }
        return new Snapshot(revision, entries);
    }

    private static long apply(JsonNode line, String prefix, Map<String, Entry> entries) {
        require(line.path("revision").isIntegralNumber() && line.path("entries").isArray(),
                "it lacks a revision or its entries");
        for (JsonNode node : line.path("entries")) {
            Entry entry = Entry.of(node);
            require(!entry.key().isEmpty() && entry.key().startsWith(prefix), "it has a key of another prefix");
            entries.put(entry.key(), entry);
        }
        line.path("deleted").forEach(key -> entries.remove(key.asText()));
        return line.path("revision").asLong();
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new GavelException("bad-file", otherwise);
        }
    }
}
