#include "daemon/recover/next_steps.h"

#include <string_view>

#include "api/durations.h"
#include "base/address.h"
#include "daemon/logging/complaint.h"
#include "net/sockets.h"
#include "persistence/folder.h"

namespace gavel::daemon {
namespace {

namespace fs = std::filesystem;

constexpr std::uint16_t client_port = 7400;
constexpr const char* continued = " \\\n            ";

// The data directory is the one place that the member is known to be able to write to.
std::string quoted_socket_path(const fs::path& folder) {
    std::error_code ignored;
    const std::string path =
        (persistence::plain(fs::absolute(folder, ignored)) / "gaveld.sock").string();
    return path.size() <= net::socket_path_bytes_max ? shell_quote(path) : "\"$HOME\"/gaveld.sock";
}

// The paths are those that `gavel cert` creates.
std::string tls_options(const std::string& name, bool requires_access) {
    const std::string files = "certs/members/" + name;
    return "--tls-cert " + files + ".crt --tls-key " + files + ".key" + continued +
           "--tls-client-ca certs/client-ca.crt" +
           (requires_access ? " --tls-client optional" : "") + continued + "--peer-cert " + files +
           ".crt --peer-key " + files + ".key --peer-ca certs/member-ca.crt";
}

}  // namespace

RecoveredAccess recovered_access(const statemachine::AccessState& old, bool is_kept) {
    if (!is_kept) return RecoveredAccess::reset;
    if (!old.is_on()) return RecoveredAccess::off;
    return old.is_narrowed() ? RecoveredAccess::restricted : RecoveredAccess::unrestricted;
}

std::string shell_quote(const std::string& text) {
    constexpr std::string_view plain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+.,/:@%";
    if (!text.empty() && text.find_first_not_of(plain) == std::string::npos) return text;
    std::string quoted = "'";
    for (const char c : one_line(text)) quoted += c == '\'' ? "'\\''" : std::string(1, c);
    return quoted + '\'';
}

std::string create_instructions(const std::string& old_cluster_id,
                                const statemachine::AccessState& old) {
    const std::string options =
        "\n    --make-cluster DIRECTORY --peer-address HOST:PORT --accept-loss " + old_cluster_id;
    const std::string text =
        "To create a new cluster, run this command again with these options added:\n" + options;
    if (!old.is_narrowed()) {
        return text +
               " --access reset\n\nThis state gives every client full access, and --access reset "
               "admits only the Unix socket.\nFor a cluster without access control, use --access "
               "open instead.\n";
    }
    return text +
           " --access keep\n\nTo discard the identities, access tokens and policies, use --access "
           "reset instead.\n";
}

std::string created_text(const fs::path& folder, const persistence::Identity& made,
                         statemachine::Revision base, statemachine::DurationMs lock_pause) {
    const std::string pause =
        lock_pause == 0 ? ""
                        : "It grants no locks in its first " +
                              api::format_duration(std::chrono::milliseconds(lock_pause)) +
                              ", so that the holders of the old cluster can stop.\n";
    return "Created " + one_line(folder.string()) + ": member " + std::to_string(made.member) +
           " (" + made.name + "), the only member of cluster " + made.cluster_id +
           ", at format level " + std::to_string(made.format_level) +
           ".\nAll of its revisions and fencing tokens are above " + std::to_string(base) + ".\n" +
           pause + "\nNext steps\n";
}

std::string start_instructions(const fs::path& folder, const persistence::Identity& made,
                               RecoveredAccess access) {
    const auto parsed = parse_address(made.peer_address);
    const Address peer = parsed ? *parsed : Address{"127.0.0.1", 0};
    Address listen{peer.host, client_port};
    if (listen == peer) ++listen.port;
    // With unrestricted anonymous access, --require-access would keep the member from serving.
    const bool requires_access =
        access == RecoveredAccess::restricted || access == RecoveredAccess::reset;

    std::string command = "        gaveld --data-dir " + shell_quote(folder.string()) +
                          " --peer-listen " + shell_quote(made.peer_address) + " --listen " +
                          shell_quote(to_string(listen));
    if (access != RecoveredAccess::off) {
        command += continued + ("--socket " + quoted_socket_path(folder)) +
                   (requires_access ? " --require-access" : "");
    }
    std::string text =
        "    - Start the member. If the old cluster used TLS, use this command with the paths of "
        "your\n      certificates:\n" +
        command + continued + tls_options(made.name, requires_access) +
        "\n      Otherwise use this one, which does not encrypt any traffic:\n" + command +
        (is_loopback(peer) ? "\n" : " --insecure-listen\n");
    if (access == RecoveredAccess::reset) {
        text +=
            "    - Create policies, identities and access tokens over the Unix socket "
            "(docs/access.md):\n        export GAVEL_ENDPOINTS=unix:" +
            quoted_socket_path(folder) + '\n';
    }
    if (access != RecoveredAccess::off) {
        text += "    - Create a join token for each further member with gavel member invite.\n";
    }
    return text;
}

}  // namespace gavel::daemon
