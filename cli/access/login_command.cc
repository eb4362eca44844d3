// `gavel login` saves a token, or the name of a JWT file, for a named cluster. It defines the
// cluster if it is new.

#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>

#include "cli/client/api_call.h"
#include "cli/client/jwt_file.h"
#include "cli/client/named_clusters.h"
#include "cli/commands.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/files/atomic_file.h"
#include "cli/output/render.h"
#include "tls/token.h"

namespace gavel::cli {
namespace {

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

std::optional<Complaint> write_private(const std::filesystem::path& path, const std::string& text) {
    std::error_code ignored;  // Creating the file reports any error.
    std::filesystem::create_directories(path.parent_path().parent_path(), ignored);
    ::mkdir(path.parent_path().c_str(), 0700);
    auto file = AtomicFile::make(path);
    if (!file) return file.error();
    if (auto complaint = file->write(text)) return complaint;
    return file->finish();
}

struct Login {
    std::string name{};
    NamedCluster cluster{};
    bool is_new{};
};

Result<Login, Complaint> find_login(const Context& context, std::string name) {
    const Target& flags = context.flags;
    const auto all = read_named_clusters(context.places.clusters_file, context.places.home);
    if (!all) return all.error();
    if (name.empty()) name = flags.cluster.empty() ? context.variables.cluster : flags.cluster;
    if (name.empty()) name = all->default_name;
    if (!is_cluster_name(name))
        return Complaint{"specify a cluster name of 1 to 63 letters, digits, '-' or '_'"};
    const auto known = all->by_name.find(name);
    if (known != all->by_name.end()) {
        if (!flags.endpoints.empty() || flags.tls.any()) {
            return Complaint{name + " is already defined in " + context.places.clusters_file +
                             "; edit that file to change its endpoints or TLS files"};
        }
        const std::string& jwt = known->second.tls.jwt;
        std::error_code unknown;
        if (!flags.tls.jwt.empty() && !std::filesystem::equivalent(flags.tls.jwt, jwt, unknown)) {
            return Complaint{name + " is already defined in " + context.places.clusters_file +
                             "; set jwt-file there to sign in with this JWT"};
        }
        if (!flags.tls.token.empty() && !jwt.empty()) {
            return Complaint{name + " signs in with a JWT; remove its jwt-file from " +
                             context.places.clusters_file + " to use an access token"};
        }
        return Login{name, known->second};
    }
    if (flags.endpoints.empty())
        return Complaint{"cluster " + name + " is not defined yet; specify its --endpoint"};
    return Login{name, {flags.endpoints, flags.tls}, true};
}

// `file` says which file the cluster's credential is in, as fields of the JSON output.
int finish_login(const Context& context, const Login& login, const std::string& identity,
                 nlohmann::json file) {
    if (login.is_new) {
        if (const auto complaint = add_named_cluster(
                context.places.clusters_file, context.places.home, login.name, login.cluster))
            return context.fail(complaint->text);
    }
    if (context.format == Format::json || context.format == Format::jsonl) {
        file.update({{"cluster", login.name}, {"identity", identity}});
        print_json(context, file);
    } else if (context.format == Format::value) {
        context.out << printable(identity) << '\n';
    } else {
        context.out << printable("gavel --cluster " + login.name + " now authenticates as " +
                                 identity)
                    << '\n';
    }
    return exit_success;
}

// Only the file's name is saved, because the platform replaces the JWT.
int log_in_with_jwt(const Context& context, const Login& login) {
    const std::string& path = login.cluster.tls.jwt;
    const auto endpoints = choose_endpoints(login.cluster.endpoints, {}, login.cluster.tls);
    if (!endpoints) return context.fail(endpoints.error().text);
    Client client(*endpoints);
    const auto status = call_json(client, {.target = "/v1/access"});
    if (!status) return context.fail(status.error());
    std::error_code unknown;
    if (!std::filesystem::is_regular_file(path, unknown))
        return context.fail(path + " is not a regular file, so later commands could not read it");
    return finish_login(context, login, text_of(*status, "identity"), {{"jwt_file", path}});
}

int log_in_with_token(const Context& context, const Login& login) {
    const std::string& given = context.flags.tls.token;
    const auto token = given.empty() ? read_typed_token(context) : read_access_token_file(given);
    if (!token) return context.fail(token.error().what);

    auto endpoints = choose_endpoints(login.cluster.endpoints, {}, login.cluster.tls);
    if (!endpoints) return context.fail(endpoints.error().text);
    endpoints->front().credentials->token().pin(*token);
    Client client(*endpoints);
    const auto status = call_json(client, {.target = "/v1/access"});
    if (!status) return context.fail(status.error());
    if (!status->value("enabled", false))
        return context.fail(
            "access control is not enabled on this cluster, so no access token is needed");
    if (!text_of(*status, "proof").starts_with("token "))
        return context.fail("the cluster does not recognise this access token");
    if (text_of(*status, "identity") == "an invitation")
        return context.fail(
            "this is a join token, not an access token; pass it to gaveld --join-token-file");

    const bool has_own_file = !login.is_new && !login.cluster.tls.token.empty();
    const std::string path = has_own_file ? login.cluster.tls.token
                                          : token_file_of(context.places.clusters_file, login.name);
    if (const auto complaint = write_private(path, *token + '\n'))
        return context.fail(complaint->text);
    return finish_login(context, login, text_of(*status, "identity"), {{"token_file", path}});
}

int log_in(const Context& context, const std::string& name) {
    if (context.places.clusters_file.empty())
        return context.fail("gavel login requires HOME or XDG_CONFIG_HOME to be set");
    const auto login = find_login(context, name);
    if (!login) return context.fail(login.error().text);
    return login->cluster.tls.jwt.empty() ? log_in_with_token(context, *login)
                                          : log_in_with_jwt(context, *login);
}

}  // namespace

void add_login_command(CLI::App& app, Action& action) {
    auto name = std::make_shared<std::string>();
    auto* command =
        app.add_subcommand("login", "Save an access token or a JWT file for a named cluster");
    command->footer(
        "The access token is read from --token-file or standard input. With --jwt-file, gavel\n"
        "checks that it can sign in, and saves only the name of that file.");
    command->add_option(
        "CLUSTER", *name,
        "Cluster name; for a new cluster, also pass --endpoint and any --ca and --cert");
    command->callback(
        [&action, name] { action = [name](Context& context) { return log_in(context, *name); }; });
}

}  // namespace gavel::cli
