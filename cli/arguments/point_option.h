#pragma once

#include <optional>
#include <string>

#include "cli/arguments/command.h"
#include "cli/client/points.h"
#include "cli/runner.h"

namespace gavel::cli {

// Adds an option for a revision, a time, an age or a tag. resolve_point() takes its value.
inline CLI::Option* add_point(Command& command, const std::string& flags,
                              std::optional<std::string>& point, const std::string& help) {
    const auto read = [&point, flags](const std::string& text) {
        try {
            point_for_api(text);
        } catch (const UsageError& error) {
            throw CLI::ValidationError(flags, error.message);
        }
        point = text;
    };
    return command.add_option_function<std::string>(flags, read, help)->type_name("POINT");
}

}  // namespace gavel::cli
