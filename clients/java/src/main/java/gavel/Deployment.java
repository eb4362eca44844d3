package gavel;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;

/** The values that the keys with a prefix should have: up to 10,000 keys and 16 MiB. Each method returns a copy. */
public final class Deployment extends Options<Deployment> {
    final ObjectNode body = Json.object();
    boolean prunes;
    boolean isDryRun;
    Point ifAsAt;

    /**
     * Creates a deployment.
     *
     * @param prefix a prefix that ends in a slash
     * @param values the values by their names, which are relative to the prefix. Extensions choose the content types.
     */
    public Deployment(String prefix, Map<String, byte[]> values) {
        ArrayNode keys = body.put("prefix", requireNonNull(prefix)).putArray("keys");
        values.forEach((name, value) -> keys.add(Json.keyAndValue(name, value)));
    }

    /** Deletes the other keys with the prefix, except those that are ephemeral or have a TTL. */
    public Deployment prune() {
        return with(copy -> copy.prunes = true);
    }

    /** Makes every check, and changes nothing. */
    public Deployment dryRun() {
        return with(copy -> copy.isDryRun = true);
    }

    /** Fails with {@link ConflictException} if the prefix has changed since this point, such as a dry run. */
    public Deployment ifAsAt(Point point) {
        return with(copy -> copy.ifAsAt = requireNonNull(point));
    }
}
