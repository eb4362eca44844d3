#pragma once

#include <algorithm>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "alarms/alarm.h"
#include "base/text_format.h"
#include "daemon/config/options.h"

// The table of gaveld's options. The flags, variables, file keys and help are derived from it.
namespace gavel::daemon {

using OptionError = std::optional<std::string>;

// Converts between the text of an option and its field in one Options object.
struct Binding {
    std::string type{};  // --help shows this as the value. It is empty for a switch.
    // Stores the value, or returns why the text is invalid.
    std::function<OptionError(const std::string&)> set{};
    std::function<std::string()> show{};
    std::string range{};  // This sentence follows the help.
};

// `--peer-listen` on the command line is GAVELD_PEER_LISTEN in the environment and `peer-listen` in
// the configuration file.
struct Setting {
    std::string name{};
    std::string help{};
    Binding value{};

    bool is_switch() const { return value.type.empty(); }
    bool is_directory() const { return value.type == "DIR"; }
    bool is_socket() const { return value.type == "PATH"; }
    bool is_path() const { return is_directory() || is_socket() || value.type == "FILE"; }
};

struct SettingGroup {
    std::string title{};
    std::vector<Setting> settings{};
};

// The results refer to `options`, which must outlive them.
std::vector<SettingGroup> setting_groups(Options& options);
std::vector<Setting> settings_of(Options& options);
std::vector<Setting> tls_settings(TlsConfig& tls);
std::vector<Setting> access_settings(AccessConfig& access, api::AccessOptions& http);

// Returns the settings of the default options, for callers that set no value.
const std::vector<Setting>& settings();

// Rejects missing or contradictory TLS options, and listeners that are open to other hosts without
// protection. It reads no file.
Result<void, ConfigError> check_tls(const Options& options);

// Returns an alarm for each listener that check_tls() accepts only because of --insecure-listen.
std::vector<Alarm> open_listener_alarms(const Options& options);

// Returns the names of the options that differ, and that SIGHUP does not apply.
std::vector<std::string> changes_that_need_a_restart(Options running, Options read);

// Binds the first argument of a function that sets or shows an option.
template <class Field, class Function>
auto with_field(Field& field, Function function) {
    return std::bind_front(function, std::ref(field));
}

// An optional field without a value is shown as an empty text.
template <class Field>
Binding bind_choice(
    Field& field, const std::type_identity_t<std::vector<std::pair<std::string, Field>>>& choices) {
    std::vector<std::string> names;
    names.reserve(choices.size());
    for (const auto& [name, value] : choices) names.push_back(name);
    std::string expected = "expected " + join_list(names);
    expected.replace(expected.rfind(','), 1, " or");

    const auto set = [&field, choices, expected](const std::string& text) -> OptionError {
        const auto found = std::ranges::find(choices, text, &std::pair<std::string, Field>::first);
        if (found == choices.end()) return expected;
        field = found->second;
        return std::nullopt;
    };
    const auto show = [&field, choices] {
        const auto found =
            std::ranges::find(choices, field, &std::pair<std::string, Field>::second);
        return found == choices.end() ? std::string() : found->first;
    };
    return {join_list(names, "|"), set, show};
}

template <class Field, class Enum>
Binding bind_enum(Field& field, std::initializer_list<Enum> values) {
    std::vector<std::pair<std::string, Field>> choices;
    for (const Enum value : values) choices.emplace_back(to_string(value), value);
    return bind_choice(field, std::move(choices));
}

inline Binding with_type(const char* type, Binding binding) {
    binding.type = type;
    return binding;
}

inline Binding bind_switch(bool& field) {
    return with_type("", bind_choice(field, {{"true", true}, {"false", false}}));
}

// The field is a string, or an optional one that is shown as `fallback` while it has no value.
template <class Field>
Binding bind_text(const char* type, Field& field, OptionError (*check)(const std::string&),
                  std::string_view fallback = {}) {
    const auto set = [&field, check](const std::string& text) {
        OptionError error = check(text);
        if (!error) field = text;
        return error;
    };
    return {type, set,
            [&field, fallback] { return std::optional(field).value_or(std::string(fallback)); }};
}

template <class IsValid>
Binding bind_list(const char* type, std::vector<std::string>& field, IsValid is_valid,
                  const char* expected) {
    const auto set = [&field, is_valid, expected](const std::string& text) {
        field = split_list(text);
        return std::ranges::all_of(field, is_valid) ? OptionError() : expected;
    };
    return {type, set, [&field] { return join_list(field, ","); }};
}

}  // namespace gavel::daemon
