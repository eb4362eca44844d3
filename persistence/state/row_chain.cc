#include "persistence/state/row_chain.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

bool has_sources(const RowFiles& files, const MergeProgress& progress) {
    const auto matches = [](const auto& file, const MergeProgress::Source& source) {
        return file->commits() == source.commits;
    };
    return std::ranges::mismatch(files, progress.sources, matches).in2 == progress.sources.end();
}

std::uint64_t bytes_outside_views(std::span<const std::shared_ptr<const RowFile>> files) {
    std::uint64_t bytes = 0;
    for (const auto& file : files) bytes += file->bytes_outside_view();
    return bytes;
}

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
    std::erase(leftovers_, MergeProgress::file_name(commits));
    std::optional<std::string> corruption;
    try {
        if (std::erase(leftovers_, part_name) == 0) {
            corruption = "the state file " + part_name + " is missing";
        } else if (const auto progress = MergeProgress::read(folder_, seal, commits);
                   has_sources(files_, progress)) {
            return apply_progress(progress);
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

statemachine::Revision RowChain::applied_beyond_corruption(const Seal& seal) const {
    statemachine::Revision applied = 0;
    for (const Commits& commits : beyond_corruption_) {
        try {
            const auto file = RowFile::open(folder_, seal, commits);
            applied = std::max(applied, file->metadata().globals.applied);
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

void RowChain::advance(const MergeProgress& progress) {
    const std::lock_guard guard(mutex_);
    apply_progress(progress);
}

void RowChain::apply_progress(const MergeProgress& progress) {
    if (files_in_place_ != 0) {
        bytes_ -= files_.front()->bytes();
        files_.erase(files_.begin());
    }
    for (std::size_t at = 0; at < progress.sources.size(); ++at) {
        bytes_ -= files_[at]->bytes();
        files_[at] = files_[at]->rest(progress.last_name, progress.sources[at].start_offset);
        bytes_ += files_[at]->bytes();
    }
    files_.insert(files_.begin(), progress.part);
    bytes_ += progress.part->bytes();
    files_in_place_ = 1 + progress.sources.size();
    has_unsynced_names_ = true;
    has_holes_to_punch_ = true;
    bytes_outside_views_ = bytes_outside_views(std::span(files_).first(files_in_place_));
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
        if (is_linked) leftovers_.push_back(MergeProgress::file_name(files_.front()->commits()));
        has_unsynced_names_ = true;
        files_in_place_ = 0;
        has_holes_to_punch_ = false;
        has_unfreed_blocks_ = false;
    }
    for (auto at = begin; at != end; ++at) {
        if ((*at)->is_view_of(*file)) {
            bytes_ -= (*at)->bytes();
        } else {
            replaced_.push_back({*at, is_linked});
        }
    }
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
    return !leftovers_.empty() || std::ranges::any_of(replaced_, &Replaced::is_unread) ||
           may_punch_holes();
}

// A snapshot may still have an older view of the sources.
bool RowChain::may_punch_holes() const {
    return has_holes_to_punch_ &&
           std::ranges::all_of(std::span(files_).first(files_in_place_),
                               [](const auto& file) { return file->is_only_view(); });
}

// Returns the number of bytes freed.
std::uint64_t RowChain::punch_holes() {
    std::unique_lock lock(mutex_);
    if (!may_punch_holes()) return 0;
    has_holes_to_punch_ = false;
    const auto files = std::span(files_).first(files_in_place_);
    lock.unlock();
    std::uint64_t freed_bytes = 0;
    has_unfreed_blocks_ = false;
    for (const auto& file : files) {
        const std::uint64_t before = file->bytes_outside_view();
        // A file with a hard link must stay intact.
        if (file->link_count() != 1 ||
            (file->start_offset() != 0 && !folder_.punch_hole(file->name(), file->start_offset())))
            has_unfreed_blocks_ = true;
        freed_bytes += before - std::min(before, file->bytes_outside_view());
    }
    return freed_bytes;
}

bool RowChain::can_free_merged_blocks() {
    const auto files =
        std::span(files_).first(files_in_place_ == 0 ? files_.size() : files_in_place_);
    if (std::ranges::any_of(files, [](const auto& file) { return file->link_count() != 1; }))
        return false;
    if (has_unfreed_blocks_) {
        const std::lock_guard guard(mutex_);
        has_holes_to_punch_ = true;
    }
    sweep();
    return !has_unfreed_blocks_;
}

void RowChain::sweep() {
    if (!needs_sweeping()) return;
    if (has_unsynced_names_) folder_.sync();
    has_unsynced_names_ = false;
    // The reserve is refilled after each file, because any program could take the free space after
    // a crash.
    const std::uint64_t punched_bytes = punch_holes();
    std::uint64_t surplus_bytes = punched_bytes == 0 ? 0 : folder_.reserve().refill(punched_bytes);
    for (const std::string& name : std::exchange(leftovers_, {}))
        surplus_bytes += folder_.reserve().refill(folder_.remove(name));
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
        const std::uint64_t freed_bytes = each.file->bytes();
        each.file->free_blocks();
        each.file = nullptr;
        surplus_bytes += folder_.reserve().refill(freed_bytes);
    }
    folder_.sync_free_space();
    folder_.reserve().refill(surplus_bytes);
    const std::uint64_t outside_bytes =
        bytes_outside_views(std::span(files_).first(files_in_place_));
    lock.lock();
    bytes_ -= bytes;
    bytes_outside_views_ = outside_bytes;
}

std::uint64_t RowChain::bytes() const {
    const std::lock_guard guard(mutex_);
    return bytes_ + bytes_outside_views_;
}

std::uint64_t RowChain::bytes_held() const {
    const std::lock_guard guard(mutex_);
    std::uint64_t bytes = 0;
    for (const Replaced& each : replaced_) bytes += each.is_unread() ? 0 : each.file->bytes();
    return bytes;
}

// A merge takes a file out of the chain before it deletes it, so the chain is checked again. A part
// file is renamed while it is in the chain, so its name may be missing.
bool RowChain::has_lost_file() const {
    return std::ranges::any_of(files(), [this](const auto& file) {
        const bool is_moved = !file->name().ends_with(part_suffix) && folder_.lacks(file->name());
        return (file->is_removed() || is_moved) && std::ranges::count(files(), file) != 0;
    });
}

}  // namespace gavel::persistence
