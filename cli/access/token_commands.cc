// This file implements `gavel token` and `gavel member invite`.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "base/hex.h"
#include "cli/access/access_call.h"
#include "cli/access/token_output.h"
#include "cli/arguments/options.h"
#include "cli/client/api_call.h"
#include "cli/commands.h"
#include "cli/common/duration.h"
#include "cli/exit_code.h"
#include "tls/token.h"

namespace gavel::cli {
namespace {

struct TokenOptions {
    std::string name{};  // This names an identity, a joining member or a token.
    std::optional<std::chrono::milliseconds> ttl{};
    std::string note{};
    std::string file{};
    bool now{};
};

// Only the first response contains the secret. If it was lost, its token is useless and is
// replaced.
Result<nlohmann::json, Failure> request_token(const Context& context, Client& client,
                                              const Call& call) {
    auto created = call_json(client, call);
    if (!created || created->contains("token")) return created;
    // The new token is created first, because the lost one may be the last operator's only
    // credential.
    const std::string lost = text_of(*created, "id");
    created = call_json(client, call);
    if (!client.call({.method = "DELETE", .target = access_target("tokens", lost)})) {
        context.say(
            "the response with the secret of a new token was lost; revoke the token with: gavel "
            "token rm " +
            lost);
    }
    if (!created || created->contains("token")) return created;
    return lost_secret_failure(*created);
}

int create_and_print_token(const Context& context, const std::string& target,
                           const nlohmann::json& body, const std::string& path) {
    if (const auto failure = check_utf8(body)) return context.fail(*failure);
    auto output = TokenOutput::open(path, TokenOutput::Readers::owner);
    if (!output) return context.fail(output.error().text);
    Client client(context.endpoints);
    const auto created =
        request_token(context, client,
                      {.method = "POST", .target = target, .body = body.dump(), .needs_key = true});
    if (!created) return context.fail(created.error());
    return output->deliver(context, *created);
}

int create_token(const Context& context, const TokenOptions& options) {
    nlohmann::json body{{"identity", options.name}, {"note", options.note}};
    if (options.ttl) body["ttl"] = format_duration(*options.ttl);
    return create_and_print_token(context, "/v1/access/tokens", body, options.file);
}

int list_tokens(const Context& context, const std::string& identity) {
    const Column identity_column{
        "IDENTITY", [](const nlohmann::json& token) {
            return token.contains("invites") ? "(join token for " + text_of(token, "invites") + ')'
                                             : text_of(token, "identity");
        }};
    const auto or_never = [](const char* heading, const char* member) {
        return Column{heading, [member](const nlohmann::json& token) {
                          return token.contains(member) ? text_of(token, member) : "never";
                      }};
    };
    Client client(context.endpoints);
    const auto tokens = fetch_all(
        client,
        "/v1/access/tokens?" + (identity.empty() ? "" : "identity=" + percent_encode(identity)),
        "tokens");
    if (!tokens) return fail_access_call(context, tokens.error());
    std::vector columns{column("ID", "id"),
                        identity_column,
                        column("CREATED", "created_at"),
                        or_never("EXPIRES IN", "expires_in"),
                        or_never("LAST USED", "used_at"),
                        column("NOTE", "note")};
    const auto any_has = [&tokens](const char* member) {
        return std::any_of(tokens->begin(), tokens->end(), [member](const nlohmann::json& token) {
            return token.contains(member);
        });
    };
    if (any_has("replaces")) columns.push_back(column("REPLACES", "replaces"));
    if (any_has("issuer"))
        columns.insert(columns.end(), {column("ISSUER", "issuer"), column("SUBJECT", "subject")});
    print_list(context, *tokens, columns, "id");
    return exit_success;
}

int revoke_token(const Context& context, const TokenOptions& options) {
    // The whole token is accepted, because that is what a user has after finding a leaked one.
    const auto proof = tls::digest_token(options.name);
    const std::string id = proof ? hex(proof->id) : options.name;
    return send_change(
        context,
        {.method = "DELETE", .target = access_target("tokens", id, options.now), .needs_key = true},
        "revoked token " + id);
}

void add_token_file(CLI::App& command, TokenOptions& options) {
    add_name(command, "--file", options.file,
             "Write the token to this file, readable only by its owner, instead of printing it")
        ->type_name("FILE");
}

}  // namespace

void add_token_commands(CLI::App& app, Action& action) {
    auto* group = app.add_subcommand("token", "Manage access tokens");
    group->require_subcommand(1);
    auto options = std::make_shared<TokenOptions>();

    auto* create = group->add_subcommand(
        "create", "Create an access token and print it; it cannot be shown again");
    create->add_option("IDENTITY", options->name, "Identity that the token authenticates as")
        ->required();
    add_duration(*create, "--ttl", options->ttl, "Time until the token expires (default: never)",
                 std::chrono::seconds(1), std::chrono::hours(24 * 3'660));
    create->add_option("--note", options->note, "Description of the token's purpose");
    add_token_file(*create, *options);
    create->callback([&action, options] {
        action = [options](Context& context) { return create_token(context, *options); };
    });

    auto* ls = group->add_subcommand(
        "ls", "List access tokens and join tokens, and when they were last used");
    add_name(*ls, "IDENTITY", options->name, "List only this identity's tokens");
    ls->callback([&action, options] {
        action = [options](Context& context) { return list_tokens(context, options->name); };
    });

    add_rotate_command(*group, action);

    auto* rm = group->add_subcommand("rm", "Revoke an access token or a join token");
    add_name(*rm, "ID", options->name, "Token ID, as shown by gavel token ls")->required();
    rm->add_flag("--now", options->now, "Also close all sessions of the token's identity");
    rm->callback([&action, options] {
        action = [options](Context& context) { return revoke_token(context, *options); };
    });
}

void add_invite_command(CLI::App& members, Action& action) {
    auto options = std::make_shared<TokenOptions>();
    auto* command = members.add_subcommand(
        "invite", "Create a join token that lets one new member join within an hour");
    command->add_option("NAME", options->name, "The --name of the joining member")->required();
    add_token_file(*command, *options);
    command->callback([&action, options] {
        action = [options](Context& context) {
            return create_and_print_token(context, "/v1/access/invitations",
                                          {{"name", options->name}}, options->file);
        };
    });
}

}  // namespace gavel::cli
