// This file implements `gavel token`, `gavel member invite` and `gavel login`. The last one saves a
// token, or the name of a JWT file, for a named cluster. It defines the cluster if it is new.

#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>
#include <string>
#include <utility>

#include "base/hex.h"
#include "cli/access/access_call.h"
#include "cli/client/api_call.h"
#include "cli/client/credentials.h"
#include "cli/client/destination.h"
#include "cli/commands.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/context.h"
#include "cli/files/atomic_file.h"
#include "cli/files/files.h"
#include "cli/runner.h"
#include "tls/token.h"

namespace gavel::cli {
namespace {

// Saves or prints the secret of a new token. A command opens it before it sends its request, so
// that no token is created that cannot be saved.
class TokenOutput {
public:
    // Says who may read the file. `unchanged` keeps the permissions of the file that is replaced.
    enum class Readers : std::uint8_t { owner, unchanged };

    // An empty path, or "-", selects standard output.
    TokenOutput(std::string path, Readers readers) : path_(std::move(path)) {
        if (path_.empty() || path_ == "-") return;
        std::error_code absent;
        if (std::filesystem::file_size(path_, absent) > 0 && !absent &&
            !read_access_token_file(path_)) {
            throw CommandFailure("did not replace " + path_ +
                                 ", which is not a readable token file; choose another --file");
        }
        AtomicFile& file = file_.emplace(path_);
        if (readers == Readers::unchanged) file.keep_permissions();
    }

    // Takes the member's response.
    void deliver(const Context& context, nlohmann::json created) {
        const std::string id = text_of(created, "id");
        if (!created.contains("token")) {
            // This is the response to a repeated request.
            throw CommandFailure("bad-answer: the response with the secret of token " + id +
                                 " was lost");
        }
        if (file_) {
            explained("", "; token " + id + " was created, but its secret could not be saved",
                      [&file = *file_, &created] {
                          file.write(text_of(created, "token") + '\n');
                          file.finish();
                      });
            created.erase("token");
        }
        const std::string value = printable(file_ ? id : text_of(created, "token"));
        print_result(context, created, value,
                     file_ ? printable("wrote token " + id + " to " + path_) : value);
    }

private:
    std::string path_;
    std::optional<AtomicFile> file_;
};

struct RotateOptions {
    std::string file{};
    std::optional<std::chrono::milliseconds> grace{};
};

void rotate_own_token(const Context& context, const RotateOptions& options) {
    Credentials& credentials = *context.endpoints.front().credentials;
    if (credentials.sign_in() != nullptr)
        throw CommandFailure("an access token from --jwt-file is renewed automatically");
    if (!credentials.token().is_given())
        throw CommandFailure("there is no access token to rotate; specify its --token-file");
    const auto replace_own_file = [&credentials] {
        return TokenOutput(credentials.token().path(), TokenOutput::Readers::unchanged);
    };
    auto output =
        options.file.empty()
            ? explained("", "; use --file to write the new token elsewhere", replace_own_file)
            : TokenOutput(options.file, TokenOutput::Readers::owner);
    auto body = nlohmann::json::object();
    if (options.grace) body["grace"] = format_duration(*options.grace);
    const Call call = write_call("POST", "/v1/access/rotate", body.dump());
    const auto rotated = request(context, call);
    // Only the first response contains the secret. Another rotation replaces the lost token.
    output.deliver(context, rotated.contains("token") ? rotated : request(context, call));
}

void add_token_rotate(Command& tokens) {
    auto& command = tokens.add_command(
        "rotate", "Replace your own access token and update its file",
        {.footer =
             "This needs no permission. The new token expires when the old one would have. If the\n"
             "command fails, run it again within the grace period."});
    auto& options = command.runs(rotate_own_token);
    command.add_file(
        "--file", options.file,
        "Write the new token to this file, or - to print it (default: the token file in use)");
    command.add_duration("--grace", options.grace,
                         "Time for which the old token stays valid (default: 10m)",
                         std::chrono::seconds(0), std::chrono::hours(24));
}

struct TokenOptions {
    std::string name{};  // This names an identity, a joining member or a token.
    std::optional<std::chrono::milliseconds> ttl{};
    std::string note{};
    std::string file{};
    RevocationOptions revocation{};
};

// Only the first response contains the secret. If it was lost, its token is useless and is
// replaced.
nlohmann::json request_token(const Context& context, const Call& call) {
    auto first = request(context, call);
    if (first.contains("token")) return first;
    // The new token is created first, because the lost one may be the last operator's only
    // credential.
    const std::string lost = text_of(first, "id");
    const auto second = call_json(context.client(), call);
    if (!context.client().call({.method = "DELETE", .target = access_target("tokens", lost)})) {
        context.say(
            "the response with the secret of a new token was lost; revoke the token with: gavel "
            "token rm " +
            lost);
    }
    return require(second);
}

void create_and_print_token(const Context& context, const std::string& target,
                            const nlohmann::json& body, const std::string& path) {
    check_utf8(body);
    std::error_code absent;
    const std::string& own = context.endpoints.front().credentials->token().path();
    if (std::filesystem::equivalent(path, own, absent)) {
        throw CommandFailure("did not replace " + path +
                             ", which has your own access token; choose another --file");
    }
    TokenOutput output(path, TokenOutput::Readers::owner);
    const Call call = write_call("POST", target, body.dump());
    output.deliver(context, request_token(context, call));
}

void create_token(const Context& context, const TokenOptions& options) {
    nlohmann::json body{{"identity", options.name}, {"note", options.note}};
    if (options.ttl) body["ttl"] = format_duration(*options.ttl);
    create_and_print_token(context, "/v1/access/tokens", body, options.file);
}

void invite_member(const Context& context, const TokenOptions& options) {
    create_and_print_token(context, "/v1/access/invitations", {{"name", options.name}},
                           options.file);
}

void list_tokens(const Context& context, const std::string& identity) {
    const Column identity_column{"IDENTITY", [](JsonView token) {
                                     return token["invites"].exists()
                                                ? "(join token for " + token["invites"].text() + ')'
                                                : token["identity"].text();
                                 }};
    const std::string query = identity.empty() ? "" : "identity=" + percent_encode(identity);
    print_pages(
        context, {"/v1/access/tokens?" + query, "tokens"},
        {column("ID", "id"), identity_column, column("CREATED", "created_at"),
         column_or("EXPIRES IN", "expires_in", "never"), column_or("LAST USED", "used_at", "never"),
         column("NOTE", "note"), optional_column("REPLACES", "replaces"),
         optional_column("ISSUER", "issuer"), optional_column("SUBJECT", "subject")},
        "id");
}

void revoke_token(const Context& context, const TokenOptions& options) {
    // The whole token is accepted, because that is what a user has after finding a leaked one.
    const auto proof = tls::digest_token(options.name);
    const std::string id = proof ? hex(proof->id) : options.name;
    send_change(context,
                revoking_call(context, "DELETE", access_target("tokens", id), options.revocation),
                "revoked token " + id);
}

void add_token_file(Command& command, TokenOptions& options) {
    command.add_file(
        "--file", options.file,
        "Write the token to this file, readable only by its owner, instead of printing it");
}

termios saved_terminal{};

extern "C" void restore_echo_and_exit(int signal) {
    ::tcsetattr(STDIN_FILENO, TCSANOW, &saved_terminal);
    std::signal(signal, SIG_DFL);
    std::raise(signal);
}

Result<std::string, ConfigError> read_typed_token(const Context& context) {
    const bool is_typed = ::tcgetattr(STDIN_FILENO, &saved_terminal) == 0;
    if (is_typed) {
        for (const int signal : {SIGINT, SIGTERM, SIGQUIT})
            std::signal(signal, restore_echo_and_exit);
        termios hidden = saved_terminal;
        hidden.c_lflag = (hidden.c_lflag & ~tcflag_t{ECHO}) | ECHONL;
        ::tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
        context.err << "Access token: " << std::flush;
    }
    auto token = tls::read_token(STDIN_FILENO, "standard input", is_typed);
    if (is_typed) ::tcsetattr(STDIN_FILENO, TCSANOW, &saved_terminal);
    return token;
}

void save_for_login(const std::filesystem::path& path, const std::string& text) {
    std::error_code ignored;  // Creating the file reports any error.
    std::filesystem::create_directories(path.parent_path().parent_path(), ignored);
    ::mkdir(path.parent_path().c_str(), 0700);
    write_private_file(path, text);
}

struct Login {
    std::string name{};
    NamedCluster cluster{};
    bool is_new{};
    // This ignores a saved fingerprint, because logging in again is the way to replace it.
    std::shared_ptr<ClusterView> view = std::make_shared<ClusterView>("", false);

    // Returns what the cluster says about the caller. A `token` replaces the cluster's own.
    nlohmann::json read_access(const std::string& token = {}) const {
        auto endpoints = choose_endpoints(cluster.endpoints, cluster.tls);
        if (!token.empty()) endpoints.front().credentials->token().pin(token);
        for (Endpoint& endpoint : endpoints) endpoint.cluster = view;
        Client client(std::move(endpoints));
        return require(call_json(client, {.target = "/v1/access"}));
    }
};

Login find_login(const Context& context, std::string name) {
    const Target& flags = context.flags;
    const auto all = read_named_clusters(context.places.clusters_file, context.places.home);
    if (name.empty()) name = flags.cluster.empty() ? context.cluster_name : flags.cluster;
    if (name.empty()) name = all.default_name;
    if (!is_cluster_name(name))
        throw CommandFailure("specify a cluster name of 1 to 63 letters, digits, '-' or '_'");
    const auto known = all.by_name.find(name);
    if (known != all.by_name.end()) {
        if (!flags.endpoints.empty() || flags.tls.any()) {
            throw CommandFailure(name + " is already defined in " + context.places.clusters_file +
                                 "; edit that file to change its endpoints or TLS files");
        }
        const std::string& jwt = known->second.tls.jwt;
        std::error_code unknown;
        if (!flags.tls.jwt.empty() && !std::filesystem::equivalent(flags.tls.jwt, jwt, unknown)) {
            throw CommandFailure(name + " is already defined in " + context.places.clusters_file +
                                 "; set jwt-file there to sign in with this JWT");
        }
        if (!flags.tls.token.empty() && !jwt.empty()) {
            throw CommandFailure(name + " signs in with a JWT; remove its jwt-file from " +
                                 context.places.clusters_file + " to use an access token");
        }
        return Login{name, known->second};
    }
    if (flags.endpoints.empty())
        throw CommandFailure("cluster " + name + " is not defined yet; specify its --endpoint");
    Login login{name, {flags.endpoints, flags.tls}, true};
    login.cluster.tls.token.clear();  // The token is saved, not the name of its file.
    return login;
}

// `file` says which file the cluster's credential is in, as fields of the JSON output.
void finish_login(const Context& context, const Login& login, const std::string& identity,
                  nlohmann::json file) {
    const std::string fingerprint = login.view->fingerprint();
    const std::string saved = fingerprint_file_of(context.places.clusters_file, login.name);
    if (!fingerprint.empty()) {
        save_for_login(saved, fingerprint + '\n');
        if (!login.cluster.fingerprint.empty() && login.cluster.fingerprint != fingerprint) {
            context.say(login.name + " is now another cluster: its fingerprint changed from " +
                            login.cluster.fingerprint + " to " + fingerprint,
                        Tone::warning);
        }
    }
    if (login.is_new)
        add_named_cluster(context.places.clusters_file, context.places.home, login.name,
                          login.cluster);
    file.update({{"cluster", login.name}, {"identity", identity}});
    print_result(context, file, printable(identity),
                 printable("gavel --cluster " + login.name + " now authenticates as " + identity));
}

// Only the file's name is saved, because the platform replaces the JWT.
void log_in_with_jwt(const Context& context, const Login& login) {
    const std::string& path = login.cluster.tls.jwt;
    const auto status = login.read_access();
    std::error_code unknown;
    if (!std::filesystem::is_regular_file(path, unknown))
        throw CommandFailure(path + " is not a regular file, so later commands could not read it");
    finish_login(context, login, text_of(status, "identity"), {{"jwt_file", path}});
}

void log_in_with_token(const Context& context, const Login& login) {
    const std::string& given = context.flags.tls.token;
    const auto token = given.empty() ? read_typed_token(context) : read_access_token_file(given);
    if (!token) throw CommandFailure(token.error().what);

    const auto status = login.read_access(*token);
    if (!status.value("enabled", false))
        throw CommandFailure(
            "access control is not enabled on this cluster, so no access token is needed");
    if (!text_of(status, "proof").starts_with("token "))
        throw CommandFailure("the cluster does not recognise this access token");
    if (text_of(status, "identity") == "an invitation")
        throw CommandFailure(
            "this is a join token, not an access token; pass it to gaveld --join-token-file");

    const bool has_own_file = !login.is_new && !login.cluster.tls.token.empty();
    const std::string path = has_own_file ? login.cluster.tls.token
                                          : token_file_of(context.places.clusters_file, login.name);
    save_for_login(path, *token + '\n');
    finish_login(context, login, text_of(status, "identity"), {{"token_file", path}});
}

void log_in(const Context& context, const std::string& name) {
    if (context.places.clusters_file.empty())
        throw CommandFailure("gavel login requires HOME or XDG_CONFIG_HOME to be set");
    const auto login = find_login(context, name);
    if (login.cluster.tls.jwt.empty()) return log_in_with_token(context, login);
    log_in_with_jwt(context, login);
}

}  // namespace

void add_token_commands(Command& app) {
    auto& group = app.add_command("token", "Manage access tokens",
                                  {.group = HelpGroup::security,
                                   .examples = "gavel token create ci --ttl 720h --file ci.token\n"
                                               "gavel --token-file ci.token token rotate"});

    auto& create = group.add_command(
        "create", "Create an access token and print it; it cannot be shown again");
    auto& options = create.runs(create_token);
    create.add_argument("IDENTITY", options.name, "Identity that the token authenticates as");
    create.add_duration("--ttl", options.ttl, "Time until the token expires (default: never)",
                        std::chrono::seconds(1), std::chrono::hours(24 * 3'660));
    create.add_option("--note", options.note, "Description of the token's purpose");
    add_token_file(create, options);

    auto& ls = group.add_command(
        "ls", "List access tokens and join tokens, and when they were last used",
        {.footer = "Administrators see all tokens. Other callers see their own."});
    ls.add_name("IDENTITY", ls.runs(list_tokens), "List only this identity's tokens");

    add_token_rotate(group);

    auto& rm = group.add_command(
        "rm", "Revoke an access token or a join token",
        {.footer =
             "This also revokes the token's predecessor and successors from gavel token rotate.\n"
             "Revoking one of your own tokens needs no permission."});
    auto& revoked = rm.runs(revoke_token);
    rm.add_name("ID", revoked.name, "Token ID, as shown by gavel token ls")->required();
    add_revocation_options(
        rm, revoked.revocation,
        "Also end all sessions of the token's identity, and wait until their locks have passed on");
}

void add_invite_command(Command& members) {
    auto& command = members.add_command(
        "invite", "Create a join token that lets one new member join within an hour");
    auto& options = command.runs(invite_member);
    command.add_argument("NAME", options.name, "The --name of the joining member");
    add_token_file(command, options);
}

void add_login_command(Command& app) {
    auto& command = app.add_command(
        "login", "Save an access token or a JWT file for a named cluster",
        {.group = HelpGroup::security,
         .reach = Reach::own_choice,
         .examples = "gavel login prod --token-file ci.token\n"
                     "gavel login staging --endpoint https://n1.example.com --jwt-file job.jwt",
         .footer =
             "The access token is read from --token-file or standard input. With --jwt-file, "
             "gavel\n"
             "checks that it can sign in, and saves only the name of that file. The cluster's\n"
             "fingerprint is saved, too, and later commands refuse any other cluster."});
    command.add_option(
        "CLUSTER", command.runs(log_in),
        "Cluster name; for a new cluster, also pass --endpoint and any --ca and --cert");
}

}  // namespace gavel::cli
