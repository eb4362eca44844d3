// The routes of Gavel's own API. Those of the Consul API are in api/consul/routes.cc.

#include <array>

#include "api/resources/resources.h"
#include "api/router.h"

namespace gavel::api {
// A named namespace keeps these short names away from the other files of a unity build.
namespace route_table {

// These are the query parameters and precondition headers that routes accept.
constexpr std::string_view reads[] = {"consistency", "min_revision"};
constexpr std::string_view pages[] = {"consistency", "min_revision", "limit", "cursor"};
constexpr std::string_view locks_list[] = {"consistency", "min_revision", "limit",
                                           "cursor",      "prefix",       "waited"};
constexpr std::string_view keys_list[] = {"consistency", "min_revision", "limit",
                                          "cursor",      "prefix",       "keys_only",
                                          "revision",    "delimiter",    "values"};
constexpr std::string_view key_history[] = {
    "consistency", "min_revision", "limit", "cursor", "key", "from", "to", "keys_only", "values"};
constexpr std::string_view one_point[] = {"consistency", "min_revision", "at", "prefix", "key"};
constexpr std::string_view log_pages[] = {"consistency", "min_revision", "limit", "cursor",
                                          "prefix",      "since",        "until", "identity"};
constexpr std::string_view diff_pages[] = {"consistency", "min_revision", "limit", "cursor",
                                           "prefix",      "from",         "to"};
constexpr std::string_view prefix_pages[] = {"consistency", "min_revision", "limit", "cursor",
                                             "prefix"};
constexpr std::string_view trials[] = {"dry_run"};
constexpr std::string_view acquire[] = {"wait", "ttl", "leave_after"};
constexpr std::string_view release[] = {"session", "token",     "force",     "reason",
                                        "author",  "ask_first", "exit_code", "started"};
constexpr std::string_view session_end[] = {"force", "reason", "author", "ask_first"};
constexpr std::string_view explain[] = {"consistency",   "min_revision", "token", "session",
                                        "from_position", "limit",        "match"};
constexpr std::string_view session_pages[] = {"consistency", "min_revision", "limit", "cursor",
                                              "match"};
constexpr std::string_view key_read[] = {"consistency", "min_revision", "meta",
                                         "wait",        "revision",     "values"};
constexpr std::string_view key_put[] = {"session", "ttl"};
constexpr std::string_view key_remove[] = {"recursive", "atomic", "dry_run"};
constexpr std::string_view watches[] = {"prefix",        "key",         "locks",    "members",
                                        "since",         "snapshot",    "wait",     "values",
                                        "last_event_id", "consistency", "heartbeat"};
constexpr std::string_view streams[] = {"prefix",      "key",      "locks",         "members",
                                        "since",       "snapshot", "last_event_id", "heartbeat",
                                        "consistency", "values"};
constexpr std::string_view feeds[] = {"since",     "snapshot",    "last_event_id",
                                      "heartbeat", "consistency", "values"};
constexpr std::string_view encoded[] = {"values"};
constexpr std::string_view watches_many[] = {"prefix", "key", "locks"};
constexpr std::string_view pulses[] = {"prefix", "key", "locks", "lock", "session", "members"};
constexpr std::string_view newest[] = {"consistency", "min_revision", "limit"};
constexpr std::string_view changes[] = {"dry_run", "force", "epoch"};
constexpr std::string_view forced[] = {"force"};
constexpr std::string_view schema_set[] = {"check", "force"};
constexpr std::string_view probes[] = {"verbose"};
constexpr std::string_view one_key[] = {"key"};
constexpr std::string_view of_tree[] = {"prefix"};
constexpr std::string_view tag_list[] = {"consistency", "min_revision", "prefix"};
constexpr std::string_view revokes[] = {"now", "ask_first"};
constexpr std::string_view token_pages[] = {"consistency", "min_revision", "limit", "cursor",
                                            "identity"};
constexpr std::string_view question[] = {"consistency", "min_revision", "identity",
                                         "verb",        "realm",        "name"};

constexpr std::string_view guarded[] = {"gavel-lock"};
constexpr std::string_view conditional[] = {"gavel-lock", "if-match", "if-none-match"};
constexpr std::string_view tagged[] = {"if-match", "if-none-match"};

constexpr Method get = Method::get, put = Method::put, post = Method::post, remove = Method::remove;

using namespace route_rights;  // NOLINT(google-build-using-namespace)

constexpr RouteRight reads_some_keys{Mode::needs, Extent::some, Realm::config, verb::read};
constexpr RouteRight reads_lock{Mode::needs, Extent::name, Realm::locks, verb::read};
constexpr RouteRight breaks_lock{Mode::needs, Extent::name, Realm::locks, verb::break_lock};

constexpr Consumption writes_keys = consumes::write | consumes::keys;
constexpr Consumption issues_token = consumes::write | consumes::tokens;
constexpr Consumption takes_locks =
    consumes::write | consumes::sessions | consumes::locks | consumes::lock_request;

// The router searches the rows in order, so the most frequent routes come first.
constexpr std::array rows{
    Route(get, "/v1/config/{key*}", get_key, reads_key, consumes::poll).with_parameters(key_read),
    Route(put, "/v1/config/{key*}", put_key, writes_key, writes_keys)
        .with_parameters(key_put)
        .with_body()
        .with_conditions(conditional),
    Route(put, "/v1/locks/{name*}", acquire_lock, acquires, takes_locks)
        .with_parameters(acquire)
        .with_body(),
    Route(remove, "/v1/locks/{name*}", release_lock, releases, consumes::write)
        .with_parameters(release),
    Route(get, "/v1/locks/{name*}", explain_lock, any_caller, consumes::nothing)
        .with_parameters(explain),
    Route(remove, "/v1/config/{key*}", delete_key, any_caller, consumes::write)
        .with_parameters(key_remove)
        .with_trees()
        .with_conditions(conditional),
    Route(post, "/v1/transactions", transact, any_caller, writes_keys)
        .with_parameters(encoded)
        .with_body()
        .with_conditions(guarded),
    Route(post, "/v1/batch", run_batch, public_access, consumes::nothing).with_body(),
    Route(post, "/v1/sessions/{id}/keepalive", keep_session_alive, releases, consumes::nothing),
    Route(post, "/v1/sessions", open_session, uses_sessions, consumes::write | consumes::sessions)
        .with_body(),
    Route(get, "/v1/sessions", list_sessions, any_caller, consumes::nothing)
        .with_parameters(session_pages),
    Route(get, "/v1/sessions/{id}", get_session, any_caller, consumes::nothing)
        .with_parameters(reads),
    Route(remove, "/v1/sessions/{id}", end_session, releases, consumes::write)
        .with_parameters(session_end),
    // A web page that is closing can send only a POST.
    Route(post, "/v1/sessions/{id}/end", end_session, releases, consumes::write),
    Route(get, "/v1/locks", list_locks, any_caller, consumes::nothing).with_parameters(locks_list),
    Route(post, "/v1/locks", acquire_locks, any_caller, takes_locks).with_body(),
    Route(get, "/v1/runs", list_jobs, any_caller, consumes::nothing).with_parameters(prefix_pages),
    Route(get, "/v1/runs/{name*}", get_job, reads_lock, consumes::nothing).with_parameters(pages),
    Route(remove, "/v1/runs/{name*}", forget_job, breaks_lock, consumes::write),
    Route(get, "/v1/config", list_keys, any_caller, consumes::nothing).with_parameters(keys_list),
    Route(get, "/v1/history", get_history, any_caller, consumes::nothing)
        .with_parameters(key_history),
    Route(post, "/v1/rollback", roll_back, any_caller, writes_keys)
        .with_parameters(trials)
        .with_body()
        .with_conditions(guarded),
    Route(post, "/v1/apply", apply_tree, any_caller, writes_keys)
        .with_parameters(trials)
        .with_body()
        .with_conditions(guarded),
    Route(get, "/v1/watch", watch, any_caller, consumes::stream | consumes::poll)
        .with_parameters(watches, watches_many),
    Route(post, "/v1/watch", watch, any_caller, consumes::stream)
        .with_parameters(feeds)
        .with_body(),
    Route(get, "/v1/events", stream_events, any_caller, consumes::stream)
        .with_parameters(streams, watches_many),
    Route(get, "/v1/pulse", get_pulse, any_caller, consumes::stream)
        .with_parameters(pulses, watches_many),
    Route(get, "/v1/changes", list_latest_changes, any_caller, consumes::nothing)
        .with_parameters(newest),

    // Cluster administration.
    Route(get, "/v1/members", list_members, reads_members, consumes::nothing),
    Route(post, "/v1/members", add_member, joins, consumes::write)
        .with_parameters(changes)
        .with_body(),
    Route(put, "/v1/members", replace_voters, writes_members, consumes::write)
        .with_parameters(changes)
        .with_body(),
    Route(get, "/v1/members/{id}", get_member, reads_members, consumes::nothing),
    Route(put, "/v1/members/{id}", update_member, writes_members, consumes::write)
        .with_parameters(changes)
        .with_body(),
    Route(remove, "/v1/members/{id}", remove_member, writes_members, consumes::write)
        .with_parameters(changes),
    Route(post, "/v1/members/{id}/promote", promote_member, writes_members, consumes::write)
        .with_parameters(changes),
    Route(post, "/v1/members/{id}/demote", demote_member, writes_members, consumes::write)
        .with_parameters(changes),
    Route(post, "/v1/leader", hand_leadership_over, controls_cluster, consumes::nothing)
        .with_parameters(forced)
        .with_body(),
    Route(post, "/v1/upgrade", upgrade, controls_cluster, consumes::write)
        .with_parameters(trials)
        .idempotent(),
    Route(remove, "/v1/lock-pause", resume_locks, operators_only, consumes::write),
    Route(get, "/v1/backup", get_backup, backs_up, consumes::backup).with_parameters(reads),
    Route(post, "/v1/backup/confirm", confirm_backup, confirms_backup, consumes::nothing),

    // Schemas, quotas and history.
    Route(get, "/v1/schemas", list_schemas, reads_schemas, consumes::nothing)
        .with_parameters(reads),
    Route(get, "/v1/schemas/{prefix*}", get_schema, reads_schemas, consumes::nothing)
        .with_parameters(reads),
    Route(put, "/v1/schemas/{prefix*}", set_schema, sets_schema, consumes::write)
        .with_parameters(schema_set)
        .with_body(),
    Route(remove, "/v1/schemas/{prefix*}", remove_schema, sets_schema, consumes::write),
    Route(get, "/v1/quotas", list_quotas, reads_quotas, consumes::nothing).with_parameters(reads),
    Route(put, "/v1/quotas", set_quota, sets_quota, consumes::write).with_body(),
    Route(remove, "/v1/quotas", remove_quota, sets_quota, consumes::write),
    Route(put, "/v1/quotas/{prefix*}", set_quota, sets_quota, consumes::write).with_body(),
    Route(remove, "/v1/quotas/{prefix*}", remove_quota, sets_quota, consumes::write),
    Route(get, "/v1/revision", get_revision, any_caller, consumes::nothing)
        .with_parameters(one_point),
    Route(get, "/v1/log", get_log, any_caller, consumes::nothing).with_parameters(log_pages),
    Route(get, "/v1/diff", get_diff, any_caller, consumes::nothing).with_parameters(diff_pages),
    Route(get, "/v1/deleted", list_deleted_keys, any_caller, consumes::nothing)
        .with_parameters(prefix_pages),
    Route(get, "/v1/tags", list_tags, reads_some_keys, consumes::nothing).with_parameters(tag_list),
    Route(put, "/v1/tags/{name}", set_tag, any_caller, consumes::write)
        .with_parameters(of_tree)
        .with_body(),
    Route(remove, "/v1/tags/{name}", remove_tag, any_caller, consumes::write)
        .with_parameters(of_tree),
    Route(remove, "/v1/history", erase_history, operators_only, consumes::write)
        .with_parameters(one_key),

    // Access control.
    Route(get, "/v1/access", get_access, any_caller, consumes::nothing).with_parameters(reads),
    Route(post, "/v1/access/enable", enable_access, operators_only, consumes::write),
    Route(get, "/v1/access/can", explain_access, any_caller, consumes::nothing)
        .with_parameters(question),
    Route(get, "/v1/access/policies", list_policies, operators_only, consumes::nothing)
        .with_parameters(pages),
    Route(get, "/v1/access/policies/{name}", get_policy, operators_only, consumes::nothing)
        .with_parameters(reads),
    Route(put, "/v1/access/policies/{name}", set_policy, operators_only, consumes::write)
        .with_parameters(revokes)
        .with_body()
        .with_conditions(tagged),
    Route(remove, "/v1/access/policies/{name}", remove_policy, operators_only, consumes::write)
        .with_conditions(tagged),
    Route(get, "/v1/access/identities", list_identities, operators_only, consumes::nothing)
        .with_parameters(pages),
    Route(get, "/v1/access/identities/{name}", get_identity, operators_only, consumes::nothing)
        .with_parameters(reads),
    Route(put, "/v1/access/identities/{name}", set_identity, operators_only, consumes::write)
        .with_parameters(revokes)
        .with_body()
        .with_conditions(tagged),
    Route(remove, "/v1/access/identities/{name}", remove_identity, operators_only, consumes::write)
        .with_parameters(revokes)
        .with_conditions(tagged),
    Route(get, "/v1/access/tokens", list_tokens, any_caller, consumes::nothing)
        .with_parameters(token_pages),
    Route(post, "/v1/access/tokens", create_token, operators_only, issues_token).with_body(),
    Route(remove, "/v1/access/tokens/{id}", revoke_token, any_caller, consumes::write)
        .with_parameters(revokes),
    Route(post, "/v1/access/invitations", invite_member, writes_members, consumes::write)
        .with_body(),
    Route(post, "/v1/access/rotate", rotate_token, any_caller, issues_token).with_body(),
    Route(post, "/v1/access/sign-in", sign_in, public_access, issues_token)
        .with_body()
        .idempotent(),
    Route(get, "/v1/access/issuers", list_issuers, operators_only, consumes::nothing)
        .with_parameters(pages),
    Route(get, "/v1/access/issuers/{name}", get_issuer, operators_only, consumes::nothing)
        .with_parameters(reads),
    Route(put, "/v1/access/issuers/{name}", put_issuer, operators_only, consumes::write)
        .with_parameters(revokes)
        .with_body()
        .with_conditions(tagged),
    Route(remove, "/v1/access/issuers/{name}", delete_issuer, operators_only, consumes::write)
        .with_parameters(revokes)
        .with_conditions(tagged),

    // Monitoring, documents and the web UI.
    Route(get, "/v1/status", get_status, reads_members, consumes::nothing),
    Route(get, "/v1/health", get_health, reads_members, consumes::nothing),
    Route(get, "/livez", get_livez, public_access, consumes::nothing).with_parameters(probes),
    Route(get, "/readyz", get_readyz, public_access, consumes::nothing).with_parameters(probes),
    Route(get, "/metrics", get_metrics, reads_members, consumes::nothing),
    Route(get, "/openapi.yaml", get_openapi_yaml, public_access, consumes::nothing),
    Route(get, "/openapi.json", get_openapi_json, public_access, consumes::nothing),
    Route(get, "/", get_page, public_access, consumes::nothing),
    Route(get, "/page/{file}", get_page_file, public_access, consumes::nothing),
};

}  // namespace route_table

std::span<const Route> routes() { return route_table::rows; }

}  // namespace gavel::api
