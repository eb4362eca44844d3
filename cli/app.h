#pragma once

#include <cstddef>
#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

#include "cli/arguments/command_tree.h"
#include "cli/arguments/command_words.h"
#include "cli/client/target.h"

namespace gavel::cli {

// Where the tool's output goes and what of the environment it heeds.
struct Surroundings {
    std::ostream& out;
    std::ostream& err;
    bool out_is_terminal = false;
    bool err_is_terminal = false;
    bool no_color = false;       // NO_COLOR, or a terminal that has none.
    std::string endpoints{};     // GAVEL_ENDPOINTS
    std::string cluster{};       // GAVEL_CLUSTER
    TlsFiles tls{};              // GAVEL_CA, GAVEL_CERT, GAVEL_CERT_KEY, GAVEL_TOKEN_FILE
    std::string held_lock{};     // GAVEL_LOCK_NAME, of a command that `gavel lock` runs.
    std::string held_token{};    // GAVEL_LOCK_TOKEN
    std::string held_session{};  // GAVEL_SESSION
    std::string author{};        // GAVEL_AUTHOR
    // Without that. Only for a change, since a directory service may be slow.
    std::string (*find_author)() = nullptr;
    bool is_dumb = false;  // The terminal cannot move its cursor.
    SearchPaths places{};
    std::size_t columns = 0;    // Of the terminal that `out` is; 0: none, or not known.
    std::string exit_codes{};   // GAVEL_EXIT_CODES
    std::string traceparent{};  // TRACEPARENT

    Target target() const { return {split_endpoints(endpoints), cluster, tls}; }
};

// The whole tool: reads the arguments (without the program's name), runs what they ask for, and
// returns the exit code.
int run_gavel(const std::vector<std::string>& arguments, const Surroundings& surroundings);

// As run_gavel() reads them.
Result<CommandWords, Complaint> read_gavel_words(const std::vector<std::string>& arguments);

// Every command that there is.
CommandNode describe_gavel();

}  // namespace gavel::cli
