#include "cli/arguments/command.h"

#include <algorithm>

#include "base/text_format.h"
#include "cli/common/duration.h"
#include "cli/common/text.h"

namespace gavel::cli {

Command::Command(std::string name, std::string summary, const CommandDetails& details,
                 Command* parent)
    : CLI::App(std::move(summary), std::move(name), parent), details_(details) {
    callback([this] {
        for (const auto& [what, is_given] : requirements_) {
            if (!is_given()) throw CLI::RequiredError(what);
        }
    });
}

Command& Command::add_command(std::string name, std::string summary, CommandDetails details) {
    require_subcommand(1);
    if (details.reach == Reach::cluster) details.reach = details_.reach;
    const auto added =
        std::make_shared<Command>(std::move(name), std::move(summary), details, this);
    add_subcommand(added);
    return *added;
}

CLI::Option* Command::add_argument(const std::string& name, std::string& value,
                                   const std::string& help) {
    return add_option(name, value, help)->required();
}

CLI::Option* Command::add_name(const std::string& flags, std::string& name,
                               const std::string& help) {
    return add_option(flags, name, help)->check([](const std::string& text) {
        return std::string(text.empty() ? "must not be empty" : "");
    });
}

CLI::Option* Command::add_file(const std::string& flags, std::string& path,
                               const std::string& help) {
    return add_name(flags, path, help)->type_name("FILE");
}

CLI::Option* Command::add_number(const std::string& flags, std::optional<std::uint64_t>& number,
                                 const std::string& help, std::uint64_t at_least) {
    constexpr std::uint64_t number_max = (1ULL << 53U) - 1;  // JSON carries it exactly.
    const auto read = [&number, flags, at_least](const std::string& text) {
        const auto value = parse_integer(text);
        if (!value || *value < at_least || *value > number_max) {
            throw CLI::ValidationError(flags, "'" + text + "' is not an integer from " +
                                                  std::to_string(at_least) + " to 2^53 - 1");
        }
        number = value;
    };
    return add_option_function<std::string>(flags, read, help)->type_name("NUMBER");
}

CLI::Option* Command::add_duration(const std::string& flags, std::optional<Duration>& duration,
                                   const std::string& help, Duration at_least, Duration at_most) {
    const auto read = [&duration, flags, at_least, at_most](const std::string& text) {
        const auto parsed = parse_duration(text);
        if (!parsed) throw CLI::ValidationError(flags, parsed.error().text);
        if (*parsed < at_least || *parsed > at_most) {
            throw CLI::ValidationError(flags, text + " is not between " +
                                                  format_duration(at_least) + " and " +
                                                  format_duration(at_most));
        }
        duration = *parsed;
    };
    return add_option_function<std::string>(flags, read, help)->type_name("DURATION");
}

CLI::Option* Command::add_choice(const std::string& flags, const std::vector<std::string>& names,
                                 const std::function<void(std::size_t)>& chosen,
                                 const std::string& help) {
    const std::string list = join_list(names, "|");
    const auto read = [names, chosen, list](const std::string& text) {
        const auto found = std::ranges::find(names, text);
        if (found == names.end())
            throw CLI::ValidationError("'" + text + "' is not one of " + list);
        chosen(static_cast<std::size_t>(found - names.begin()));
    };
    return add_option_function<std::string>(flags, read, help)->type_name(list);
}

CLI::Option* Command::add_list(const std::string& flags, std::vector<std::string>& values,
                               const std::string& help) {
    return add_option(flags, values, help)->allow_extra_args(false);
}

CLI::Option* Command::add_each(const std::string& flags,
                               const std::function<void(const std::string&)>& take,
                               const std::string& help) {
    const auto read = [take](const std::vector<std::string>& texts) {
        for (const auto& text : texts) take(text);
    };
    return add_option_function<std::vector<std::string>>(flags, read, help)
        ->allow_extra_args(false);
}

void Command::require_given(std::string what, std::function<bool()> is_given) {
    requirements_.emplace_back(std::move(what), std::move(is_given));
}

void Command::validate_arguments() {
    for (CLI::App* nested : get_subcommands({}))
        dynamic_cast<Command&>(*nested).validate_arguments();
    for (CLI::Option* argument : get_options()) {
        const std::string name = argument->get_name();
        const bool is_filter = name == "PREFIX" && !argument->get_required();
        if (!argument->get_positional() || name == "VALUE" || is_filter) continue;
        const bool is_segment =
            name == "ID" || name == "IDENTITY" || name == "POLICY" || name == "ISSUER";
        argument->check([is_segment](const std::string& text) -> std::string {
            if (text.empty()) return "must not be empty";
            return is_segment && text.contains('/') ? "must not contain '/'" : "";
        });
    }
}

const Command& Command::selected() const {
    const auto reached = get_subcommands();
    return reached.empty() ? *this : as_command(*reached.front()).selected();
}

std::string check_printable(const std::string& text) {
    return text == printable(text) ? "" : "must not contain control characters";
}

}  // namespace gavel::cli
