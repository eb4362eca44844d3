// `gavel issuer` manages the platforms whose JWTs can be exchanged for access tokens.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "cli/access/access_call.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/duration.h"
#include "cli/files/files.h"
#include "cli/files/input.h"
#include "cli/runner.h"
#include "tls/pem.h"

namespace gavel::cli {
namespace {

struct IssuerOptions {
    std::string name{};
    std::string file{};
    std::string issuer{};
    std::string audience{};
    std::string keys_file{};
    std::string keys_url{};
    std::string ca_file{};
    bool has_no_ca{};
    nlohmann::json rules = nlohmann::json::array();
    bool has_no_rules{};
    nlohmann::json grants = nlohmann::json::array();
    bool has_no_grants{};
    std::string name_claim{};
    std::optional<std::chrono::milliseconds> token_ttl{};
    RevocationOptions revocation{};

    // Returns the fields that were given, except those from files, as a JSON merge patch.
    nlohmann::json fields() const {
        auto given = nlohmann::json::object();
        if (!issuer.empty()) given["issuer"] = issuer;
        if (!audience.empty()) given["audience"] = audience;
        // Without the present keys, the member fetches them again.
        if (!keys_url.empty()) given.update({{"keys_url", keys_url}, {"keys", nullptr}});
        if (!keys_file.empty()) given["keys_url"] = nullptr;
        if (!keys_file.empty() || has_no_ca) given["keys_ca"] = nullptr;
        if (!rules.empty() || has_no_rules) given["rules"] = rules;
        if (!grants.empty()) given["grants"] = grants;
        if (has_no_grants) given["grants"] = nullptr;
        if (!name_claim.empty()) given["name_claim"] = name_claim;
        if (token_ttl) given["token_ttl"] = format_duration(*token_ttl);
        return given;
    }
};

nlohmann::json read_key_set(const std::string& file) {
    constexpr std::size_t key_set_bytes_max = 256U << 10U;
    // Copying and writing a document recurse, so its depth must be bounded.
    constexpr std::ptrdiff_t containers_max = 1'024;
    const std::string expected =
        R"(--keys: expected a JWK Set such as {"keys": [...]}, but )" + input_name(file);
    const std::string bytes = read_input(file, key_set_bytes_max);
    if (tls::holds_pem(bytes)) throw CommandFailure(expected + " contains PEM data");
    const std::string text = decode_saved_json(bytes, file);
    if (std::ranges::count(text, '[') + std::ranges::count(text, '{') > containers_max)
        throw CommandFailure(expected + " has too many objects and arrays");
    auto keys = parse_json(text);
    if (keys.contains("jwks_uri"))
        throw CommandFailure(expected +
                             " is a discovery document; give its address with --keys-url");
    if (!keys.contains("keys")) throw CommandFailure(expected + R"( has no field "keys")");
    return keys;
}

std::string read_issuer_ca(const std::string& file) {
    auto text = tls::pem_text_of(read_input(file));
    if (!text) throw CommandFailure("--keys-ca: " + file + ' ' + text.error().what);
    if (text->contains("PRIVATE KEY"))
        throw CommandFailure("--keys-ca: " + file +
                             " contains a private key; give only certificates");
    return *std::move(text);
}

// Completes the settings of an issuer that does not exist.
void complete_new_issuer(const IssuerOptions& options, nlohmann::json& issuer) {
    if (options.issuer.empty() || options.audience.empty() ||
        (options.rules.empty() && options.grants.empty())) {
        throw CommandFailure("issuer-not-found: there is no issuer " + options.name +
                                 "; check the name with gavel issuer ls, or create it with "
                                 "--issuer, --audience and --rule or --grant",
                             exit_not_found);
    }
    if (!options.keys_file.empty() || !options.keys_url.empty()) return;
    // This is the address that OpenID Connect Discovery defines.
    issuer["keys_url"] = options.issuer + (options.issuer.ends_with('/') ? "" : "/") +
                         ".well-known/openid-configuration";
}

void print_issuer_change(const Context& context, const nlohmann::json& response,
                         const std::string& done) {
    for (const auto& ignored : texts_in(response, "ignored_keys"))
        context.say("ignored: " + ignored, Tone::warning);
    print_access_change(context, response, done);
}

void set_issuer(const Context& context, const IssuerOptions& options) {
    // The member may have to download two documents first.
    Call put{.method = "PUT",
             .target = access_target("issuers", options.name),
             .needs_key = true,
             .attempt_limit = std::chrono::seconds(15)};
    if (!options.file.empty()) {
        put.body = read_saved_json(options.file);
        return print_issuer_change(context, request(context, put), "set issuer " + options.name);
    }
    nlohmann::json patch = options.fields();
    if (!options.ca_file.empty()) patch["keys_ca"] = read_issuer_ca(options.ca_file);
    check_utf8(patch);
    if (!options.keys_file.empty()) patch["keys"] = read_key_set(options.keys_file);
    const auto edit = [&](nlohmann::json& issuer, bool is_new) {
        issuer.merge_patch(patch);
        if (is_new) complete_new_issuer(options, issuer);
    };
    const auto response = edit_document(context, put, "issuer-not-found", edit);
    print_issuer_change(
        context, response,
        (flag_in(response, "created") ? "created issuer " : "updated issuer ") + options.name);
}

void list_issuers(const Context& context) {
    const auto keys = [](const nlohmann::json& issuer) {
        return std::to_string(array_in(object_in(issuer, "keys"), "keys").size());
    };
    const auto rules = [](const nlohmann::json& issuer) {
        return join_list(texts_in(issuer, "rules", claim_rule_text), "; ");
    };
    const auto grants = [](const nlohmann::json& issuer) {
        return join_list(texts_in(issuer, "grants", claim_rule_text), "; ");
    };
    list_documents(context, "issuers",
                   {column("NAME", "name"),
                    column("ISSUER", "issuer"),
                    column("AUDIENCE", "audience"),
                    {"KEYS", keys},
                    column("TOKEN TTL", "token_ttl"),
                    {"RULES", rules},
                    {"GRANTS", grants, {}, true}});
}

CLI::Option* add_claim_rules(Command& command, nlohmann::json& rules) {
    const auto take = [&rules](const std::string& text) {
        const auto rule = parse_claim_rule(text);
        if (!rule) throw CLI::ValidationError("--rule", rule.error().text);
        rules.push_back(*rule);
    };
    return command
        .add_each(
            "--rule", take,
            "Rule that maps claims to an identity, as IDENTITY:CLAIM=PATTERN[,CLAIM=PATTERN...], "
            "replacing the current rules; repeatable")
        ->type_name("RULE");
}

CLI::Option* add_policy_grants(Command& command, nlohmann::json& grants) {
    const auto take = [&grants](const std::string& text) {
        const auto grant = parse_policy_grant(text);
        if (!grant) throw CLI::ValidationError("--grant", grant.error().text);
        grants.push_back(*grant);
    };
    return command
        .add_each(
            "--grant", take,
            "Policy for each person with these claims, as "
            "POLICY:CLAIM=PATTERN[,CLAIM=PATTERN...], replacing the current grants; repeatable")
        ->type_name("GRANT");
}

void add_issuer_set(Command& group) {
    auto& command = group.add_command(
        "set", "Create or update an issuer; settings that are not given stay unchanged",
        {.examples = "gavel issuer set k8s --rule 'payments:sub=system:serviceaccount:payments:*'\n"
                     "gavel issuer set k8s --rule 'team-${/kubernetes.io/namespace}'\n"
                     "gavel issuer set k8s --keys new-jwks.json\n"
                     "gavel issuer set sso --name-claim email --grant 'payments:groups=payments'",
         .footer =
             "A new issuer needs --issuer, --audience, and --rule or --grant. By default, the\n"
             "members find its keys by OpenID discovery and keep them current. The first rule\n"
             "whose claims all match applies. A JWT that matches no rule signs in as the person\n"
             "ISSUER:NAME, with the policies of all grants that it matches.\n"
             "In a PATTERN, '*' matches any text. A CLAIM that starts with '/' is a JSON Pointer\n"
             "to a nested claim. In an IDENTITY, ${CLAIM} stands for that claim's value.\n"
             "New keys, rules and grants keep the issued access tokens valid. Changing the\n"
             "issuer, the audience or an existing rule revokes them. Changing or removing a\n"
             "grant takes its policy away at once."});
    auto& options = command.runs(set_issuer);
    command.add_argument("ISSUER", options.name, "Name for the issuer");
    auto* file = command.add_file("--file", options.file,
                                  "JSON file with the issuer, or - for standard input");
    command.add_name("--issuer", options.issuer, "Value that the iss claim must have")
        ->type_name("URL")
        ->excludes(file);
    command.add_name("--audience", options.audience, "Value that the aud claim must include")
        ->excludes(file);
    auto* keys =
        command
            .add_file("--keys", options.keys_file,
                      "JWK Set with fixed public keys, or - for standard input; the members "
                      "then fetch no keys")
            ->excludes(file);
    command
        .add_name("--keys-url", options.keys_url,
                  "HTTPS address of the JWK Set or of the OpenID discovery document")
        ->type_name("URL")
        ->excludes(file, keys);
    auto* ca =
        command
            .add_file("--keys-ca", options.ca_file,
                      "CA certificates to trust when fetching the keys (default: the system's)")
            ->excludes(file, keys);
    command.add_flag("--no-keys-ca", options.has_no_ca, "Trust the system's CAs again")
        ->excludes(file, ca);
    auto* rules = add_claim_rules(command, options.rules)->excludes(file);
    command.add_flag("--no-rules", options.has_no_rules, "Remove all rules")->excludes(file, rules);
    auto* grants = add_policy_grants(command, options.grants)->excludes(file);
    command.add_flag("--no-grants", options.has_no_grants, "Remove all grants")
        ->excludes(file, grants);
    command
        .add_name("--name-claim", options.name_claim,
                  "Claim that names a person, such as email (default: sub)")
        ->type_name("CLAIM")
        ->excludes(file);
    command
        .add_duration("--token-ttl", options.token_ttl,
                      "Lifetime of the access tokens (default: 15m)", std::chrono::seconds(1),
                      std::chrono::hours(24))
        ->excludes(file);
    command.require_given("a setting such as --rule or --file", [&options] {
        return !options.file.empty() || !options.ca_file.empty() || !options.fields().empty();
    });
}

}  // namespace

void add_issuer_commands(Command& app) {
    auto& group =
        app.add_command("issuer", "Manage the issuers whose JWTs can sign in",
                        {.group = HelpGroup::security,
                         .examples = "gavel issuer set ci --issuer https://ci.example.com "
                                     "--audience gavel --rule 'ci:sub=job'\n"
                                     "gavel issuer set ci --rule 'deployer:sub=repo:acme/shop:*'\n"
                                     "gavel --jwt-file job.jwt access status"});
    group.add_command("ls", "List issuers").runs(list_issuers);
    auto& get = group.add_command("get", "Print an issuer as JSON");
    get.add_argument("ISSUER", get.runs(show_document, "issuers"), "Name of the issuer");
    add_issuer_set(group);
    auto& rm = group.add_command("rm", "Remove an issuer and revoke its access tokens");
    auto& options = rm.runs(remove_document, "issuers", "issuer");
    rm.add_argument("ISSUER", options.name, "Name of the issuer");
    add_revocation_options(rm, options,
                           "Also end all sessions of the identities that have such tokens, and "
                           "wait until their locks have passed on");
}

}  // namespace gavel::cli
