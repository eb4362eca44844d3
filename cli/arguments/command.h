#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "cli/arguments/command_details.h"
#include "cli/context.h"
#include "cli/exit_code.h"

namespace gavel::cli {

// Describes a command: its texts, its options, and the function that runs it. The parser, the help,
// the man pages and the completion are all derived from it. A parent owns its subcommands.
class Command : public CLI::App {
public:
    using Duration = std::chrono::milliseconds;

    Command(std::string name, std::string summary, const CommandDetails& details,
            Command* parent = nullptr);

    Command& add_command(std::string name, std::string summary, CommandDetails details = {});

    // The function returns an exit code, or nothing for success. It may throw a CommandFailure or a
    // UsageError.
    template <class Code>
    void runs(Code (*function)(const Context&)) {
        set_action(function);
    }
    // This is for a function with options. It returns them, so that they can be bound to the
    // command line. The function receives the `fixed` values as its further arguments.
    template <class Code, class Options, class... Parameters, class... Fixed>
    std::decay_t<Options>& runs(Code (*function)(const Context&, Options, Parameters...),
                                Fixed... fixed) {
        const auto options = std::make_shared<std::decay_t<Options>>();
        set_action([=](const Context& context) { return function(context, *options, fixed...); });
        return *options;
    }

    // This is for a class that is constructed from the context and the options, and has run().
    template <class Run, class Options>
    Options& runs() {
        return runs(+[](const Context& context, const Options& options) {
            return Run(context, options).run();
        });
    }

    // Adds a required positional argument.
    CLI::Option* add_argument(const std::string& name, std::string& value, const std::string& help);
    // Adds an option that names something. An empty value, as of a variable that is not set, is
    // refused, because it would pass for no option at all.
    CLI::Option* add_name(const std::string& flags, std::string& name, const std::string& help);
    CLI::Option* add_file(const std::string& flags, std::string& path, const std::string& help);
    // Adds an option for a revision, a token or a count: a whole number below 2^53.
    CLI::Option* add_number(const std::string& flags, std::optional<std::uint64_t>& number,
                            const std::string& help, std::uint64_t at_least = 0);
    CLI::Option* add_duration(const std::string& flags, std::optional<Duration>& duration,
                              const std::string& help, Duration at_least = Duration{0},
                              Duration at_most = std::chrono::hours{24 * 365});
    // Adds an option whose value is one of the names in `choices`.
    template <class Value>
    CLI::Option* add_choice(
        const std::string& flags, Value& value,
        const std::vector<std::pair<std::string, std::type_identity_t<Value>>>& choices,
        const std::string& help) {
        std::vector<std::string> names;
        for (const auto& choice : choices) names.push_back(choice.first);
        return add_choice(
            flags, names, [&value, choices](std::size_t at) { value = choices[at].second; }, help);
    }
    // Here `chosen` receives the position of the name.
    CLI::Option* add_choice(const std::string& flags, const std::vector<std::string>& names,
                            const std::function<void(std::size_t)>& chosen,
                            const std::string& help);
    // These add an option that may be repeated, with one value each time.
    CLI::Option* add_list(const std::string& flags, std::vector<std::string>& values,
                          const std::string& help);
    CLI::Option* add_each(const std::string& flags,
                          const std::function<void(const std::string&)>& take,
                          const std::string& help);

    // Reports that `what` is required, unless `is_given` holds once the options are read.
    void require_given(std::string what, std::function<bool()> is_given);

    // Makes the positional arguments of all subcommands refuse an empty word, and a slash in a name
    // that becomes one segment of a URL. A VALUE may be empty, and so may a PREFIX that only
    // filters.
    void validate_arguments();

    const CommandDetails& details() const { return details_; }
    // Returns the subcommand that the parser has reached, or else this command.
    const Command& selected() const;
    const std::function<int(const Context&)>& action() const { return action_; }

private:
    template <class Function>
    void set_action(Function function) {
        action_ = [function = std::move(function)](const Context& context) {
            if constexpr (std::is_void_v<decltype(function(context))>) {
                function(context);
                return exit_success;
            } else {
                return function(context);
            }
        };
    }

    CommandDetails details_;
    std::function<int(const Context&)> action_;
    std::vector<std::pair<std::string, std::function<bool()>>> requirements_;
};

// Every parser in the tree is a Command.
inline const Command& as_command(const CLI::App& app) { return dynamic_cast<const Command&>(app); }

// Validates an option that becomes a header field. Returns the error, or an empty string.
std::string check_printable(const std::string& text);

}  // namespace gavel::cli
