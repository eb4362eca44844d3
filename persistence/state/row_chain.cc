#include "persistence/state/row_chain.h"

#include <algorithm>
#include <string_view>
#include <system_error>
#include <utility>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

constexpr std::string_view progress_suffix = ".note";

std::string progress_name(Commits commits) { return commits.file_name().append(progress_suffix); }

}  // namespace

RowChain::RowChain(const std::filesystem::path& place, RowFolder& folder, const Seal& seal)
    : folder_(folder) {
    std::vector<Commits> named;
    std::vector<Commits> progress_files;
    std::error_code error;
    for (std::filesystem::directory_iterator at(place, error), end; !error && at != end;
         at.increment(error)) {
        const std::string name = at->path().filename();
        if (const auto commits = Commits::in(name)) named.push_back(*commits);
        if (name == "reserve.new") leftovers_.push_back(name);  // Version 0.3.0 may leave this.
        const auto commits = Commits::in(at->path().stem().native());
        if (!commits) continue;
        if (name.ends_with(progress_suffix)) progress_files.push_back(*commits);
        if (name.ends_with(progress_suffix) || name.ends_with(part_suffix) ||
            name.ends_with(temporary_suffix))
            leftovers_.push_back(name);
    }
    if (error) throw DiskError{"list its directory", error.value()};
    // A progress file is obsolete once a finished file contains all of its commits.
    std::erase_if(progress_files, [&named](Commits progress) {
        return std::ranges::any_of(named, [progress](Commits file) {
            return file.first == 1 && file.last >= progress.last;
        });
    });
    load_files(std::move(named), seal);
    if (!progress_files.empty())
        load_progress(std::ranges::max(progress_files, {}, &Commits::last), seal);
    for (const std::string& name : leftovers_) {
        const std::uint64_t bytes = std::filesystem::file_size(place / name, error);
        if (!error) leftover_bytes_ += bytes;
    }
    bytes_ += leftover_bytes_;
}

void RowChain::load_files(std::vector<Commits> named, const Seal& seal) {
    std::ranges::sort(named, [](const Commits& one, const Commits& other) {
        return one.first != other.first ? one.first < other.first : one.last > other.last;
    });
    std::uint64_t next = 1;
    for (const Commits& commits : named) {
        if (commits.last < next) {
            leftovers_.push_back(commits.file_name());
            continue;
        }
        if (!corruption_ && commits.first != next) {
            corruption_ = "the state file before " + commits.file_name() + " is missing";
        }
        try {
            if (!corruption_) {
                files_.push_back(RowFile::open(folder_, seal, commits));
                bytes_ += files_.back()->bytes();
                next = commits.last + 1;
            }
        } catch (const CorruptFile& corrupt) {
            corruption_ = corrupt.message();
        }
        if (corruption_) beyond_corruption_.push_back(commits);
    }
}

// The sources have already lost rows, so the state is complete only with the part file and all
// sources.
void RowChain::load_progress(Commits commits, const Seal& seal) {
    const std::string part_name = commits.file_name().append(part_suffix);
    std::erase(leftovers_, progress_name(commits));
    std::optional<std::string> corruption;
    try {
        if (std::erase(leftovers_, part_name) == 0) {
            corruption = "the state file " + part_name + " is missing";
        } else if (apply_progress(commits, seal)) {
            return;
        } else {
            corruption =
                corruption_.value_or("a state file that " + part_name + " needs is missing");
        }
    } catch (const CorruptFile& corrupt) {
        corruption = corrupt.message();
    }
    corruption_ = std::move(corruption);
    files_.clear();
}

// Puts the part file before its sources, and hides the rows that it has taken from them
// (docs/storage.md, "In-place compactions of 0.3.0"). Returns false if a source is missing.
bool RowChain::apply_progress(Commits commits, const Seal& seal) {
    const std::string name = progress_name(commits);
    const Descriptor file = folder_.open(name);
    const std::string stored = read_exactly(file, name, 0, size_of(file));
    const auto payload = seal.open(name, stored);
    if (!payload) throw CorruptFile{name};
    Unpacker fields(*payload);
    const std::uint64_t part_bytes = fields.number();
    auto part = RowFile::open_part(folder_, commits, part_bytes, fields.text());
    const std::string last_name = fields.text();
    std::size_t sources = 0;
    for (; !fields.complete(); ++sources) {
        const Commits source{.first = fields.number(), .last = fields.number()};
        const std::uint64_t start_offset = fields.number();
        if (!fields.ok()) throw CorruptFile{name};
        if (sources == files_.size() || files_[sources]->commits() != source) return false;
        files_[sources] = files_[sources]->rest(last_name, start_offset);
    }
    files_.insert(files_.begin(), std::move(part));
    files_in_place_ = 1 + sources;
    bytes_ = total_bytes(files_);
    return true;
}

statemachine::Revision RowChain::applied_beyond_corruption(const Seal& seal) const {
    statemachine::Revision applied = 0;
    for (const Commits& commits : beyond_corruption_) {
        try {
            const auto file = RowFile::open(folder_, seal, commits);
            applied = std::max(applied, file->metadata().globals.slot.number);
        } catch (const CorruptFile&) {
            continue;
        }
    }
    return applied;
}

std::optional<CorruptFile> RowChain::unreadable_file() const {
    const std::lock_guard guard(mutex_);
    const auto file = std::ranges::find_if(files_, &RowFile::is_corrupt);
    return file == files_.end() ? std::nullopt : std::optional(CorruptFile{(*file)->name()});
}

std::size_t RowChain::files_through_unreadable() const {
    const std::lock_guard guard(mutex_);
    std::size_t count = files_.size();
    while (count > 0 && !files_[count - 1]->is_corrupt()) --count;
    return count;
}

std::size_t RowChain::files_in_place() const {
    const std::lock_guard guard(mutex_);
    return files_in_place_;
}

RowFiles RowChain::files() const {
    const std::lock_guard guard(mutex_);
    return files_;
}

bool RowChain::is_empty() const {
    const std::lock_guard guard(mutex_);
    return files_.empty() && !corruption_;
}

void RowChain::add(std::shared_ptr<const RowFile> file) {
    const Commits commits = file->commits();
    const bool is_linked = !file->is_removed();
    const std::lock_guard guard(mutex_);
    const auto first_of = [](const auto& each) { return each->commits().first; };
    const auto begin = std::ranges::lower_bound(files_, commits.first, {}, first_of);
    const auto end = std::ranges::upper_bound(files_, commits.last, {}, first_of);
    if (commits.first == 1 && files_in_place_ != 0) {
        if (is_linked) leftovers_.push_back(progress_name(files_.front()->commits()));
        files_in_place_ = 0;
    }
    for (auto at = begin; at != end; ++at) replaced_.push_back({*at, is_linked});
    bytes_ += file->bytes();
    files_.insert(files_.erase(begin, end), std::move(file));
}

// Leftovers are removed first. Otherwise the next start could use one in place of a removed file.
void RowChain::roll_back(std::size_t count, Rollback mode) {
    if (mode == Rollback::on_disk) {
        sweep();
        for (; !beyond_corruption_.empty(); beyond_corruption_.pop_back())
            folder_.remove(beyond_corruption_.back().file_name());
        for (std::size_t at = files_.size(); at > count; --at)
            folder_.remove(files_[at - 1]->commits().file_name());
        folder_.sync();
    }
    const std::lock_guard guard(mutex_);
    for (; files_.size() > count; files_.pop_back()) bytes_ -= files_.back()->bytes();
    corruption_.reset();
}

bool RowChain::needs_sweeping() const {
    const std::lock_guard guard(mutex_);
    return !leftovers_.empty() || std::ranges::any_of(replaced_, &Replaced::is_unread);
}

void RowChain::sweep() {
    if (!needs_sweeping()) return;
    // The reserve is refilled after each file, because any program could take the free space after
    // a crash.
    for (const std::string& name : std::exchange(leftovers_, {})) {
        folder_.remove(name);
        folder_.reserve().refill();
    }
    std::vector<Replaced> unread;
    std::uint64_t bytes = std::exchange(leftover_bytes_, 0);
    std::unique_lock lock(mutex_);
    for (Replaced& each : replaced_) {
        if (!each.is_unread()) continue;
        bytes += each.file->bytes();
        unread.push_back(std::move(each));
    }
    std::erase_if(replaced_, [](const Replaced& each) { return each.file == nullptr; });
    lock.unlock();
    for (Replaced& each : unread) {
        if (each.may_delete) folder_.remove(each.file->name());
        each.file->free_blocks();
        each.file = nullptr;
        folder_.reserve().refill();
    }
    folder_.sync_free_space();
    folder_.reserve().refill();
    lock.lock();
    bytes_ -= bytes;
}

std::uint64_t RowChain::bytes() const {
    const std::lock_guard guard(mutex_);
    return bytes_;
}

std::uint64_t RowChain::bytes_held() const {
    const std::lock_guard guard(mutex_);
    std::uint64_t bytes = 0;
    for (const Replaced& each : replaced_) bytes += each.is_unread() ? 0 : each.file->bytes();
    return bytes;
}

// A merge takes a file out of the chain before it deletes it, so the chain is checked again.
bool RowChain::has_lost_file() const {
    return std::ranges::any_of(files(), [this](const auto& file) {
        const bool is_lost = file->is_removed() || folder_.lacks(file->name());
        return is_lost && std::ranges::count(files(), file) != 0;
    });
}

}  // namespace gavel::persistence
