#pragma once

#include <cstdint>
#include <string_view>

namespace gavel::cli {

// These are the headings of `gavel --help`, in their order.
enum class HelpGroup : std::uint8_t { keys, locks, data, monitoring, cluster, security, other };

// Says whom a command contacts.
enum class Reach : std::uint8_t {
    cluster,        // Any member may respond, also a discovered one.
    given_members,  // The command is about the members at the endpoints, so no other may respond.
    own_choice,     // The command finds its endpoints itself, but the variables must be valid.
    none,           // The command works however wrong the endpoints or the file of clusters are.
};

// Holds what describes a command besides its name, summary and options. The texts are constants.
struct CommandDetails {
    HelpGroup group = HelpGroup::other;  // Only a top-level command is listed in a group.
    // A group lists its commands in the order of cli/commands.h, unless this names an earlier one.
    std::string_view listed_before{};
    Reach reach = Reach::cluster;    // A subcommand with the default has its parent's reach.
    std::string_view child_mark{};   // The command line of a child process follows this word.
    bool is_child_optional = false;  // This is for the mark "--". An --exec is always optional.
    // The runner says so if a response omitted entries that the caller may not read.
    bool reports_omissions = true;
    std::string_view examples{};  // There is one on each line.
    std::string_view footer{};    // This ends the help.
    std::string_view manual{};    // Only the man page has this paragraph.
};

}  // namespace gavel::cli
