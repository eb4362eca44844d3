#include "daemon/recover/extract.h"

#include <limits>
#include <string_view>

#include "base/tree_folder.h"

namespace gavel::daemon {

Result<statemachine::Ptr<statemachine::KeyValue>, ConfigError> extract_key(
    const statemachine::Machine& state, const std::string& key) {
    if (auto found = state.key(key)) return found;
    const std::string tree = key.ends_with('/') ? key : key + '/';
    const bool is_tree = !state.keys(tree, {}, 1).empty();
    return ConfigError{
        "the backup has no key '" + key + "'" +
        (is_tree ? "; to read the keys below it, use --export " + tree + " DIR" : "")};
}

Result<std::size_t, ConfigError> extract_tree(const statemachine::Machine& state,
                                              const std::string& prefix,
                                              const std::filesystem::path& folder) {
    const auto keys = state.keys(prefix, {}, std::numeric_limits<std::size_t>::max());
    FolderFiles files;
    for (const auto& key : keys) {
        const std::string_view value = key->value.view();
        // Consul's clients mark a folder with an empty key that ends in a slash.
        const bool is_folder = key->key.ends_with('/') && value.empty();
        if (!is_temporary(*key) && !is_folder) files.emplace(key->key.substr(prefix.size()), value);
    }
    if (files.empty())
        return ConfigError{"the backup has no permanent keys under '" + prefix + "'"};
    if (const auto error = write_new_folder(folder, files, prefix)) return ConfigError{error->text};
    return files.size();
}

}  // namespace gavel::daemon
