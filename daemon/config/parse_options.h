#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "daemon/config/options.h"

// Reads Options from the command line, the environment and the configuration file.
namespace gavel::daemon {

using Environment = std::map<std::string, std::string>;
Environment environment_of_process();
// Returns the environment that the systemd unit has saved for this reload, and deletes its file.
// Without such a file, it returns `in_force`.
Environment take_environment_of_reload(const Environment& in_force);

// What a command line requests: to run a member, to check the options, or to print a text and exit.
struct Invocation {
    Options options{};
    std::optional<std::string> print{};
    bool only_checks = false;
};

// `arguments` excludes the program's name. A flag overrides a GAVELD_… variable, which overrides
// the file that --config names.
Result<Invocation, ConfigError> parse_options(std::span<const std::string> arguments,
                                              const Environment& environment);

}  // namespace gavel::daemon
