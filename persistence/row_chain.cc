#include "persistence/row_chain.h"

#include <algorithm>
#include <string_view>
#include <system_error>
#include <utility>

#include "persistence/failure.h"

namespace gavel::persistence {

RowChain::RowChain(const std::filesystem::path& place, RowFolder& folder, const Seal& seal)
    : folder_(folder) {
    std::vector<Commits> named;
    std::error_code error;
    for (std::filesystem::directory_iterator at(place, error), end; !error && at != end;
         at.increment(error)) {
        const std::string name = at->path().filename();
        if (const auto commits = Commits::in(name)) named.push_back(*commits);
        if (name.ends_with(draft_ending) && Commits::in(at->path().stem().native()))
            leftovers_.push_back(name);
    }
    if (error) throw DiskError{"list its folder", error.value()};
    follow(std::move(named), seal);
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
            damage_ = "the state's file before " + commits.file_name() + " is missing";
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
    for (auto at = begin; at != end; ++at) replaced_.push_back({*at, has_a_name});
    bytes_ += file->bytes();
    files_.insert(files_.erase(begin, end), std::move(file));
}

// Leftovers go first, or one of them could take the place of a file that goes.
void RowChain::cut_back(std::size_t count) {
    sweep();
    for (; !beyond_damage_.empty(); beyond_damage_.pop_back())
        folder_.remove(beyond_damage_.back().file_name());
    const std::lock_guard guard(mutex_);
    for (; files_.size() > count; files_.pop_back()) {
        folder_.remove(files_.back()->commits().file_name());
        bytes_ -= files_.back()->bytes();
    }
    folder_.sync();
    damage_.reset();
}

bool RowChain::needs_sweeping() const {
    const std::lock_guard guard(mutex_);
    return !leftovers_.empty() || std::ranges::any_of(replaced_, &Replaced::is_unread);
}

void RowChain::sweep() {
    if (!needs_sweeping()) return;
    // After each file, for what is free belongs to nobody if the process ends.
    std::uint64_t not_taken = 0;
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
        if (each.may_go) folder_.remove(each.file->commits().file_name());
        const std::uint64_t freed_bytes = each.file->bytes();
        each.file->free_blocks();
        each.file = nullptr;
        not_taken += folder_.refill_reserve(freed_bytes);
    }
    folder_.show_what_is_free();
    folder_.refill_reserve(not_taken);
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

// A file that a merge removes has left the chain before.
bool RowChain::has_lost_a_file() const {
    return std::ranges::any_of(files(), [this](const auto& file) {
        return file->is_removed() && std::ranges::count(files(), file) != 0;
    });
}

}  // namespace gavel::persistence
