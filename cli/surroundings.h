#pragma once

#include <cstddef>
#include <iosfwd>
#include <string>

#include "cli/client/target.h"

namespace gavel::cli {

// Holds the tool's output streams and the parts of the environment that it reads. main() fills it
// from the process, and tests fill it directly.
struct Surroundings {
    std::ostream& out;
    std::ostream& err;
    bool out_is_terminal = false;
    bool err_is_terminal = false;
    bool no_color = false;       // NO_COLOR is set, or the terminal has no colours.
    std::string endpoints{};     // GAVEL_ENDPOINTS
    std::string cluster{};       // GAVEL_CLUSTER
    TlsFiles tls{};              // GAVEL_CA, GAVEL_CERT, and the variables for the other files
    std::string held_lock{};     // GAVEL_LOCK_NAME, which `gavel lock` sets for its command.
    std::string held_token{};    // GAVEL_LOCK_TOKEN
    std::string held_session{};  // GAVEL_SESSION
    std::string author{};        // GAVEL_AUTHOR
    // This supplies a missing `author`. Only a write calls it, because a directory service may be
    // slow.
    std::string (*find_author)() = nullptr;
    bool is_dumb = false;  // The terminal cannot move its cursor.
    SearchPaths places{};
    std::size_t columns = 0;    // This is the width of the terminal at `out`, or 0 if unknown.
    std::string exit_codes{};   // GAVEL_EXIT_CODES
    std::string traceparent{};  // TRACEPARENT

    Target target() const { return {split_endpoints(endpoints), cluster, tls}; }
};

}  // namespace gavel::cli
