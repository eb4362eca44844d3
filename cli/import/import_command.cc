// This file implements `gavel import`.

#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>
#include <thread>

#include "base/base64.h"
#include "base/hex.h"
#include "base/text_format.h"
#include "cli/arguments/author.h"
#include "cli/client/client.h"
#include "cli/client/credentials.h"
#include "cli/client/failure.h"
#include "cli/commands.h"
#include "cli/common/content_type.h"
#include "cli/common/json.h"
#include "cli/context.h"
#include "cli/import/plan.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

// Returns the failure for a key that changed between the import's read and its write.
Failure concurrent_change_failure(const std::string& key) {
    return {.status = 412,
            .code = "precondition-failed",
            .detail = key + " was modified during the import"};
}

// Translates an error of the Consul API into the terms of Gavel's own API. `operations` are those
// of the failed transaction.
Failure translate_consul_error(Failure failure, const nlohmann::json& operations) {
    if (failure.status == 0 || failure.is_foreign || failure.leaves_doubt) return failure;
    if (const auto response = parse_json(failure.body); response.contains("Errors")) {
        const auto& first = response.at("Errors").at(0);
        const std::string key = text_of(operations.at(first.value("OpIndex", 0U)).at("KV"), "Key");
        if (text_of(first, "What") != "Permission denied") return concurrent_change_failure(key);
        return {.status = 403,
                .code = "forbidden",
                .detail = "read and write permission is required for " + key};
    }
    // The Consul API uses only the statuses that Consul's clients expect, so the real ones are
    // restored.
    const std::map<std::string, int> statuses{{"quota-exceeded", 507},
                                              {"storage-limit-reached", 507},
                                              {"storage-full", 507},
                                              {"limit-reached", 429}};
    failure.detail = failure.body;
    const std::size_t end = failure.body.find_first_not_of("abcdefghijklmnopqrstuvwxyz-");
    if (end != std::string::npos && failure.body.substr(end, 2) == ": ") {
        failure.code = failure.body.substr(0, end);
        failure.detail.erase(0, end + 2);
        if (statuses.contains(failure.code)) failure.status = statuses.at(failure.code);
    }
    failure.retryable = failure.body == "No cluster leader" || failure.code == "overloaded" ||
                        failure.body.contains("requests a second");
    if (failure.body.starts_with("leadership lost")) failure.leaves_doubt = true;
    return failure;
}

// Writes keys in batches, each through the API that supports it. One import owns it.
class ImportWriter {
public:
    ImportWriter(const Context& context, Note note, const std::optional<Endpoint>& consul)
        : context_(context), note_(std::move(note)), native_(context.endpoints) {
        if (consul) consul_.emplace(std::vector{*consul});
    }

    // Checks that a member of the same cluster serves the Consul API at the Consul endpoint.
    void check_consul_endpoint();
    // Sends the requests of write() with conditions that cannot hold. The cluster checks
    // permissions and schemas before conditions, so this finds those errors without writing
    // anything.
    void rehearse(const ImportedKeys& keys);
    void write(const ImportedKeys& keys) {
        load_schemas();
        write_keys(keys);
    }
    std::size_t written() const { return written_; }

private:
    struct Batch {
        nlohmann::json operations = nlohmann::json::array();
        nlohmann::json conditions = nlohmann::json::array();  // Only Gavel's own API uses these.
        std::size_t bytes{};
    };

    void write_keys(const ImportedKeys& keys);
    void write_unbatched(const std::string& name, const ImportedKey& key);
    void send(Batch& batch);
    Result<nlohmann::json, Failure> send(Call call, bool by_consul,
                                         const nlohmann::json& operations);
    Result<HttpResponse, Failure> call_consul(const Call& call,
                                              const nlohmann::json& operations = {});
    void on_conflict(const std::string& name) const {
        if (!is_rehearsal_) throw CommandFailure(concurrent_change_failure(name));
    }
    void load_schemas();
    bool has_schema(const std::string& name) const;
    std::string type_of(const std::string& name, const std::string& value) const;

    const Context& context_;
    const Note note_;
    std::vector<std::string> prefixes_with_schemas_;
    bool has_hidden_schemas_{};
    bool is_rehearsal_{};
    Client native_;
    std::optional<Client> consul_;
    Batch native_batch_;
    Batch consul_batch_;
    std::size_t written_{};
};

// This runs before anything is written, because the old Consul may still listen at that address.
void ImportWriter::check_consul_endpoint() {
    if (!consul_) return;
    const auto wrong_endpoint = [this](const std::string& why) {
        return CommandFailure("wrong-endpoint: " + consul_->present().url() + ' ' + why);
    };
    if (require(call_consul({.target = "/"})).body != "Consul Agent")
        throw wrong_endpoint("is not the --consul-listen address of a Gavel member");

    // Within one cluster, the revisions of successive reads never decrease.
    std::uint64_t latest = 0;
    for (const bool by_consul : {false, true, false}) {
        const auto read =
            require(by_consul ? call_consul({.target = "/v1/session/node/-"})
                              : native_.call({.target = "/v1/config?keys_only=true&limit=1"}));
        const std::uint64_t revision = parse_integer(read.header("gavel-revision")).value_or(0);
        if (revision == 0) {
            throw CommandFailure(
                "forbidden: --consul-endpoint requires an access token or a certificate; the "
                "privileges of the Unix socket do not apply there",
                exit_denied);
        }
        if (revision < std::exchange(latest, revision))
            throw wrong_endpoint("belongs to a different cluster");
    }
}

// This function retries by itself, because Client recognises only the transient errors of Gavel's
// own API.
Result<HttpResponse, Failure> ImportWriter::call_consul(const Call& call,
                                                        const nlohmann::json& operations) {
    for (const auto end = std::chrono::steady_clock::now() + call.patience;;) {
        // The Consul API has no sign-in, so a request to Gavel's own API renews the access token.
        const auto& credentials = native_.present().credentials;
        if (credentials && credentials->sign_in() != nullptr) {
            if (const auto caller = native_.call({.target = "/v1/access"}); !caller)
                return caller.error();
        }
        auto response = consul_.value().call(call);
        if (response) return response;
        Failure failure = translate_consul_error(response.error(), operations);
        if (failure.status == 0 || !failure.retryable || std::chrono::steady_clock::now() >= end)
            return failure;
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
}

void ImportWriter::load_schemas() {
    const auto response = require(native_.call({.target = "/v1/schemas"}));
    has_hidden_schemas_ = !response.header("gavel-partial").empty();
    const auto prefix_of = [](const nlohmann::json& schema) { return text_of(schema, "prefix"); };
    prefixes_with_schemas_ = texts_in(parse_json(response.body), "schemas", prefix_of);
}

bool ImportWriter::has_schema(const std::string& name) const {
    return std::ranges::any_of(prefixes_with_schemas_,
                               [&](const std::string& prefix) { return name.starts_with(prefix); });
}

// A schema accepts only JSON, so under a schema even a bare number is stored as JSON.
std::string ImportWriter::type_of(const std::string& name, const std::string& value) const {
    return has_schema(name) && !find_json_error(value) ? "application/json"
                                                       : default_content_type(value);
}

void ImportWriter::rehearse(const ImportedKeys& keys) {
    constexpr std::uint64_t unreachable_revision = (1ULL << 53U) - 1;
    load_schemas();
    ImportedKeys probes;
    for (const auto& [name, key] : keys) {
        // Only a schema can reject a value, so the others are not sent twice.
        const bool needs_value = has_hidden_schemas_ || has_schema(name);
        probes.emplace_hint(probes.end(), name,
                            ImportedKey{.value = needs_value ? key.value : "",
                                        .flags = key.flags,
                                        .replaces = unreachable_revision,
                                        .clears_flags = key.clears_flags});
    }
    is_rehearsal_ = true;
    write_keys(probes);
    is_rehearsal_ = false;
}

void ImportWriter::write_keys(const ImportedKeys& keys) {
    constexpr std::size_t operations_max = 64;
    constexpr std::size_t operation_bytes = 100;
    for (const auto& [name, key] : keys) {
        if (key.value.size() > batched_bytes_max) {
            write_unbatched(name, key);
            continue;
        }
        const bool by_consul = needs_consul_api(name, key);
        Batch& batch = by_consul ? consul_batch_ : native_batch_;
        const std::size_t bytes = key.value.size() + 4 * name.size() + operation_bytes;
        if (batch.operations.size() == operations_max || batch.bytes + bytes > batched_bytes_max)
            send(batch);
        batch.bytes += bytes;
        const std::string value = base64(key.value);
        if (by_consul) {
            batch.operations.push_back({{"KV",
                                         {{"Verb", "cas"},
                                          {"Index", key.replaces},
                                          {"Key", name},
                                          {"Value", value},
                                          {"Flags", key.flags}}}});
        } else {
            batch.conditions.push_back({{"key", name}, {"revision", key.replaces}});
            batch.operations.push_back({{"put",
                                         {{"key", name},
                                          {"value", value},
                                          {"encoding", "base64"},
                                          {"content_type", type_of(name, key.value)}}}});
        }
    }
    send(native_batch_);
    send(consul_batch_);
}

void ImportWriter::write_unbatched(const std::string& name, const ImportedKey& key) {
    const bool by_consul = needs_consul_api(name, key);
    Call call{.method = "PUT",
              .target = (by_consul ? "/v1/kv/" : "/v1/config/") + percent_encode(name),
              .body = key.value,
              .content_type = type_of(name, key.value)};
    if (by_consul) {
        call.target +=
            "?flags=" + std::to_string(key.flags) + "&cas=" + std::to_string(key.replaces);
    } else {
        add_condition(call, key.replaces);
    }
    const auto response = send(std::move(call), by_consul, {});
    if (!response) {
        if (response.error().status == 412) return on_conflict(name);
        Failure failure = response.error();
        failure.detail = name + ": " + failure.detail;
        throw CommandFailure(failure);
    }
    if (*response == false) return on_conflict(name);
    ++written_;
}

// Each write is conditional on the listed revision, because the listing may have hidden a key.
void ImportWriter::send(Batch& batch) {
    const bool by_consul = &batch == &consul_batch_;
    const Batch taken = std::exchange(batch, {});
    const nlohmann::json& operations = taken.operations;
    const nlohmann::json& conditions = taken.conditions;
    if (operations.empty()) return;
    Call call = by_consul
                    ? Call{.method = "PUT", .target = "/v1/txn", .body = write_json(operations)}
                    : Call{.method = "POST",
                           .target = "/v1/transactions",
                           .body = R"({"if":)" + write_json(conditions) + R"(,"then":)" +
                                   write_json(operations) + '}'};
    const auto response = send(std::move(call), by_consul, operations);
    if (!response && response.error().status == 412 && is_rehearsal_) return;
    if (!response) throw CommandFailure(response.error());
    if (response->contains("failed"))
        return on_conflict(text_of(conditions.at(response->value("failed", 0U)), "key"));
    written_ += operations.size();
}

Result<nlohmann::json, Failure> ImportWriter::send(Call call, bool by_consul,
                                                   const nlohmann::json& operations) {
    // With a key, a failed condition would be reported in place of a schema violation.
    call.needs_key = !by_consul && !is_rehearsal_;
    if (!by_consul) call.headers.emplace_back(keep_type_header, "true");
    add_note(call, context_, note_);
    const auto response = by_consul ? call_consul(call, operations) : native_.call(call);
    if (response) return {boost::system::in_place_value, parse_json(response->body)};
    Failure failure = response.error();
    if (is_rehearsal_) failure.leaves_doubt = false;
    return failure;
}

struct ImportOptions {
    std::string service{};
    std::string source{};
    std::string from{};
    std::string to{};
    std::string consul_endpoint{};
    bool overwrites{};
    bool skips_invalid{};
    bool copies_ephemeral{};
    bool allows_partial{};
    bool is_dry_run{};
    Note note{};
};

// A dry run prints all lines, because listing them is its purpose.
void print_warnings(const Context& context, const std::vector<std::string>& lines,
                    bool prints_all) {
    const std::size_t shown = prints_all ? lines.size() : std::min<std::size_t>(lines.size(), 20);
    for (std::size_t i = 0; i < shown; ++i) context.say(lines[i], Tone::warning);
    if (lines.size() > shown)
        context.say("and " + std::to_string(lines.size() - shown) +
                    " more; use --dry-run to list them all");
}

void print_imported(const Context& context, const ImportPlan& plan, bool is_dry_run) {
    const nlohmann::json counts{
        {"copied", plan.keys.size()},   {"replaced", plan.different.size()},
        {"same", plan.unchanged},       {"ephemeral", plan.ephemeral.size()},
        {"unfit", plan.invalid.size()}, {"dry_run", is_dry_run}};
    print_result(context, counts, std::to_string(plan.keys.size()), [&] {
        context.out << (is_dry_run ? "would copy " : "copied ")
                    << count_text(plan.keys.size(), "key");
        context.out << "; unchanged: " << plan.unchanged << ", replaced: " << plan.different.size()
                    << ", ephemeral: " << plan.ephemeral.size()
                    << ", invalid: " << plan.invalid.size() << '\n';
    });
}

// Reports the keys that are skipped or replaced. Ends the command if the import must stop.
void validate_plan(const Context& context, const ImportPlan& plan, const ImportOptions& options) {
    print_warnings(context, plan.ephemeral, options.is_dry_run);
    if (!plan.ephemeral.empty())
        context.say(
            "ephemeral keys are skipped; if a program needs them, its data may be unusable unless "
            "you copy them as ordinary keys with --with-ephemeral");
    print_warnings(context, plan.different, options.is_dry_run);
    print_warnings(context, plan.invalid, options.is_dry_run);
    if (!plan.invalid.empty()) {
        const std::string keys = count_text(plan.invalid.size(), "key");
        const std::string risk = "the data may then be unusable, as Vault's is if a key is missing";
        if (!options.skips_invalid) {
            throw CommandFailure(
                "nothing was written, because " + keys +
                    " cannot be imported; --skip-unfit imports only the others, but " + risk,
                exit_invalid);
        }
        context.say("warning: skipping " + keys + "; " + risk, Tone::warning);
    }
    if (!plan.different.empty() && !options.overwrites)
        throw CommandFailure("nothing was written; use --overwrite to replace the keys that differ",
                             exit_conflict);
    if (plan.keys.empty() && plan.unchanged == 0)
        throw CommandFailure("nothing was written, because every key was skipped", exit_invalid);
}

Source read_source(const ImportOptions& options) {
    const bool is_consul = options.service == "consul";
    const bool is_etcd = options.service == "etcd";
    if (is_consul && options.source.contains("://"))
        return read_consul_agent(options.source, options.from);
    Source source{is_consul ? read_consul_export(options.source)
                  : is_etcd ? read_etcd_export(options.source)
                            : read_zookeeper(options.source, '/' + options.from)};
    if (source.keys.empty()) return source;
    const auto has_value = [](const SourceKey& key) { return !key.value.empty(); };
    if (is_consul) {
        source.doubt =
            "an export does not show whether Consul's ACLs hid keys from it; give the URL of a "
            "Consul agent instead, such as http://HOST:8500";
    } else if (is_etcd && std::ranges::none_of(source.keys, has_value)) {
        source.doubt = "all values are empty; create the export without --keys-only";
    }
    return source;
}

// The real run makes these checks too, so it fails exactly if the dry run does, and before it
// writes.
void check_writes(const Context& context, ImportWriter& writer, const ImportedKeys& keys) {
    if (keys.empty()) return;
    try {
        writer.rehearse(keys);
        check_quotas(context, keys);
    } catch (const CommandFailure&) {
        context.say("nothing was written");
        throw;
    }
}

void import_keys(const Context& context, ImportOptions options) {
    const bool drops_first_slash = options.service != "consul";
    options.from = normalise_tree_name(options.from, drops_first_slash);
    std::optional<Endpoint> consul;
    if (!options.consul_endpoint.empty()) {
        const auto endpoint =
            parse_endpoint(options.consul_endpoint, context.endpoints.front().is_secure);
        if (!endpoint)
            throw CommandFailure("--consul-endpoint: " + endpoint.error().text, exit_invalid);
        consul = *endpoint;
        consul->credentials = context.endpoints.front().credentials;
        consul->offers_sign_in = false;
    }
    ImportWriter writer(context, options.note, consul);
    writer.check_consul_endpoint();

    auto source = read_source(options);
    if (!source.doubt.empty() && !options.allows_partial) {
        throw CommandFailure("nothing was written, because data may be missing: " + source.doubt +
                                 "; --allow-partial imports it as it is",
                             exit_invalid);
    }
    const ImportRules rules{options.from, normalise_tree_name(options.to, true), drops_first_slash,
                            consul.has_value(), options.copies_ephemeral};
    ImportPlan plan = plan_import(std::move(source.keys), rules);
    if (plan.found == 0) {
        throw CommandFailure(
            "the source has no key" + (options.from.empty() ? "s" : " at or under " + options.from),
            exit_not_found);
    }
    compare_with_cluster(context, plan, rules);
    validate_plan(context, plan, options);
    check_writes(context, writer, plan.keys);
    try {
        if (!options.is_dry_run) writer.write(plan.keys);
    } catch (CommandFailure& failure) {
        context.say("copied " + std::to_string(writer.written()) + " of " +
                    std::to_string(plan.keys.size()) +
                    " keys; fix the error, then run the same command again to resume");
        if (writer.written() > 0) failure.distinct_code = exit_in_doubt;
        throw;
    }
    // The lists that omitted entries were only used for checks, so the output is complete.
    if (const auto& credentials = context.endpoints.front().credentials)
        credentials->saw_partial_response = false;
    print_imported(context, plan, options.is_dry_run);
}

void describe_import(Command& command, const char* source, const char* source_help) {
    auto& options = command.runs(import_keys);
    options.service = command.get_name();
    command.add_argument(source, options.source, source_help);
    command.add_name(
        "--from", options.from,
        "Import only this key and the keys under it, and strip this prefix from their names");
    command.add_name("--to", options.to, "Prefix to add to the imported keys");
    command
        .add_name("--consul-endpoint", options.consul_endpoint,
                  "A member's --consul-listen address; required for keys with flags or empty path "
                  "segments")
        ->type_name("URL");
    command.add_flag("--overwrite", options.overwrites,
                     "Replace existing keys that have a different value");
    command.add_flag("--skip-unfit", options.skips_invalid,
                     "Skip keys that cannot be imported; the remaining data may be unusable");
    command.add_flag("--with-ephemeral", options.copies_ephemeral,
                     "Also copy keys that belong to sessions or leases, as ordinary keys");
    if (options.service != "zookeeper") {
        command.add_flag("--allow-partial", options.allows_partial,
                         "Import a source that may lack keys or values");
    }
    command.add_flag("--dry-run", options.is_dry_run,
                     "Run all checks and show what would be copied, without writing anything");
    add_note_options(command, options.note);
}

}  // namespace

void add_import_commands(Command& app) {
    auto& group =
        app.add_command("import", "Import keys from Consul, etcd or ZooKeeper",
                        {.group = HelpGroup::data,
                         .examples = "gavel import consul http://consul.example:8500 --dry-run\n"
                                     "gavel import etcd export.json --to app"});
    describe_import(
        group.add_command("consul", "Import keys from Consul"), "SOURCE",
        "URL of a Consul agent, which is sent the token in CONSUL_HTTP_TOKEN; or a file "
        "from consul kv export, or - for standard input");
    describe_import(group.add_command("etcd", "Import keys from an etcd JSON export"), "FILE",
                    "Output of etcdctl get --prefix '' -w json, or - for standard input");
    describe_import(
        group.add_command("zookeeper", "Import znodes from a running ZooKeeper ensemble"),
        "ADDRESS", "Connection string: HOST[:PORT][,HOST[:PORT]...][/CHROOT]");
}

}  // namespace gavel::cli
