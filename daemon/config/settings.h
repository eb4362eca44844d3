#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "daemon/config/help_text.h"
#include "daemon/config/options.h"

namespace gavel::daemon {

// One option: how it is spelt, and how its text becomes a value and back. `--peer-listen` on the
// command line is GAVELD_PEER_LISTEN in the environment and `peer-listen` in the file.
struct Setting {
    std::string name{};
    std::string type{};  // Of its value, for --help. Empty: a switch.
    std::string help{};
    // Gives what is wrong with the text, or nothing.
    std::function<std::optional<std::string>(Options&, const std::string&)> set{};
    std::function<std::string(const Options&)> show{};

    bool is_switch() const { return type.empty(); }
    bool is_directory() const { return type == "DIR"; }
    bool is_socket() const { return type == "PATH"; }
    bool is_path() const { return is_directory() || is_socket() || type == "FILE"; }
};

const std::vector<Setting>& settings();
// All of gaveld's options with their defaults, for --help and the manual page.
std::vector<HelpGroup> option_help();
// Explains where options can be set and how their values are written.
std::string_view option_syntax();
// The names of those that differ, and that SIGHUP does not take over.
std::vector<std::string> changes_that_need_a_restart(const Options& running, const Options& read);

// Of a value that is a list, with commas between.
std::vector<std::string> entries_of(std::string_view text);
std::string joined(const std::vector<std::string>& names);

}  // namespace gavel::daemon
