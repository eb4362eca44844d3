#pragma once

#include <cstddef>
#include <iosfwd>
#include <map>
#include <string>
#include <vector>

#include "cli/client/endpoint.h"
#include "cli/client/failure.h"
#include "cli/client/target.h"
#include "cli/common/tone.h"
#include "cli/exit_code.h"

namespace gavel::cli {

enum class Format { table, json, jsonl, value };

// What one run of the tool was given: where it writes, how, and whom it talks to.
struct Context {
    std::ostream& out;  // Data.
    std::ostream& err;  // Messages.
    bool out_is_terminal = false;
    bool color = false;      // Of data.
    bool err_color = false;  // Of messages.
    Format format = Format::table;
    std::vector<Endpoint> endpoints{};
    std::string cluster{};               // Their name in config.toml, if any.
    std::vector<std::string> command{};  // What followed "--" or "--exec".
    std::map<std::string, std::string> command_variables{};
    // Of the `gavel lock` that this runs under; empty: of none.
    std::string held_lock{};
    std::string held_token{};
    std::string held_session{};
    std::string author{};                    // Of changes, unless another one is named.
    std::string (*find_author)() = nullptr;  // Where that is empty.
    bool is_dumb = false;                    // The terminal cannot move its cursor.
    // What the endpoints were found by.
    Target flags{};
    Target variables{};
    SearchPaths places{};
    std::size_t columns = 0;  // Of the terminal that data goes to; 0: there is no limit.
    // What the last complaint makes of exit_error, for those who ask for distinct codes.
    mutable int distinct_code = exit_error;

    // The environment that the command gets beside ours.
    std::map<std::string, std::string> for_command(std::map<std::string, std::string> own) const {
        own.insert(command_variables.begin(), command_variables.end());
        return own;
    }

    // One line on stderr.
    void say(const std::string& message, Tone tone = Tone::plain) const;
    std::string line_for(const std::string& message, Tone tone) const;
    // Says why and gives the exit code for it.
    int fail(const Failure& failure) const;
    int fail(const std::string& complaint, int distinct = exit_error) const;
};

}  // namespace gavel::cli
