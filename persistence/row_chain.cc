#include "persistence/row_chain.h"

#include <algorithm>
#include <string_view>
#include <system_error>
#include <utility>

#include "persistence/failure.h"

namespace gavel::persistence {
namespace {

bool is_unread(const std::shared_ptr<const RowFile>& file) { return file.use_count() == 1; }

}  // namespace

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
    std::vector<std::string> names;
    {
        const std::lock_guard guard(mutex_);
        const auto first_of = [](const auto& each) { return each->commits().first; };
        const auto begin = std::ranges::lower_bound(files_, commits.first, {}, first_of);
        const auto end = std::ranges::upper_bound(files_, commits.last, {}, first_of);
        for (auto at = begin; at != end; ++at) {
            // Their names are all that a later start finds.
            if (!file->is_removed()) names.push_back((*at)->commits().file_name());
            replaced_.push_back(*at);
        }
        bytes_ += file->bytes();
        files_.insert(files_.erase(begin, end), std::move(file));
    }
    for (const std::string& name : names) folder_.remove(name);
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
    return !leftovers_.empty() || std::ranges::any_of(replaced_, is_unread);
}

void RowChain::sweep() {
    if (!needs_sweeping()) return;
    std::uint64_t left_bytes = 0;
    for (const std::string& name : std::exchange(leftovers_, {}))
        left_bytes += folder_.remove(name);
    RowFiles unread;
    std::uint64_t bytes = 0;
    std::unique_lock lock(mutex_);
    for (auto& file : replaced_) {
        if (!is_unread(file)) continue;
        bytes += file->bytes();
        unread.push_back(std::move(file));
    }
    std::erase(replaced_, nullptr);
    lock.unlock();
    for (auto& file : unread) std::exchange(file, nullptr)->free_blocks();
    const std::uint64_t not_taken = folder_.refill_reserve(bytes + left_bytes);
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
    for (const auto& file : replaced_) bytes += is_unread(file) ? 0 : file->bytes();
    return bytes;
}

// A file that a merge removes has left the chain before.
bool RowChain::has_lost_a_file() const {
    return std::ranges::any_of(files(), [this](const auto& file) {
        return file->is_removed() && std::ranges::count(files(), file) != 0;
    });
}

}  // namespace gavel::persistence
