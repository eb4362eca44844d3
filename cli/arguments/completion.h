#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/arguments/command_tree.h"
#include "cli/client/destination.h"

namespace gavel::cli {

// What can stand where a person pressed TAB.
struct Completion {
    enum class Kind {
        words,  // One of `candidates`.
        keys,   // These come from the cluster.
        locks,
        sessions,
        members,
        identities,
        policies,
        tokens,
        issuers,
        clusters,  // Of config.toml.
        file,
        command,  // A command of the user's, whose words begin at `command_from`.
        nothing,  // Free text.
    };
    struct Candidate {
        std::string word{};
        std::string help{};

        friend bool operator==(const Candidate&, const Candidate&) = default;
    };

    Kind kind = Kind::nothing;
    std::vector<Candidate> candidates{};
    std::string prefix{};   // What of the last word stands before the part to complete: "--key=".
    std::string partial{};  // That part, as far as it is typed.
    std::size_t command_from = 0;
    Target target{};  // As the words before it give it.
};

// `words` are those behind "gavel"; the last, which may be empty, is the one to complete. Pure.
Completion complete(const CommandNode& tree, const std::vector<std::string>& words);

// A command line, as far as it is typed, as a shell would split it.
struct CommandLine {
    // The last one is to be completed: empty behind a space.
    std::vector<std::string> words{std::string()};
    char open_quote = '\0';  // That it is in, if any.
    // How much of it bash leaves as it stands there: what is before an open quote, or else before
    // what follows the last of `breaks` that is neither quoted nor escaped.
    std::size_t kept = 0;
    bool redirects = false;  // It is the shell's, such as >file. Earlier such words are left out.
};
CommandLine split_command_line(std::string_view line, std::string_view breaks = {});

// A word so that bash takes it as one, within the quote that is open or without.
std::string quote_for_bash(std::string_view word, char open_quote);

// What of a value is known by its name and by the command: which names the cluster has for it.
Completion::Kind source_of(const CommandNode& command, const Parameter& parameter);

}  // namespace gavel::cli
