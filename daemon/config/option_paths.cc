#include "daemon/config/option_paths.h"

#include "daemon/startup/join.h"
#include "persistence/folder.h"
#include "tls/pem.h"
#include "tls/token.h"

namespace gavel::daemon {
namespace {

namespace fs = std::filesystem;

// A key or a token that was pasted in place of a path must not appear in a message.
bool can_be_path(const std::string& text) {
    return !text.empty() && !text.contains('\0') && !tls::holds_pem(text) &&
           tls::redact_secrets(text) == text;
}

// A data directory counts only if it holds any part of a member, or is a dangling link: its volume
// may only be unmounted.
bool is_present(const fs::path& path, bool is_directory) {
    std::error_code ignored;
    if (!fs::exists(fs::symlink_status(path, ignored))) return false;
    if (!is_directory || !fs::exists(path, ignored)) return true;
    return !persistence::lacks_environment(path, "log") ||
           !persistence::lacks_environment(path, "state") ||
           persistence::has_rows(path / "state") || is_joining(path);
}

}  // namespace

std::optional<std::string> environment_file_mistake(const GivenOption& given) {
    const std::string& text = given.text;
    if (given.source != OptionSource::environment) return std::nullopt;
    if (text.contains('\r')) {
        return "the value contains a carriage return; save the environment file with Unix line "
               "endings";
    }
    if (text.starts_with('"') || text.starts_with('\'')) {
        return "the value includes quotes; remove them (docker --env-file does not)";
    }
    return std::nullopt;
}

Result<std::string, ConfigError> resolve_path(const GivenOption& given, const PathBases& bases) {
    const std::string& text = given.text;
    using boost::system::in_place_value;  // A string alone could also initialise the error.
    if (!can_be_path(text)) return {in_place_value, text};
    if (const auto mistake = environment_file_mistake(given)) {
        return ConfigError{given.where + ": " + *mistake};
    }
    if (text == "~" || text.starts_with("~/")) {
        if (!bases.home.empty()) return {in_place_value, bases.home + text.substr(1)};
        return ConfigError{given.where +
                           ": cannot expand ~, because HOME is not set; use an absolute path"};
    }
    return {in_place_value,
            given.source == OptionSource::file ? (bases.config_directory / text).string() : text};
}

Result<std::string, ConfigError> resolve_unambiguous_path(const GivenOption& given,
                                                          const PathBases& bases,
                                                          bool is_directory) {
    auto resolved = resolve_path(given, bases);
    if (!resolved || *resolved == given.text) return resolved;

    // The data directory's path is normalised before it is used, so the same is checked here.
    const auto as_used = [is_directory](const fs::path& path) {
        return is_directory ? persistence::plain(path) : path;
    };
    std::error_code ignored;
    const fs::path literal = as_used(fs::absolute(given.text, ignored));
    if (!is_present(literal, is_directory) || literal == as_used(*resolved) ||
        fs::equivalent(literal, as_used(*resolved), ignored)) {
        return resolved;
    }
    return ConfigError{given.where + ": '" + given.text + "' is ambiguous: it means " + *resolved +
                       ", but gaveld 0.2.0 and earlier used " + literal.string() +
                       ", which exists; set the absolute path of the correct one"};
}

}  // namespace gavel::daemon
