#include "cli/arguments/command_tree.h"

#include <absl/strings/str_split.h>

#include <CLI/CLI.hpp>
#include <algorithm>

#include "base/text_format.h"
#include "cli/arguments/command.h"

namespace gavel::cli {

namespace {

// CLI11 joins a type and the descriptions of its checks with ':'; people need the type.
std::string type_of(const CLI::Option& option) {
    const std::string type = option.get_type_name();
    constexpr std::string_view address = "HOST:PORT";  // The one type that has a colon itself.
    return type.substr(0, type.find(':', type.starts_with(address) ? address.size() : 0));
}

// The choices are either the type, "a|b", or the description of a check, "TEXT:{a,b}".
std::vector<std::string> choices_of(const CLI::Option& option) {
    std::string type = option.get_type_name();
    if (const auto brace = type.find(":{"); brace != std::string::npos && type.ends_with('}')) {
        type = type.substr(brace + 2, type.size() - brace - 3);
        std::ranges::replace(type, ',', '|');
    }
    if (type.find('|') == std::string::npos) return {};
    return absl::StrSplit(type, '|');
}

Parameter parameter_of(const CLI::Option& option) {
    Parameter parameter{
        .help = option.get_description(),
        .required = option.get_required(),
        .repeatable = option.get_items_expected_max() > 1 || option.get_expected_max() > 1};
    for (const auto& name : option.get_snames()) parameter.flags.push_back("-" + name);
    for (const auto& name : option.get_lnames()) parameter.flags.push_back("--" + name);
    if (parameter.flags.empty()) {
        parameter.value = option.get_name(true);
    } else if (option.get_items_expected_max() > 0) {
        parameter.value = type_of(option);
    }
    parameter.choices = choices_of(option);
    return parameter;
}

std::string path_of(const CLI::App& app) {
    if (app.get_parent() == nullptr) return "";
    const std::string above = path_of(*app.get_parent());
    return (above.empty() ? "" : above + " ") + app.get_name();
}

std::string synopsis_with(const CommandNode& command, bool all_options) {
    std::string text = command.path;
    if (!command.commands.empty()) text += (text.empty() ? "" : " ") + std::string("COMMAND");
    for (const auto& argument : command.arguments) {
        const std::string shown = argument.value + (argument.repeatable ? "…" : "");
        text += argument.required ? " " + shown : " [" + shown + "]";
    }
    for (const auto& option : command.options) {
        if (option.flags.back() == "--help" || !(all_options || option.required)) continue;
        const std::string shown =
            option.flags.back() + (option.value.empty() ? "" : " " + option.value);
        text += option.required ? " " + shown : " [" + shown + "]" + (option.repeatable ? "…" : "");
    }
    if (!all_options) text += " [OPTIONS]";
    const std::string mark(command.details.child_mark);
    if (mark == "--")
        text += command.details.is_child_optional ? " [-- COMMAND [ARGUMENT…]]"
                                                  : " -- COMMAND [ARGUMENT…]";
    if (mark == "--exec") text += " [--exec COMMAND [ARGUMENT…]]";
    return text;
}

}  // namespace

std::string CommandNode::name() const {
    return path.empty() ? "gavel" : path.substr(path.rfind(' ') + 1);
}

const CommandNode* CommandNode::find(std::string_view word) const {
    const auto found = std::find_if(commands.begin(), commands.end(),
                                    [&](const CommandNode& each) { return each.name() == word; });
    return found == commands.end() ? nullptr : &*found;
}

CommandNode describe_commands(const CLI::App& app) {
    CommandNode node{
        .path = path_of(app), .help = app.get_description(), .details = as_command(app).details()};
    for (const auto* option : app.get_options()) {
        if (option->get_group().empty()) continue;  // CLI11 hides options this way.
        Parameter parameter = parameter_of(*option);
        auto& list = parameter.is_positional() ? node.arguments : node.options;
        list.push_back(std::move(parameter));
    }
    for (const auto* command : app.get_subcommands([](const CLI::App*) { return true; })) {
        node.commands.push_back(describe_commands(*command));
    }
    return node;
}

std::string Parameter::term() const {
    if (is_positional()) return value;
    return join_list(flags) + (value.empty() ? "" : " " + value);
}

std::string synopsis(const CommandNode& command) { return synopsis_with(command, true); }

std::string short_synopsis(const CommandNode& command) { return synopsis_with(command, false); }

}  // namespace gavel::cli
