#include "persistence/state/row_chain.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

bool has_sources(const RowFiles& files, const MergeNote& note) {
    const auto is_it = [](const auto& file, const MergeNote::Source& source) {
        return file->commits() == source.commits;
    };
    return std::ranges::mismatch(files, note.sources, is_it).in2 == note.sources.end();
}

std::uint64_t bytes_beside_views(std::span<const std::shared_ptr<const RowFile>> files) {
    std::uint64_t bytes = 0;
    for (const auto& file : files) bytes += file->bytes_beside_view();
    return bytes;
}

}  // namespace

RowChain::RowChain(const std::filesystem::path& place, RowFolder& folder, const Seal& seal)
    : folder_(folder) {
    std::vector<Commits> named;
    std::vector<Commits> notes;
    std::error_code error;
    for (std::filesystem::directory_iterator at(place, error), end; !error && at != end;
         at.increment(error)) {
        const std::string name = at->path().filename();
        if (const auto commits = Commits::in(name)) named.push_back(*commits);
        const auto commits = Commits::in(at->path().stem().native());
        if (!commits) continue;
        if (name.ends_with(note_ending)) notes.push_back(*commits);
        if (name.ends_with(note_ending) || name.ends_with(part_ending) ||
            name.ends_with(draft_ending))
            leftovers_.push_back(name);
    }
    if (error) throw DiskError{"list its directory", error.value()};
    // A progress file is obsolete once a finished file contains all of its commits.
    std::erase_if(notes, [&named](Commits note) {
        return std::ranges::any_of(
            named, [note](Commits file) { return file.first == 1 && file.last >= note.last; });
    });
    follow(std::move(named), seal);
    if (!notes.empty()) follow_note(std::ranges::max(notes, {}, &Commits::last), seal);
    for (const std::string& name : leftovers_) {
        const std::uint64_t bytes = std::filesystem::file_size(place / name, error);
        if (!error) leftover_bytes_ += bytes;
    }
    bytes_ += leftover_bytes_;
}

void RowChain::follow(std::vector<Commits> named, const Seal& seal) {
    std::ranges::sort(named, [](const Commits& one, const Commits& other) {
        return one.first != other.first ? one.first < other.first : one.last > other.last;
    });
    std::uint64_t next = 1;
    for (const Commits& commits : named) {
        if (commits.last < next) {
            leftovers_.push_back(commits.file_name());
            continue;
        }
        if (!damage_ && commits.first != next) {
            damage_ = "the state file before " + commits.file_name() + " is missing";
        }
        try {
            if (!damage_) {
                files_.push_back(RowFile::open(folder_, seal, commits));
                bytes_ += files_.back()->bytes();
                next = commits.last + 1;
            }
        } catch (const DamagedFile& damaged) {
            damage_ = damaged.explained();
        }
        if (damage_) beyond_damage_.push_back(commits);
    }
}

// The sources have already lost rows, so the state is complete only with the part file and all
// sources.
void RowChain::follow_note(Commits commits, const Seal& seal) {
    const std::string part_name = commits.file_name().append(part_ending);
    std::erase(leftovers_, MergeNote::file_name(commits));
    std::optional<std::string> damage;
    try {
        if (std::erase(leftovers_, part_name) == 0) {
            damage = "the state file " + part_name + " is missing";
        } else if (const auto note = MergeNote::read(folder_, seal, commits);
                   has_sources(files_, note)) {
            return take(note);
        } else {
            damage = damage_.value_or("a state file that " + part_name + " needs is missing");
        }
    } catch (const DamagedFile& damaged) {
        damage = damaged.explained();
    }
    damage_ = std::move(damage);
    files_.clear();
}

statemachine::Revision RowChain::applied_beyond_damage(const Seal& seal) const {
    statemachine::Revision applied = 0;
    for (const Commits& commits : beyond_damage_) {
        try {
            const auto file = RowFile::open(folder_, seal, commits);
            applied = std::max(applied, file->ending().globals.applied);
        } catch (const DamagedFile&) {
            continue;
        }
    }
    return applied;
}

std::optional<DamagedFile> RowChain::unreadable_file() const {
    const std::lock_guard guard(mutex_);
    const auto file = std::ranges::find_if(files_, &RowFile::has_shown_damage);
    return file == files_.end() ? std::nullopt : std::optional(DamagedFile{(*file)->name()});
}

std::size_t RowChain::files_through_unreadable() const {
    const std::lock_guard guard(mutex_);
    std::size_t count = files_.size();
    while (count > 0 && !files_[count - 1]->has_shown_damage()) --count;
    return count;
}

void RowChain::advance(const MergeNote& note) {
    const std::lock_guard guard(mutex_);
    take(note);
}

void RowChain::take(const MergeNote& note) {
    if (files_in_place_ != 0) {
        bytes_ -= files_.front()->bytes();
        files_.erase(files_.begin());
    }
    for (std::size_t at = 0; at < note.sources.size(); ++at) {
        bytes_ -= files_[at]->bytes();
        files_[at] = files_[at]->rest(note.last_name, note.sources[at].rest_at);
        bytes_ += files_[at]->bytes();
    }
    files_.insert(files_.begin(), note.part);
    bytes_ += note.part->bytes();
    files_in_place_ = 1 + note.sources.size();
    has_unsynced_names_ = true;
    has_fronts_to_free_ = true;
    bytes_beside_views_ = bytes_beside_views(std::span(files_).first(files_in_place_));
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
    return files_.empty() && !damage_;
}

void RowChain::add(std::shared_ptr<const RowFile> file) {
    const Commits commits = file->commits();
    const bool has_a_name = !file->is_removed();
    const std::lock_guard guard(mutex_);
    const auto first_of = [](const auto& each) { return each->commits().first; };
    const auto begin = std::ranges::lower_bound(files_, commits.first, {}, first_of);
    const auto end = std::ranges::upper_bound(files_, commits.last, {}, first_of);
    if (commits.first == 1 && files_in_place_ != 0) {
        if (has_a_name) leftovers_.push_back(MergeNote::file_name(files_.front()->commits()));
        has_unsynced_names_ = true;
        files_in_place_ = 0;
        has_fronts_to_free_ = false;
        keeps_a_front_ = false;
    }
    for (auto at = begin; at != end; ++at) {
        if ((*at)->is_view_of(*file)) {
            bytes_ -= (*at)->bytes();
        } else {
            replaced_.push_back({*at, has_a_name});
        }
    }
    bytes_ += file->bytes();
    files_.insert(files_.erase(begin, end), std::move(file));
}

// Leftovers are removed first. Otherwise the next start could use one in place of a removed file.
void RowChain::cut_back(std::size_t count, Cut cut) {
    if (cut == Cut::on_disk) {
        sweep();
        for (; !beyond_damage_.empty(); beyond_damage_.pop_back())
            folder_.remove(beyond_damage_.back().file_name());
        for (std::size_t at = files_.size(); at > count; --at)
            folder_.remove(files_[at - 1]->commits().file_name());
        folder_.sync();
    }
    const std::lock_guard guard(mutex_);
    for (; files_.size() > count; files_.pop_back()) bytes_ -= files_.back()->bytes();
    damage_.reset();
}

bool RowChain::needs_sweeping() const {
    const std::lock_guard guard(mutex_);
    return !leftovers_.empty() || std::ranges::any_of(replaced_, &Replaced::is_unread) ||
           may_free_fronts();
}

// A snapshot may still have an older view of the sources.
bool RowChain::may_free_fronts() const {
    return has_fronts_to_free_ &&
           std::ranges::all_of(std::span(files_).first(files_in_place_),
                               [](const auto& file) { return file->is_only_view(); });
}

// Returns the number of bytes freed.
std::uint64_t RowChain::free_fronts() {
    std::unique_lock lock(mutex_);
    if (!may_free_fronts()) return 0;
    has_fronts_to_free_ = false;
    const auto files = std::span(files_).first(files_in_place_);
    lock.unlock();
    std::uint64_t freed_bytes = 0;
    keeps_a_front_ = false;
    for (const auto& file : files) {
        const std::uint64_t before = file->bytes_beside_view();
        // A file with a hard link must stay intact.
        if (file->names() != 1 ||
            (file->rest_at() != 0 && !folder_.free_front(file->name(), file->rest_at())))
            keeps_a_front_ = true;
        freed_bytes += before - std::min(before, file->bytes_beside_view());
    }
    return freed_bytes;
}

bool RowChain::frees_its_fronts() {
    const auto files =
        std::span(files_).first(files_in_place_ == 0 ? files_.size() : files_in_place_);
    if (std::ranges::any_of(files, [](const auto& file) { return file->names() != 1; }))
        return false;
    if (keeps_a_front_) {
        const std::lock_guard guard(mutex_);
        has_fronts_to_free_ = true;
    }
    sweep();
    return !keeps_a_front_;
}

void RowChain::sweep() {
    if (!needs_sweeping()) return;
    if (has_unsynced_names_) folder_.sync();
    has_unsynced_names_ = false;
    // The reserve is refilled after each file, because any program could take the free space after
    // a crash.
    const std::uint64_t front_bytes = free_fronts();
    std::uint64_t not_taken = front_bytes == 0 ? 0 : folder_.refill_reserve(front_bytes);
    for (const std::string& name : std::exchange(leftovers_, {}))
        not_taken += folder_.refill_reserve(folder_.remove(name));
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
        if (each.may_go) folder_.remove(each.file->name());
        const std::uint64_t freed_bytes = each.file->bytes();
        each.file->free_blocks();
        each.file = nullptr;
        not_taken += folder_.refill_reserve(freed_bytes);
    }
    folder_.show_what_is_free();
    folder_.refill_reserve(not_taken);
    const std::uint64_t beside = bytes_beside_views(std::span(files_).first(files_in_place_));
    lock.lock();
    bytes_ -= bytes;
    bytes_beside_views_ = beside;
}

std::uint64_t RowChain::bytes() const {
    const std::lock_guard guard(mutex_);
    return bytes_ + bytes_beside_views_;
}

std::uint64_t RowChain::bytes_held() const {
    const std::lock_guard guard(mutex_);
    std::uint64_t bytes = 0;
    for (const Replaced& each : replaced_) bytes += each.is_unread() ? 0 : each.file->bytes();
    return bytes;
}

// A merge takes a file out of the chain before it deletes it, so the chain is checked again. A part
// file is renamed while it is in the chain, so its name may be missing.
bool RowChain::has_lost_a_file() const {
    return std::ranges::any_of(files(), [this](const auto& file) {
        const bool is_moved = !file->name().ends_with(part_ending) && folder_.lacks(file->name());
        return (file->is_removed() || is_moved) && std::ranges::count(files(), file) != 0;
    });
}

}  // namespace gavel::persistence
