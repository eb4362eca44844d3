package gavel;

import com.fasterxml.jackson.databind.node.ObjectNode;

/** Deploys, rolls back and tags prefixes. */
final class Trees {
    private final Client client;

    Trees(Client client) {
        this.client = client;
    }

    Applied apply(Deployment deployment, WriteOptions options) {
        options.requireOnlyGuardAndNotes("apply");
        ObjectNode body = Json.object().put("prune", deployment.prunes).setAll(deployment.body);
        Json.putIfSet(body, "if_as_at", deployment.ifAsAt == null ? null : deployment.ifAsAt.text());
        Request request = new Request("POST", deployment.isDryRun ? "/v1/apply?dry_run=true" : "/v1/apply");
        return Applied.of(client.keys.write(request.json(body), options));
    }

    long rollback(String name, Point to, WriteOptions options) {
        options.requireOnlyGuardAndNotes("rollback");
        ObjectNode body = Json.object().put(name.endsWith("/") ? "prefix" : "key", name).put("to_revision", to.text());
        return client.keys.write(new Request("POST", "/v1/rollback").json(body), options).path("revision").asLong();
    }

    Tag setTag(String name, String prefix, TagOptions options) {
        ObjectNode body = Json.object().put("replace", options.replaces);
        Json.putIfSet(body, "revision", options.at == null ? null : options.at.text());
        return Tag.of(client.keys.write(new Request("PUT", tagTarget(name, prefix)).json(body), options.notes));
    }

    boolean deleteTag(String name, String prefix) {
        Request request = new Request("DELETE", tagTarget(name, prefix));
        return Keys.unless("tag-not-found", () -> client.keys.write(request, new WriteOptions())).isPresent();
    }

    private static String tagTarget(String name, String prefix) {
        return "/v1/tags/" + Text.quote(name).replace("/", "%2F") + "?prefix=" + Text.quote(prefix);
    }
}
