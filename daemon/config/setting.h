#pragma once

#include <functional>
#include <optional>
#include <string>

#include "daemon/config/options.h"

namespace gavel::daemon {

// Describes one option, and converts between its text and its value. `--peer-listen` on the command
// line is GAVELD_PEER_LISTEN in the environment and `peer-listen` in the configuration file.
struct Setting {
    std::string name{};
    std::string type{};  // --help shows this as the value. It is empty for a switch.
    std::string help{};
    // Stores the value, or returns why the text is invalid.
    std::function<std::optional<std::string>(Options&, const std::string&)> set{};
    std::function<std::string(const Options&)> show{};

    bool is_switch() const { return type.empty(); }
    bool is_directory() const { return type == "DIR"; }
    bool is_socket() const { return type == "PATH"; }
    bool is_path() const { return is_directory() || is_socket() || type == "FILE"; }
};

}  // namespace gavel::daemon
