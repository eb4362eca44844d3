// `gavel issuer` manages the platforms whose JWTs can be exchanged for access tokens.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "cli/access/access_call.h"
#include "cli/access/rule_syntax.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/duration.h"
#include "cli/common/text.h"
#include "cli/files/saved_json.h"
#include "tls/pem.h"

namespace gavel::cli {
namespace {

struct IssuerOptions {
    std::string name{};
    std::string file{};
    std::string issuer{};
    std::string audience{};
    std::string keys_file{};
    nlohmann::json rules = nlohmann::json::array();
    std::optional<std::chrono::milliseconds> token_ttl{};
    bool now{};

    // Returns the fields that were given, except the keys.
    nlohmann::json fields() const {
        auto given = nlohmann::json::object();
        if (!issuer.empty()) given["issuer"] = issuer;
        if (!audience.empty()) given["audience"] = audience;
        if (!rules.empty()) given["rules"] = rules;
        if (token_ttl) given["token_ttl"] = format_duration(*token_ttl);
        return given;
    }
};

Result<nlohmann::json, Complaint> read_key_set(const std::string& file) {
    constexpr std::size_t key_set_bytes_max = 256U << 10U;
    // Copying and writing a document recurse, so its depth must be bounded.
    constexpr std::ptrdiff_t containers_max = 1'024;
    const std::string expected = R"(--keys: expected a JWK Set such as {"keys": [...]}, but )" +
                                 (file == "-" ? "standard input" : file);
    Complaint complaint;
    const auto bytes = read_input(file, complaint, key_set_bytes_max);
    if (!bytes) return complaint;
    if (tls::holds_pem(*bytes)) return Complaint{expected + " contains PEM data"};
    const auto text = decode_saved_json(*bytes, file, complaint);
    if (!text) return complaint;
    if (std::ranges::count(*text, '[') + std::ranges::count(*text, '{') > containers_max)
        return Complaint{expected + " has too many objects and arrays"};
    const auto keys = parse_json(*text);
    if (keys.contains("jwks_uri"))
        return Complaint{expected + " is a discovery document; download its jwks_uri instead"};
    if (!keys.contains("keys")) return Complaint{expected + R"( has no field "keys")"};
    return {boost::system::in_place_value, keys};
}

int set_issuer(const Context& context, const IssuerOptions& options) {
    const std::string target = access_target("issuers", options.name);
    const std::string done = "set issuer " + options.name;
    if (!options.file.empty()) {
        Complaint complaint;
        const auto body = read_saved_json(options.file, complaint);
        if (!body) return context.fail(complaint.text);
        return send_change(
            context, {.method = "PUT", .target = target, .body = *body, .needs_key = true}, done);
    }
    nlohmann::json patch = options.fields();
    if (const auto failure = check_utf8(patch)) return context.fail(*failure);
    if (!options.keys_file.empty()) {
        const auto keys = read_key_set(options.keys_file);
        if (!keys) return context.fail(keys.error().text);
        patch["keys"] = *keys;
    }
    Client client(context.endpoints);
    const auto updated = update_document(client, target, "issuer-not-found", patch);
    return updated ? print_access_change(context, updated->response, done)
                   : fail_access_call(context, updated.error());
}

int list_issuers(const Context& context) {
    const Column keys{"KEYS", [](const nlohmann::json& issuer) {
                          const auto set = issuer.value("keys", nlohmann::json::object());
                          return std::to_string(set.contains("keys") ? set.at("keys").size() : 0);
                      }};
    const Column rules{"RULES", [](const nlohmann::json& issuer) {
                           std::vector<std::string> texts;
                           for (const auto& rule : issuer.value("rules", nlohmann::json::array()))
                               texts.push_back(claim_rule_text(rule));
                           return join_list(texts, "; ");
                       }};
    return list_table(
        context, "/v1/access/issuers?", "issuers",
        {column("NAME", "name"), column("ISSUER", "issuer"), column("AUDIENCE", "audience"), keys,
         column("TOKEN TTL", "token_ttl"), rules},
        "name");
}

CLI::Option* add_claim_rules(CLI::App& command, nlohmann::json& rules) {
    const auto take = [&rules](const std::vector<std::string>& texts) {
        for (const auto& text : texts) {
            const auto rule = parse_claim_rule(text);
            if (!rule) throw CLI::ValidationError("--rule", rule.error().text);
            rules.push_back(*rule);
        }
    };
    return command
        .add_option_function<std::vector<std::string>>(
            "--rule", take,
            "Rule that maps claims to an identity, as IDENTITY:CLAIM=PATTERN[,CLAIM=PATTERN...], "
            "replacing the current rules; repeatable")
        ->type_name("RULE")
        ->allow_extra_args(false);
}

void add_issuer_set(CLI::App& group, Action& action) {
    auto options = std::make_shared<IssuerOptions>();
    auto* command = group.add_subcommand(
        "set", "Create or update an issuer; settings that are not given stay unchanged");
    command->footer(
        "A new issuer needs --issuer, --audience and --keys. The first rule whose claims all\n"
        "match applies. In a PATTERN, '*' matches any text. A CLAIM that starts with '/' is a\n"
        "JSON Pointer to a nested claim. In an IDENTITY, ${CLAIM} stands for that claim's value.\n"
        "New keys and additional rules keep the issued access tokens valid. Changing the\n"
        "issuer, the audience or an existing rule revokes them.");
    command->add_option("ISSUER", options->name, "Name for the issuer")->required();
    auto* file = add_name(*command, "--file", options->file,
                          "JSON file that replaces the whole issuer, or - for standard input")
                     ->type_name("FILE");
    add_name(*command, "--issuer", options->issuer, "Value that the iss claim must have")
        ->type_name("URL")
        ->excludes(file);
    add_name(*command, "--audience", options->audience, "Value that the aud claim must include")
        ->excludes(file);
    add_name(*command, "--keys", options->keys_file,
             "JWK Set with the public keys, replacing the current keys, or - for standard input")
        ->type_name("FILE")
        ->excludes(file);
    add_claim_rules(*command, options->rules)->excludes(file);
    add_duration(*command, "--token-ttl", options->token_ttl,
                 "Lifetime of the access tokens (default: 15m)", std::chrono::seconds(1),
                 std::chrono::hours(24))
        ->excludes(file);
    command->callback([&action, options] {
        if (options->file.empty() && options->keys_file.empty() && options->fields().empty())
            throw CLI::RequiredError("--issuer, --audience, --keys, --rule, --token-ttl or --file");
        action = [options](Context& context) { return set_issuer(context, *options); };
    });
}

}  // namespace

void add_issuer_commands(CLI::App& app, Action& action) {
    auto* group = app.add_subcommand("issuer", "Manage the issuers whose JWTs can sign in");
    group->require_subcommand(1);
    group->add_subcommand("ls", "List issuers")->callback([&action] { action = list_issuers; });
    auto options = std::make_shared<IssuerOptions>();
    auto* get = group->add_subcommand("get", "Print an issuer as JSON");
    get->add_option("ISSUER", options->name, "Name of the issuer")->required();
    get->callback([&action, options] {
        action = [options](Context& context) {
            return show_document(context, access_target("issuers", options->name));
        };
    });
    add_issuer_set(*group, action);
    auto* rm = group->add_subcommand("rm", "Remove an issuer and revoke its access tokens");
    rm->add_option("ISSUER", options->name, "Name of the issuer")->required();
    rm->add_flag("--now", options->now,
                 "Also close all sessions of the identities that have such tokens");
    rm->callback([&action, options] {
        action = [options](Context& context) {
            return send_change(context,
                               {.method = "DELETE",
                                .target = access_target("issuers", options->name, options->now),
                                .needs_key = true},
                               "removed issuer " + options->name);
        };
    });
}

}  // namespace gavel::cli
