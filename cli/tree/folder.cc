#include "cli/tree/folder.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <ranges>
#include <system_error>
#include <utility>

#include "base/descriptor.h"
#include "base/utf8.h"
#include "cli/arguments/command.h"
#include "cli/common/text.h"

namespace gavel::cli {
namespace {

// These can hold credentials, so no option includes them.
constexpr std::array<std::string_view, 4> repository_names{".git", ".hg", ".jj", ".svn"};

// Editors, merges, git and file managers leave these next to the files that matter.
constexpr std::array by_product_patterns{
    "*~",          "#*#",       ".#*",      ".*.sw[a-p]", "*.bak",
    "*.orig",      "*.rej",     ".gitkeep", ".gitignore", ".gitattributes",
    ".gitmodules", ".DS_Store", "._*",      "Thumbs.db",  "desktop.ini"};

constexpr std::size_t key_name_bytes_limit = 2'048;
// Links can multiply empty folders, which no limit on keys would stop.
constexpr std::size_t folder_entries_max = 10 * tree_keys_max;

bool is_repository_name(std::string_view segment) {
    return std::ranges::contains(repository_names, segment);
}

// Converts a pattern in the style of .gitignore to the form that FolderRules holds.
std::string parse_folder_glob(const std::string& option, const std::string& pattern) {
    // A shell completes a folder as ./name/.
    std::string glob = pattern.starts_with("./") ? pattern.substr(2) : pattern;
    if (glob.ends_with('/')) glob.pop_back();
    if (glob.ends_with("/**")) glob.pop_back();
    if (glob.starts_with("**/"))
        glob.erase(0, 3);
    else if (glob.contains('/') && !glob.starts_with('/'))
        glob.insert(0, 1, '/');
    const auto refusal = [&](const std::string& why) {
        return CLI::ValidationError(option, "'" + pattern + "' " + why);
    };
    if (pattern.starts_with('!'))
        throw refusal("is a negation, which is not supported; for a name, write \\!");
    if (glob.contains("**")) throw refusal("may have ** only as a leading **/ or a trailing /**");
    if (glob.empty()) throw refusal("names no file");
    return glob;
}

// A glob matches the relative `name` if it matches the file or one of its folders.
bool matches_any_glob(const std::vector<std::string>& globs, const std::string& name) {
    const auto matches_at = [&name](const char* glob, std::size_t begin) {
        return ::fnmatch(glob, name.c_str() + begin, FNM_PATHNAME | FNM_LEADING_DIR) == 0;
    };
    return std::ranges::any_of(globs, [&](const std::string& glob) {
        if (glob.starts_with('/')) return matches_at(glob.c_str() + 1, 0);
        for (auto at = name.find('/'); at != std::string::npos; at = name.find('/', at + 1)) {
            if (matches_at(glob.c_str(), at + 1)) return true;
        }
        return matches_at(glob.c_str(), 0);
    });
}

bool skips_entry(const FolderRules& rules, const std::string& name) {
    const char* const segment = name.c_str() + (name.rfind('/') + 1);
    const auto is_by_product = [&](const char* glob) { return ::fnmatch(glob, segment, 0) == 0; };
    return is_repository_name(segment) || matches_any_glob(rules.excluded, name) ||
           (!rules.takes_all && std::ranges::any_of(by_product_patterns, is_by_product));
}

// Returns why a name cannot be that of a key, or nothing. File names have no other faults.
std::string key_name_fault(std::string_view key) {
    if (key.size() > key_name_bytes_limit)
        return "a key name has at most " + count_text(key_name_bytes_limit, "byte");
    if (!valid_utf8(key)) return "its name is not UTF-8";
    for (; !key.empty(); key.remove_prefix(1)) {
        if (begins_with_control(key)) return "its name contains a control character";
    }
    return {};
}

// Reads one folder. It first finds all files and their sizes, and only then opens them. A `name` is
// relative to the folder, and a `path` is absolute and has no symbolic links among its folders.
class FolderReader {
public:
    FolderReader(const std::string& given, const std::string& prefix, const FolderRules& rules)
        : given_(given), prefix_(prefix), rules_(rules) {}

    Folder read() && {
        root_ = resolve("", given_);
        visit_folder("", root_);
        for (File& file : files_) {
            TreeValue value{.bytes = contents(file)};
            if (matches_any_glob(rules_.as_text, file.name))
                value.content_type =
                    valid_utf8(value.bytes) ? "text/plain; charset=utf-8" : "text/plain";
            folder_.tree.values.emplace(std::move(file.name), std::move(value));
        }
        // Kubernetes and `gavel export --watch` switch a link, and then delete the old files.
        for (const Link& link : links_) {
            std::error_code error;
            if (std::filesystem::canonical(link.path, error) != link.target)
                fail_changed(link.name);
        }
        std::ranges::sort(folder_.skipped);
        return std::move(folder_);
    }

private:
    struct File {
        std::string name;
        std::string path;
        std::size_t size;
    };
    struct Link {
        std::string name;
        std::string path;
        std::string target;
    };

    [[noreturn]] void fail(const std::string& name, const std::string& fault,
                           int code = exit_invalid) const {
        const std::string shown = name.empty() || given_.ends_with('/') ? given_ : given_ + '/';
        throw CommandFailure("cannot read '" + shown + name + "': " + fault, code);
    }
    [[noreturn]] void fail_with_errno(const std::string& name) const {
        fail(name, std::generic_category().message(errno), exit_error);
    }
    [[noreturn]] void fail_changed(const std::string& name) const {
        fail(name, "it changed while it was read; run the command again", exit_error);
    }

    std::string resolve(const std::string& name, const std::string& path) {
        std::error_code error;
        std::string target = std::filesystem::canonical(path, error);
        if (error) {
            const char* const step = name.empty() ? "" : "the symbolic link is broken: ";
            fail(name, step + error.message(), exit_error);
        }
        links_.push_back({name, path, target});
        return target;
    }

    std::string follow(const std::string& name, const std::string& path) {
        std::string target = resolve(name, path);
        if (rules_.follows_links) return target;
        const auto within = std::filesystem::path(target).lexically_relative(root_);
        const bool leaves = std::ranges::any_of(within, [](const std::filesystem::path& segment) {
            return segment == ".." || is_repository_name(segment.native());
        });
        if (leaves) {
            fail(name, "it is a symbolic link to '" + target +
                           "', which is not part of the folder; --follow-links reads it anyway");
        }
        return target;
    }

    std::vector<std::string> entries_of(const std::string& name, const std::string& path) {
        const std::unique_ptr<DIR, decltype([](DIR* open) { ::closedir(open); })> stream(
            ::opendir(path.c_str()));
        if (!stream) fail_with_errno(name);
        std::vector<std::string> entries;
        for (;;) {
            errno = 0;
            // NOLINTNEXTLINE(concurrency-mt-unsafe): No other thread uses this stream.
            const dirent* const entry = ::readdir(stream.get());
            if (entry == nullptr) break;
            const std::string_view segment = entry->d_name;
            if (segment == "." || segment == "..") continue;
            if (++entry_count_ > folder_entries_max) {
                fail("", "it has more than " + std::to_string(folder_entries_max) + " entries",
                     exit_limit);
            }
            entries.emplace_back(segment);
        }
        if (errno != 0) fail_with_errno(name);
        std::ranges::sort(entries);
        return entries;
    }

    void visit_folder(const std::string& name, const std::string& path) {
        if (std::ranges::contains(ancestors_, path))
            fail(name, "symbolic links form a cycle; remove one, or skip it with --exclude");
        ancestors_.push_back(path);
        const std::vector<std::string> entries = entries_of(name, path);
        const std::string names_begin = name.empty() ? "" : name + '/';
        const std::string paths_begin = path.ends_with('/') ? path : path + '/';
        const auto has_link = [&](const std::string& entry) {
            std::error_code error;
            return std::ranges::binary_search(entries, entry) &&
                   std::filesystem::is_symlink(paths_begin + entry, error);
        };
        // `gavel export --watch` keeps its generations in .gavel, and links to the current one.
        const bool is_export = std::ranges::binary_search(entries, ".gavel") && has_link("current");
        // A Kubernetes volume keeps its files in hidden folders, and links to them through ..data.
        const bool is_volume = has_link("..data");
        for (const std::string& entry : entries) {
            if (is_export && entry == "current")
                visit_folder(name, follow(names_begin + entry, paths_begin + entry));
            else if (is_export && entry != ".gavel")
                folder_.skipped.push_back(names_begin + entry);
            else if (!is_export && !(is_volume && entry.starts_with("..")))
                visit(names_begin + entry, paths_begin + entry);
        }
        ancestors_.pop_back();
    }

    void visit(const std::string& name, std::string path) {
        struct stat status{};
        const bool is_skipped = skips_entry(rules_, name);
        if (::lstat(path.c_str(), &status) != 0 && !is_skipped) fail_with_errno(name);
        if (is_skipped) {
            folder_.skipped.push_back(S_ISDIR(status.st_mode) ? name + '/' : name);
            return;
        }
        if (const std::string fault = key_name_fault(prefix_ + name); !fault.empty())
            fail(name, fault + "; rename it, or skip it with --exclude");
        if (S_ISLNK(status.st_mode)) {
            path = follow(name, path);
            if (::lstat(path.c_str(), &status) != 0) fail_with_errno(name);
        }
        if (S_ISDIR(status.st_mode)) return visit_folder(name, path);
        if (!S_ISREG(status.st_mode))
            fail(name, "it is not a regular file; remove it, or skip it with --exclude");
        const auto size = static_cast<std::size_t>(status.st_size);
        if (size > tree_value_bytes_max) {
            fail(name,
                 "it has " + count_text(size, "byte") + ", and a value has at most " +
                     size_text(tree_value_bytes_max),
                 exit_limit);
        }
        files_.push_back({name, std::move(path), size});
        bytes_ += size;
        require_fits_apply(given_, files_.size(), bytes_);
    }

    std::string contents(const File& file) const {
        // By now, a link or a FIFO may have taken the file's place.
        const Descriptor descriptor(
            ::open(file.path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
        if (descriptor.get() < 0) fail_with_errno(file.name);
        std::string bytes(file.size + 1, '\0');  // The extra byte shows that the file has grown.
        std::size_t filled = 0;
        ssize_t count = 0;
        do {
            count = ::read(descriptor.get(), bytes.data() + filled, bytes.size() - filled);
            if (count < 0) fail_with_errno(file.name);
            filled += static_cast<std::size_t>(count);
        } while (count > 0 && filled < file.size);
        if (filled != file.size) fail_changed(file.name);
        bytes.pop_back();
        return bytes;
    }

    const std::string& given_;
    const std::string& prefix_;
    const FolderRules& rules_;
    std::string root_{};
    std::vector<std::string> ancestors_{};  // These are the paths of the folders being visited.
    std::vector<File> files_{};
    std::vector<Link> links_{};  // The first is the folder itself.
    std::size_t entry_count_ = 0;
    std::uint64_t bytes_ = 0;
    Folder folder_{};
};

}  // namespace

bool FolderRules::skips(std::string_view name) const {
    for (auto end = name.find('/'); end != std::string_view::npos; end = name.find('/', end + 1)) {
        if (skips_entry(*this, std::string(name.substr(0, end)))) return true;
    }
    return skips_entry(*this, std::string(name));
}

void add_folder_options(Command& command, FolderRules& rules) {
    const auto add_globs = [&command](const std::string& option, std::vector<std::string>& globs,
                                      const std::string& help) {
        const auto take = [option, &globs](const std::string& pattern) {
            globs.push_back(parse_folder_glob(option, pattern));
        };
        command.add_each(option, take, help)->type_name("GLOB");
    };
    add_globs("--exclude", rules.excluded,
              "Ignore the files and keys that match, such as '*.md'; may be repeated");
    add_globs("--as-text", rules.as_text,
              "Store the files that match as text, such as JSON with comments; may be repeated");
    command.add_flag("--no-skip", rules.takes_all,
                     "Also read editor backups and files such as .gitignore, but never .git");
    command.add_flag("--follow-links", rules.follows_links,
                     "Also follow symbolic links that lead out of the folder");
}

Folder read_folder(const std::string& path, const std::string& prefix, const FolderRules& rules) {
    return FolderReader(path, prefix, rules).read();
}

void report_names(const Context& context, const std::string& what,
                  const std::vector<std::string>& names) {
    constexpr std::size_t listed_max = 20;
    if (names.empty()) return;
    std::string line = what + ": " + join_list(names | std::views::take(listed_max));
    if (names.size() > listed_max)
        line += " and " + std::to_string(names.size() - listed_max) + " more";
    context.say(line);
}

}  // namespace gavel::cli
