#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "base/address.h"
#include "base/result.h"

// Resolves the paths in options, so that the configuration file means the same in every working
// directory.
namespace gavel::daemon {

enum class OptionSource : std::uint8_t { command_line, environment, file };

// The text of an option and where it was found.
struct GivenOption {
    std::string text{};
    std::string where{};  // Messages use this to name the source.
    OptionSource source = OptionSource::command_line;
};

struct PathBases {
    std::string home{};                        // This is empty if HOME is not set.
    std::filesystem::path config_directory{};  // This path is absolute.
};

// Explains quotes or a carriage return that an environment file has left in a value.
std::optional<std::string> environment_file_mistake(const GivenOption& given);

// Expands `~/`, and resolves a relative path of the configuration file against that file's
// directory. A text that cannot be a path is returned unchanged, for the option to reject.
Result<std::string, ConfigError> resolve_path(const GivenOption& given, const PathBases& bases);

// Like resolve_path(), but rejects the option if something else exists at its literal path. Version
// 0.2.0 and earlier took every path literally and relative to the working directory, so a member
// could otherwise start empty next to its data.
Result<std::string, ConfigError> resolve_unambiguous_path(const GivenOption& given,
                                                          const PathBases& bases,
                                                          bool is_directory);

}  // namespace gavel::daemon
