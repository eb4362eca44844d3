#include "daemon/config/parse_options.h"

#include <absl/strings/ascii.h>
#include <fnmatch.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <iomanip>
#include <sstream>

#include "base/command_line.h"
#include "base/text_format.h"
#include "base/utf8.h"
#include "daemon/config/help_text.h"
#include "daemon/config/option_paths.h"
#include "daemon/config/settings.h"
#include "statemachine/levels.h"
#include "statemachine/limits.h"
#include "tls/pem.h"
#include "toml++/toml.h"

namespace gavel::daemon {
namespace {

constexpr std::string_view variable_prefix = "GAVELD_";

using Given = GivenOption;
using GivenTexts = std::map<std::string, Given>;

std::string variable_of(const std::string& name) {
    std::string variable = std::string(variable_prefix) + absl::AsciiStrToUpper(name);
    std::ranges::replace(variable, '-', '_');
    return variable;
}

const Setting* find_setting(std::string_view name) {
    const auto found = std::ranges::find(settings(), name, &Setting::name);
    return found == settings().end() ? nullptr : &*found;
}

struct CommandLine {
    GivenTexts given{};
    std::string config{};
    bool print_config = false;
    bool check_config = false;
    std::optional<std::string> print{};
};

std::string help_text() {
    return R"(gaveld runs one member of a Gavel cluster, a lock and configuration service.

Usage:
  gaveld [OPTIONS]
  gaveld recover [OPTIONS]

)" + wrap_text(option_syntax(), "", 100) +
           render_help(option_help()) + R"(
Examples:
  # Run a single-member cluster on the loopback interface.
  gaveld --data-dir data

  # Write the files of three members with TLS and access control, and run the first.
  gavel init prod n1=gavel1.example n2=gavel2.example n3=gavel3.example
  gaveld --config prod/hosts/n1/gaveld.toml --data-dir /var/lib/gavel

  # Add a fourth member to that cluster.
  gavel --cluster prod member init n4=gavel4.example
  gaveld --config prod/hosts/n4/gaveld.toml --data-dir /var/lib/gavel

  # Validate a configuration file.
  gaveld --config /etc/gavel/gaveld.toml --check-config

To restore a backup, or to recover from a permanent loss of quorum, see gaveld recover --help.
)";
}

Result<CommandLine, ConfigError> parse_arguments(std::span<const std::string> arguments) {
    CommandLine line;
    CLI::App app;
    std::map<std::string, std::string> texts;
    for (const auto& setting : settings()) {
        if (setting.is_switch()) {
            app.add_flag("--" + setting.name + "{true}", texts[setting.name], setting.help);
        } else {
            app.add_option("--" + setting.name, texts[setting.name])->type_name(setting.value.type);
        }
    }
    app.add_option("--config", line.config)->type_name("FILE");
    app.add_flag("--print-config", line.print_config);
    app.add_flag("--check-config", line.check_config);
    app.set_version_flag("--version", "gaveld " GAVEL_VERSION " (format level " +
                                          std::to_string(statemachine::newest_level) + ")");
    try {
        parse_command_line(app, arguments);
    } catch (const CLI::CallForHelp&) {
        line.print = help_text();
    } catch (const CLI::CallForVersion&) {
        line.print = app.version() + '\n';
    } catch (const CLI::ParseError& error) {
        if (std::ranges::any_of(arguments, tls::holds_pem)) {
            return ConfigError{"expected the path of a file, not its content"};
        }
        return ConfigError{std::string(error.what()) + " (see gaveld --help)"};
    }
    for (const auto& setting : settings()) {
        const std::string flag = "--" + setting.name;
        if (app.count(flag) > 0) line.given[setting.name] = {texts[setting.name], flag};
    }
    return line;
}

// What Kubernetes sets in every container beside a Service called gaveld, or gaveld-something.
bool is_of_a_service(const std::string& variable, const std::string& text) {
    const auto fits = [](const char* pattern, const std::string& subject) {
        return ::fnmatch(pattern, subject.c_str(), FNM_EXTMATCH) == 0;
    };
    // GAVELD_PORT=7400 is somebody's guess at an option.
    return (variable.ends_with("_PORT") && fits("@(tcp|udp|sctp)://*", text)) ||
           fits("*_SERVICE_@(HOST|PORT|PORT_*)", variable) ||
           fits("*_PORT_[0-9]*_@(TCP|UDP|SCTP)?(_PROTO|_PORT|_ADDR)", variable);
}

Result<GivenTexts, ConfigError> read_environment(const Environment& environment) {
    std::map<std::string, std::string> names{{variable_of("config"), "config"}};
    for (const auto& setting : settings()) names[variable_of(setting.name)] = setting.name;

    GivenTexts given;
    for (const auto& [variable, text] : environment) {
        if (!variable.starts_with(variable_prefix)) continue;
        const auto known = names.find(variable);
        if (known == names.end() && is_of_a_service(variable, text)) continue;
        if (known == names.end()) return ConfigError{variable + ": unknown option"};
        // It usually comes from a template with a missing value, and the default may be unsafe.
        if (text.find_first_not_of(" \t") == std::string::npos)
            return ConfigError{variable + " is empty: give it a value, or unset it"};
        given[known->second] = {text, variable, OptionSource::environment};
    }
    return given;
}

// A value of the file as it would stand on the command line.
std::optional<std::string> text_of_toml(const toml::node& node) {
    if (const auto text = node.value_exact<std::string>()) return *text;
    if (const auto number = node.value_exact<std::int64_t>()) return std::to_string(*number);
    if (const auto truth = node.value_exact<bool>()) return *truth ? "true" : "false";
    const auto* list = node.as_array();
    if (list == nullptr) return std::nullopt;
    std::string joined;
    for (const auto& element : *list) {
        const auto number = element.value_exact<std::int64_t>();
        const auto text = number ? std::to_string(*number) : element.value_exact<std::string>();
        if (!text) return std::nullopt;
        joined += (joined.empty() ? "" : ",") + *text;
    }
    return joined;
}

// Reads a limited amount, because the path may name a device or a large file by mistake.
bool begins_as_utf8(const std::string& path) {
    std::string start(1U << 20U, '\0');
    std::ifstream file(path, std::ios::binary);
    start.resize(static_cast<std::size_t>(file.read(start.data(), std::ssize(start)).gcount()));
    return as_utf8(start).has_value();
}

// The parser takes an unquoted string for a malformed number or time, and reports that instead.
std::optional<std::string> explain_unquoted_value(const std::string& path, std::size_t number) {
    std::ifstream file(path);
    std::string line;
    for (std::size_t read = 0; read < number; ++read) {
        if (!std::getline(file, line)) return std::nullopt;
    }
    line.erase(std::min(line.find('#'), line.size()));
    std::erase_if(line, [](char c) { return c == ' ' || c == '\t' || c == '\r'; });
    const auto equals = line.find('=');
    const Setting* setting = find_setting(line.substr(0, equals));
    if (equals == std::string::npos || setting == nullptr) return std::nullopt;
    const std::string value = line.substr(equals + 1);
    const bool needs_no_quotes = value == "true" || value == "false" ||
                                 value.find_first_not_of("0123456789[],") == std::string::npos;
    if (needs_no_quotes || value.find_first_of("\"'") != std::string::npos) return std::nullopt;
    if (setting->is_switch()) return setting->name + ": expected true or false";
    return setting->name + ": the value must be in quotes: " + setting->name + " = \"...\"";
}

Result<GivenTexts, ConfigError> read_file(const std::string& path) {
    toml::table table;
    std::error_code unknown;
    if (std::filesystem::is_directory(path, unknown)) return ConfigError{path + ": is a directory"};
    if (std::filesystem::is_fifo(path, unknown)) {
        return ConfigError{
            path +
            ": is a pipe; the configuration must be a regular file, because SIGHUP reads it again"};
    }
    if (::access(path.c_str(), R_OK) != 0 && errno == EACCES) {
        return ConfigError{path + ": permission denied for the user that runs gaveld"};
    }
    try {
        table = toml::parse_file(path);
    } catch (const toml::parse_error& error) {
        if (!begins_as_utf8(path)) return ConfigError{path + ": " + not_utf8_text};
        const auto at = error.source().begin;
        return ConfigError{
            path + (at ? ":" + std::to_string(at.line) : "") + ": " +
            explain_unquoted_value(path, at.line).value_or(std::string(error.description()))};
    }
    GivenTexts given;
    for (const auto& [key, node] : table) {
        const std::string name(key.str());
        const std::string where =
            path + ":" + std::to_string(key.source().begin.line) + ": " + name;
        if (find_setting(name) == nullptr) return ConfigError{where + ": unknown option"};
        const auto text = text_of_toml(node);
        if (!text)
            return ConfigError{where +
                               ": expected a string, an integer, true, false, or an array of "
                               "strings and integers"};
        given[name] = {*text, where, OptionSource::file};
    }
    return given;
}

std::string value_in(const Environment& environment, const char* name) {
    const auto found = environment.find(name);
    return found == environment.end() ? std::string() : found->second;
}

std::filesystem::path standard_data_dir(const Environment& environment) {
    const auto value = [&](const char* name) { return value_in(environment, name); };
    if (const auto folders = value("STATE_DIRECTORY"); !folders.empty()) {
        return folders.substr(0, folders.find(':'));
    }
    if (const auto state = value("XDG_STATE_HOME"); !state.empty()) {
        return std::filesystem::path(state) / "gavel";
    }
    const auto home = value("HOME");
    return home.empty() ? std::filesystem::path()
                        : std::filesystem::path(home) / ".local/state/gavel";
}

// The unit gives a folder and no option, so that an older program starts under it, too. A folder
// with another name is that of a service which happens to start gaveld.
std::string in_folder_of_unit(const Environment& environment, const char* variable,
                              const char* name) {
    const std::string folders = value_in(environment, variable);
    const std::string folder = folders.substr(0, folders.find(':'));
    return folder.starts_with('/') && folder.ends_with("/gavel") ? folder + '/' + name : "";
}

// Only a file that is missing for certain is left out: one that cannot be read is an error.
Given standard_config(const Environment& environment) {
    constexpr const char* variable = "CONFIGURATION_DIRECTORY";
    const std::string path = in_folder_of_unit(environment, variable, "gaveld.toml");
    std::error_code unknown;
    const auto type = std::filesystem::symlink_status(path, unknown).type();
    return type == std::filesystem::file_type::not_found ? Given{} : Given{path, variable};
}

void add_variable(std::string_view entry, Environment& environment) {
    const auto equals = entry.find('=');
    if (equals == std::string_view::npos) return;
    environment.emplace(entry.substr(0, equals), entry.substr(equals + 1));
}

std::string name_of_host() {
    std::array<char, host_bytes_max + 2> name{};
    return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

Result<void, ConfigError> check_together(const Options& options) {
    if (options.data_dir.empty()) {
        return ConfigError{
            "--data-dir is required: it is empty, or neither STATE_DIRECTORY nor HOME is set to "
            "provide a default"};
    }
    if (options.protocol.election_timeout_ms < 2 * options.protocol.heartbeat_ms) {
        return ConfigError{"--election-timeout must be at least twice --heartbeat"};
    }
    if (!options.join.empty() && !options.initial_cluster &&
        (options.alpha || options.cluster_token)) {
        return ConfigError{
            "--join cannot be combined with --alpha or --cluster-token unless --initial-cluster is "
            "set: a joining member gets both from the cluster"};
    }
    if (!options.join.empty() && options.initial_cluster &&
        split_list(*options.initial_cluster).size() == 1) {
        return ConfigError{
            "--join cannot be combined with an --initial-cluster of one member: after losing its "
            "data directory, that member would bootstrap a second cluster"};
    }
    if (options.listen == options.peer_listen) {
        return ConfigError{"--listen and --peer-listen must differ, but both are " +
                           to_string(options.listen)};
    }
    if (options.consul_listen == options.listen || options.consul_listen == options.peer_listen) {
        return ConfigError{"--consul-listen needs its own port: " +
                           to_string(*options.consul_listen) + " is used by another listener"};
    }
    if (!options.consul_socket.empty() && options.consul_socket == options.socket) {
        return ConfigError{"--consul-listen needs its own socket: " + options.socket +
                           " is used by --socket"};
    }
    if (!options.access.first_token_file.empty() && !options.access.is_required) {
        return ConfigError{"--first-token-file requires --require-access"};
    }
    if (options.access.first_token_digest &&
        (!options.access.is_required || !options.access.first_token_file.empty())) {
        return ConfigError{
            "--first-token-digest requires --require-access, and excludes --first-token-file"};
    }
    if (!options.access.join_token_file.empty() && !options.joins_by_tls &&
        !std::ranges::all_of(options.join, is_loopback)) {
        return ConfigError{
            "--join-token-file requires --join https://…, because a join token is not sent to "
            "another host without TLS"};
    }
    return check_tls(options);
}

std::string toml_string(const std::string& text) {
    std::ostringstream out;
    out << toml::value<std::string>(text);
    return out.str();
}

// In the form of the file that --config reads.
std::string render_config(Options options, const GivenTexts& given, const Given& config) {
    std::ostringstream out;
    if (!config.text.empty()) out << "# read " << config.text << " (" << config.where << ")\n";
    for (const auto& setting : settings_of(options)) {
        std::string text = setting.value.show();
        // In a file, a relative path would no longer refer to the working directory.
        std::error_code ignored;
        if (setting.is_path() && !text.empty())
            text = std::filesystem::absolute(text, ignored).string();
        const auto found = given.find(setting.name);
        const std::string value = setting.is_switch() ? text : toml_string(text);
        // A member that joins or has its directory gets these from there, not from the default.
        const bool is_open =
            found == given.end() && (setting.name == "name" || setting.name == "alpha");
        const bool is_emptied = found != given.end() && found->second.text.empty();
        out << ((text.empty() && !is_emptied) || is_open ? "# " : "") << std::left << std::setw(44)
            << setting.name + " = " + value << "  # "
            << (found == given.end() ? "default" : found->second.where) << '\n';
    }
    return out.str();
}

Result<void, ConfigError> set_all(const GivenTexts& given, Options& options) {
    for (const auto& setting : settings_of(options)) {
        const auto found = given.find(setting.name);
        if (found == given.end()) continue;
        const auto& [text, where, source] = found->second;
        if (const auto wrong = setting.value.set(text)) {
            const bool may_be_a_key = tls::holds_pem(text);
            return ConfigError{
                where + ": '" + (may_be_a_key ? "-----BEGIN…" : text) +
                "' is invalid: " + environment_file_mistake(found->second).value_or(*wrong)};
        }
    }
    return {};
}

// Resolves the paths in `options`. Those that `stronger` overrides will not be used, so the file
// system is not consulted for them.
Result<void, ConfigError> resolve_paths(GivenTexts& options, const GivenTexts& stronger,
                                        const PathBases& bases) {
    for (auto& [name, given] : options) {
        const Setting* setting = find_setting(name);
        if (setting == nullptr || !setting->is_path()) continue;
        // Earlier versions accepted only absolute paths for the socket.
        if (stronger.contains(name) || setting->is_socket()) {
            const auto path = resolve_path(given, bases);
            if (!path && !stronger.contains(name)) return path.error();
            if (path) given.text = *path;
            continue;
        }
        const auto resolved = resolve_unambiguous_path(given, bases, setting->is_directory());
        if (!resolved) return resolved.error();
        given.text = *resolved;
    }
    return {};
}

}  // namespace

Environment environment_of_process() {
    Environment found;
    for (char** entry = environ; *entry != nullptr; ++entry) add_variable(*entry, found);
    return found;
}

Environment take_environment_of_reload(const Environment& in_force) {
    const std::string path = in_folder_of_unit(in_force, "RUNTIME_DIRECTORY", "environment");
    std::ifstream noted(path);
    if (noted) ::unlink(path.c_str());
    Environment found;
    for (std::string entry; std::getline(noted, entry, '\0');) add_variable(entry, found);
    return found.empty() ? in_force : found;
}

Result<Invocation, ConfigError> parse_options(std::span<const std::string> arguments,
                                              const Environment& environment) {
    auto line = parse_arguments(arguments);
    if (line.has_error()) return line.error();
    if (line->print) return Invocation{.options = {}, .print = line->print};

    const auto from_environment = read_environment(environment);
    if (from_environment.has_error()) return from_environment.error();
    Given config{line->config, "--config"};
    if (const auto named = from_environment->find("config");
        config.text.empty() && named != from_environment->end()) {
        config = named->second;
    }
    if (config.text.empty()) config = standard_config(environment);
    Invocation invocation{.only_checks = line->check_config};
    PathBases bases{.home = value_in(environment, "HOME")};
    const auto config_path = resolve_unambiguous_path(config, bases, false);
    if (!config_path) return config_path.error();
    config.text = *config_path;
    std::error_code ignored;
    // Links are resolved, so that `..` has one meaning. The file itself may be a link into a
    // directory that is replaced, as in a Kubernetes ConfigMap.
    bases.config_directory = std::filesystem::absolute(config.text, ignored).parent_path();
    if (auto real = std::filesystem::canonical(bases.config_directory, ignored); !real.empty())
        bases.config_directory = std::move(real);

    GivenTexts given = line->given;  // What is there already stays: insert() replaces nothing.
    if (const auto resolved = resolve_paths(given, {}, bases); !resolved) return resolved.error();
    // What is given elsewhere, too, and so does not count, is checked all the same.
    const auto add = [&](GivenTexts weaker) {
        if (auto resolved = resolve_paths(weaker, given, bases); !resolved) return resolved;
        Options unused;
        given.insert(weaker.begin(), weaker.end());
        return set_all(weaker, unused);
    };
    if (const auto added = add(*from_environment); added.has_error()) return added.error();
    if (!config.text.empty()) {
        const auto from_file = read_file(config.text);
        if (from_file.has_error()) return from_file.error();
        if (const auto added = add(*from_file); added.has_error()) return added.error();
    }

    invocation.options.host_name = name_of_host();
    invocation.options.has_distinct_exit_codes =
        value_in(environment, "GAVEL_EXIT_CODES") == "distinct";
    invocation.options.data_dir = standard_data_dir(environment);
    invocation.options.socket = in_folder_of_unit(environment, "RUNTIME_DIRECTORY", "gaveld.sock");
    if (const auto applied = set_all(given, invocation.options); applied.has_error()) {
        return applied.error();
    }
    if (const auto checked = check_together(invocation.options); checked.has_error()) {
        return checked.error();
    }
    if (invocation.options.advertise.empty()) {
        const bool is_secure = invocation.options.tls.clients.mode() == api::TlsMode::require;
        const std::string url = to_string(ClientUrl{invocation.options.listen, is_secure});
        // The other members could not read what they are told of this one.
        if (url.size() <= statemachine::label_bytes_max) invocation.options.advertise = url;
    }
    if (line->print_config) {
        invocation.print = render_config(invocation.options, given, config);
    }
    return invocation;
}

}  // namespace gavel::daemon
