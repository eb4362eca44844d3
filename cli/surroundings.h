#pragma once

#include <cstddef>
#include <iosfwd>
#include <string>
#include <vector>

#include "cli/client/destination.h"

namespace gavel::cli {

// Holds the tool's output streams and the parts of the environment that it reads. main() fills it
// from the process, and tests fill it directly.
struct Surroundings {
    std::ostream& out;  // This is for data.
    std::ostream& err;  // This is for messages.
    bool out_is_terminal = false;
    bool err_is_terminal = false;
    bool no_color = false;        // NO_COLOR is set, or the terminal has no colours.
    std::string endpoint_list{};  // GAVEL_ENDPOINTS
    std::string cluster_name{};   // GAVEL_CLUSTER
    TlsFiles tls{};               // GAVEL_CA, GAVEL_CERT, and the variables for the other files
    std::string held_lock{};      // GAVEL_LOCK_NAME, which `gavel lock` sets for its command.
    std::string held_token{};     // GAVEL_LOCK_TOKEN
    std::string held_session{};   // GAVEL_SESSION
    std::string author{};         // GAVEL_AUTHOR
    // This supplies a missing `author`. Only a write calls it, because a directory service may be
    // slow.
    std::string (*find_author)() = nullptr;
    bool is_dumb = false;  // The terminal cannot move its cursor.
    SearchPaths places{};
    std::size_t columns = 0;       // This is the width of the terminal at `out`, or 0 if unknown.
    std::string exit_codes{};      // GAVEL_EXIT_CODES
    std::string traceparent{};     // TRACEPARENT
    std::string fingerprint{};     // GAVEL_CLUSTER_FINGERPRINT
    std::string discover{};        // GAVEL_DISCOVER
    std::string discovery_file{};  // GAVEL_DISCOVERY_FILE
    std::vector<std::string> enclosing_sessions{};  // GAVEL_ENCLOSING_SESSIONS
    std::vector<std::string> blank_variables{};     // These are set, but empty or blank.

    Target target() const {
        return {split_endpoints(endpoint_list), cluster_name, tls, fingerprint};
    }
};

}  // namespace gavel::cli
