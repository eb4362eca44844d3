package gavel;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;

/**
 * A key and its value.
 *
 * @param key the full key
 * @param value the stored bytes
 * @param contentType the content type
 * @param revision the revision of the last put
 * @param version the number of puts since the key was created
 * @param ttl the TTL of the last put, if it had one
 */
public record Entry(String key, byte[] value, String contentType, long revision, long version,
        Optional<Duration> ttl) {
    /** Returns a copy of the stored bytes. */
    @Override
    public byte[] value() {
        return value.clone();
    }

    /** Returns the value as UTF-8 text. */
    public String text() {
        return new String(value, UTF_8);
    }

    /**
     * Returns the value as Jackson reads it from JSON.
     *
     * @throws GavelException with the code {@code bad-value} if the value does not fit the type
     */
    public <T> T json(Class<T> type) {
        try {
            return Json.MAPPER.readValue(value, type);
        } catch (IOException e) {
            throw new GavelException("bad-value", key + " cannot be read as " + type.getName() + ": " + e.getMessage());
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Entry that && key.equals(that.key) && revision == that.revision
                && version == that.version && Arrays.equals(value, that.value) && contentType.equals(that.contentType)
                && ttl.equals(that.ttl);
    }

    @Override
    public int hashCode() {
        return Objects.hash(key, revision);
    }

    static Entry of(JsonNode node) {
        return new Entry(node.path("key").asText(), Json.binary(node.path("value")), node.path("content_type").asText(),
                node.path("revision").asLong(), node.path("version").asLong(),
                Optional.ofNullable(node.path("ttl").textValue()).map(Clock::parse));
    }
}
