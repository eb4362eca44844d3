#include "cli/deliver/switched_folder.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>
#include <ranges>
#include <system_error>
#include <utility>

#include "base/text_format.h"
#include "cli/command_failure.h"
#include "cli/common/text.h"
#include "cli/files/input.h"

namespace gavel::cli {

namespace fs = std::filesystem;

namespace {

constexpr const char* store_name = ".gavel";
constexpr std::size_t generation_id_length = 8;

// Returns nothing unless this is the name of a generation.
std::optional<std::uint64_t> generation_revision(std::string_view name) {
    const std::size_t dot = name.find('.');
    if (dot == std::string_view::npos || name.size() - dot - 1 != generation_id_length)
        return std::nullopt;
    return parse_integer(name.substr(0, dot));
}

fs::path link_target_of(const std::string& generation) {
    return fs::path(store_name) / generation / "files";
}

TreeFolder open_tree_folder(const fs::path& path, mode_t file_mode) {
    auto folder = TreeFolder::open(path, file_mode);
    if (!folder) throw CommandFailure(folder.error().text);
    return *std::move(folder);
}

CommandFailure switch_failure(const std::string& verb, const fs::path& path, int error = errno) {
    return CommandFailure("cannot " + verb + ' ' + path.string() + ": " + std::strerror(error));
}

}  // namespace

void fail_if(const std::optional<FolderError>& error) {
    if (error) throw CommandFailure(error->text);
}

SwitchedFolder::SwitchedFolder(const fs::path& path, std::string prefix, mode_t file_mode)
    : path_(fs::absolute(path)),
      store_path_(path_ / store_name),
      prefix_(std::move(prefix)),
      file_mode_(file_mode) {
    open();
}

void SwitchedFolder::open() {
    current_generation();  // This refuses a foreign `current` before anything is created.
    std::error_code error;
    const bool is_new = fs::create_directories(path_, error);
    if (error) throw switch_failure("create", path_, error.value());
    // It has only the link and the store, and the mode of the store decides who can read.
    if (is_new) fs::permissions(path_, fs::perms{0755}, fs::perm_options::add, error);
    TreeFolder folder = open_tree_folder(path_, file_mode_);
    fail_if(folder.make_folder(store_name));
    fail_if(folder.sync());
    if (is_new) fail_if(open_tree_folder(path_ / "..", file_mode_).sync());
    TreeFolder store = open_tree_folder(store_path_, file_mode_);
    if (::flock(store.descriptor(), LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK) throw switch_failure("lock", store_path_);
        throw CommandFailure("another gavel export is writing to " + path_.string() +
                                 "; stop it, or choose another folder",
                             exit_conflict);
    }
    fail_if(store.apply_mode());
    store_ = std::move(store);
}

std::string SwitchedFolder::current_generation() const {
    std::error_code error;
    if (!fs::exists(fs::symlink_status(link(), error))) return "";
    const fs::path target = fs::read_symlink(link(), error);
    std::string generation = target.parent_path().filename();
    if (!generation_revision(generation) || target != link_target_of(generation))
        throw CommandFailure(link().string() +
                             " was not written by gavel; move it away, or choose another folder");
    return fs::is_directory(link(), error) ? generation : "";
}

std::optional<std::uint64_t> SwitchedFolder::revision() const {
    const std::string generation = current_generation();
    return is_of_prefix(generation) ? generation_revision(generation) : std::nullopt;
}

bool SwitchedFolder::is_of_prefix(const std::string& generation) const {
    const fs::path file = store_path_ / generation / "prefix";
    std::error_code error;
    return fs::exists(file, error) && read_input(file) == prefix_;
}

std::vector<std::string> SwitchedFolder::names_in(const std::string& generation) const {
    const fs::path file = store_path_ / generation / "names";
    std::error_code error;
    if (!fs::exists(file, error)) return {};
    const std::string list = read_input(file, std::numeric_limits<std::size_t>::max());
    std::vector<std::string> names;
    for (const auto name : std::views::split(list, '\0')) {
        if (!name.empty()) names.emplace_back(name.begin(), name.end());
    }
    return names;
}

std::optional<std::size_t> SwitchedFolder::switch_to(const FolderFiles& files,
                                                     std::uint64_t revision, const Check& check) {
    // Somebody may have removed or moved the folder since the last switch.
    struct stat opened{};
    struct stat named{};
    if (::fstat(store_->descriptor(), &opened) != 0 || ::lstat(store_path_.c_str(), &named) != 0 ||
        opened.st_ino != named.st_ino || opened.st_dev != named.st_dev)
        open();

    const std::string previous = current_generation();
    std::optional<TreeFolder> old;
    if (!previous.empty()) old = open_tree_folder(link(), file_mode_);
    // The files themselves are compared, so one that was edited or removed is restored.
    std::vector<bool> unchanged;
    for (const auto& [name, bytes] : files) unchanged.push_back(old && old->holds(name, bytes));
    if (old && is_of_prefix(previous) && !std::ranges::contains(unchanged, false) &&
        std::ranges::equal(names_in(previous), std::views::keys(files)))
        return std::nullopt;

    const std::string generation =
        std::to_string(revision) + '.' + random_id().substr(0, generation_id_length);
    std::size_t written = 0;
    try {
        fail_if(store_->make_folder(generation + "/files"));
        TreeFolder next = open_tree_folder(path_ / link_target_of(generation), file_mode_);
        std::string list;
        auto is_unchanged = unchanged.begin();
        for (const auto& [name, bytes] : files) {
            list += name + '\0';
            if (*is_unchanged++ && next.link_from(*old, name)) continue;
            fail_if(next.write(name, bytes));
            ++written;
        }
        check(next.path());
        fail_if(store_->write(generation + "/prefix", prefix_));
        fail_if(store_->write(generation + "/names", list));
        fail_if(next.sync());
        fail_if(store_->sync());
        publish(generation, previous);
    } catch (const CommandFailure&) {
        std::error_code ignored;
        fs::remove_all(store_path_ / generation, ignored);
        throw;
    }
    fail_if(open_tree_folder(path_, file_mode_).sync());
    return written;
}

void SwitchedFolder::publish(const std::string& generation, const std::string& previous) {
    current_generation();  // The check may have taken long.
    const fs::path next = store_path_ / "next";
    ::unlink(next.c_str());
    if (::symlink(link_target_of(generation).c_str(), next.c_str()) != 0 ||
        ::rename(next.c_str(), link().c_str()) != 0)
        throw switch_failure("switch", link());
    // The modification time of a generation says when it was retired.
    if (!previous.empty()) ::utimensat(store_->descriptor(), previous.c_str(), nullptr, 0);
}

std::vector<fs::path> SwitchedFolder::remove_retired() {
    const std::string current = current_generation();
    std::vector<std::pair<fs::file_time_type, std::string>> retired;
    std::error_code ignored;
    for (const auto& entry : fs::directory_iterator(store_path_, ignored)) {
        const std::string name = entry.path().filename();
        if (name == current || !generation_revision(name) || entry.is_symlink(ignored)) continue;
        std::error_code error;
        if (fs::exists(entry.path() / "names", error)) {
            retired.emplace_back(entry.last_write_time(ignored), name);
        } else if (!error) {
            fs::remove_all(entry.path(), ignored);
        }
    }
    std::ranges::sort(retired, std::greater());

    std::vector<fs::path> kept;
    const auto expired = fs::file_time_type::clock::now() - retired_lifetime;
    for (std::size_t age = 1; age < retired.size(); ++age) {
        const auto& [time, generation] = retired[age];
        if (age < retired_max && time > expired) continue;
        const std::string folder = generation + "/files/";
        std::vector<std::string> names = names_in(generation);
        for (std::string& name : names) name.insert(0, folder);
        store_->remove(names);
        if (fs::exists(store_path_ / folder, ignored)) {
            kept.push_back(store_path_ / ("kept-" + generation));
            fs::rename(store_path_ / generation, kept.back(), ignored);
        } else {
            store_->remove({generation + "/prefix", generation + "/names"});
        }
    }
    return kept;
}

}  // namespace gavel::cli
