#include "persistence/log/journal.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <utility>

#include "base/invariant.h"

namespace gavel::persistence {
namespace {

namespace fs = std::filesystem;

constexpr const char* file_name = "journal";
// Number, length of the payload, sum.
constexpr std::size_t header_bytes = 2 * number_bytes + Seal::bytes;

std::size_t in_blocks(std::size_t payload_bytes) {
    const std::size_t bytes = header_bytes + payload_bytes;
    return (bytes + Journal::block_bytes - 1) / Journal::block_bytes * Journal::block_bytes;
}

[[noreturn]] void fail(const char* operation, int code) { throw DiskError{operation, code}; }

Descriptor open_journal_file(const fs::path& path, int flags) {
    return Descriptor(::open(path.c_str(), flags | O_CLOEXEC, 0600));
}

}  // namespace

std::string read_around_damage(std::size_t bytes, const ReadAt& read_at) {
    std::string content(bytes, '\0');
    for (std::size_t at = 0; at < bytes;) {
        const std::size_t end = std::min(
            bytes, at / Journal::block_bytes * Journal::block_bytes + Journal::block_bytes);
        const std::ptrdiff_t got = read_at({content.data() + at, end - at}, at);
        if (got == -EIO) {
            std::fill(content.data() + at, content.data() + end, '\0');
            at = end;
        } else if (got <= 0) {
            fail("read the journal", got < 0 ? static_cast<int>(-got) : EIO);
        } else {
            at += static_cast<std::size_t>(got);
        }
    }
    return content;
}

void Journal::make(const fs::path& folder) {
    const Descriptor file = open_journal_file(folder / file_name, O_RDWR | O_CREAT | O_TRUNC);
    if (file.get() < 0) fail("create the journal", errno);
    // Written, not only reserved: a block written for the first time costs a change of the file
    // system's own records with its sync.
    const std::string zeros(1U << 20, '\0');
    for (std::size_t at = 0; at < file_bytes; at += zeros.size()) {
        const ssize_t written =
            ::pwrite(file.get(), zeros.data(), zeros.size(), static_cast<off_t>(at));
        if (written < 0) fail("create the journal", errno);
        if (static_cast<std::size_t>(written) != zeros.size()) fail("create the journal", ENOSPC);
    }
    if (::fsync(file.get()) != 0) fail("sync the new journal", errno);
}

Result<Journal, StorageError> Journal::open(const fs::path& folder, std::string_view owner,
                                            std::uint64_t secret, Access access) {
    const std::string path = (folder / file_name).string();
    Descriptor file = open_journal_file(path, access == Access::append ? O_RDWR : O_RDONLY);
    if (file.get() < 0) {
        if (errno != ENOENT) {
            return StorageError{path +
                                ": cannot be opened: " + std::generic_category().message(errno)};
        }
        return StorageError{path +
                            ": the journal is missing, so this member has lost its votes; remove "
                            "this member and rejoin it with an empty data directory"};
    }
    struct stat found {};
    if (::fstat(file.get(), &found) != 0) fail("read the journal's size", errno);
    if (static_cast<std::size_t>(found.st_size) != file_bytes) {
        return StorageError{
            path +
            ": the journal has the wrong size: it was truncated or only partly copied; remove this "
            "member and rejoin it with an empty data directory"};
    }
    return Journal(std::move(file), Seal(std::string(owner) + packed(secret), file_name), access);
}

bool Journal::can_hold(std::size_t payload_bytes) {
    return 2 * in_blocks(payload_bytes) <= half_bytes;
}

bool Journal::has_room(std::size_t payload_bytes) const {
    return used_ + 2 * in_blocks(payload_bytes) <= half_bytes;
}

void Journal::append(std::uint64_t number, std::string_view payload) {
    invariant(has_room(payload.size()), "a batch is written where there is room for it");
    std::string header = packed(number) + packed(payload.size());
    append_number(header, seal_.sum(header, payload), Seal::bytes);
    const std::size_t copy_bytes = in_blocks(payload.size());
    if (buffer_.size() < copy_bytes) buffer_.resize(copy_bytes);
    char* end = std::copy(header.begin(), header.end(), buffer_.data());
    end = std::copy(payload.begin(), payload.end(), end);
    std::fill(end, buffer_.data() + copy_bytes, '\0');

    const iovec once{buffer_.data(), copy_bytes};
    const std::array<iovec, 2> twice{once, once};
    const std::size_t bytes = 2 * copy_bytes;
    const auto at = static_cast<off_t>(half_ * half_bytes + used_);
    if (cache_ == Cache::used) bypass_cache(true);
    ssize_t written = ::pwritev(file_.get(), twice.data(), twice.size(), at);
    if (written < 0 && errno == EINVAL && cache_ == Cache::bypassed) {  // Its blocks are larger.
        bypass_cache(false);
        cache_ = Cache::needed;
        written = ::pwritev(file_.get(), twice.data(), twice.size(), at);
    }
    if (written < 0) fail("write to the journal", errno);
    if (static_cast<std::size_t>(written) != bytes) fail("write to the journal", ENOSPC);
    if (::fdatasync(file_.get()) != 0) fail("sync the journal", errno);
    used_ += bytes;
}

// Only a start reads the journal, and the cache costs a third and more of a batch's processor time.
// Some file systems cannot do without it.
void Journal::bypass_cache(bool bypasses) {
    const int flags = ::fcntl(file_.get(), F_GETFL) & ~O_DIRECT;
    const bool is_set = ::fcntl(file_.get(), F_SETFL, bypasses ? flags | O_DIRECT : flags) == 0;
    cache_ = !is_set ? Cache::needed : bypasses ? Cache::bypassed : Cache::used;
    // Or each write would have to take its pages out.
    if (cache_ == Cache::bypassed) ::posix_fadvise(file_.get(), 0, 0, POSIX_FADV_DONTNEED);
}

void Journal::turn() {
    half_ = (half_ + 1) % halves;
    used_ = 0;
}

// The batch that begins there; none: nothing readable does.
std::optional<Journal::Found> Journal::batch_at(std::string_view half) const {
    if (half.size() < header_bytes) return std::nullopt;
    const std::string_view key = half.substr(0, 2 * number_bytes);
    const auto number = unpacked_number(key.substr(0, number_bytes));
    const auto length = unpacked_number(key.substr(number_bytes));
    if (!number || !length || *number == 0 || *length > half.size() - header_bytes) {
        return std::nullopt;
    }
    const std::uint64_t sum = number_at_front(half.substr(key.size()), Seal::bytes);
    const std::string_view payload = half.substr(header_bytes, *length);
    if (sum != seal_.sum(key, payload)) return std::nullopt;
    return Found{{*number, std::string(payload)}, in_blocks(*length)};
}

Result<std::vector<Journal::Batch>, StorageError> Journal::read(std::uint64_t after) {
    if (cache_ == Cache::bypassed) bypass_cache(false);
    const std::string file =
        read_around_damage(file_bytes, [this](std::span<char> into, std::size_t at) {
            const ssize_t got =
                ::pread(file_.get(), into.data(), into.size(), static_cast<off_t>(at));
            return got < 0 ? -std::ptrdiff_t{errno} : std::ptrdiff_t{got};
        });

    // Where nothing readable begins, the next block is looked at: it may be the second copy of what
    // is damaged here, or a batch behind a damaged one.
    std::map<std::uint64_t, Batch> found;
    std::uint64_t latest = 0;
    std::size_t half_of_latest = halves - 1;
    std::vector<std::string_view> copies_of_latest;
    for (std::size_t half = 0; half < halves; ++half) {
        std::string_view rest = std::string_view(file).substr(half * half_bytes, half_bytes);
        while (!rest.empty()) {
            auto batch = batch_at(rest);
            const std::string_view place = rest.substr(0, batch ? batch->bytes : block_bytes);
            rest.remove_prefix(place.size());
            if (!batch) continue;
            const std::uint64_t number = batch->batch.number;
            if (number > latest) {
                latest = number;
                half_of_latest = half;
                copies_of_latest.clear();
            }
            if (number == latest) copies_of_latest.push_back(place);
            if (number > after) found.emplace(number, std::move(batch->batch));
        }
    }
    if (latest < after) {
        return StorageError{"the log's journal is empty, outdated or from another member: batch " +
                            std::to_string(after) +
                            " is missing, so this member may have lost votes; remove this member "
                            "and rejoin it with an empty data directory"};
    }
    half_ = half_of_latest;
    turn();

    std::vector<Batch> batches;
    for (auto& [number, batch] : found) {
        if (number != after + batches.size() + 1) {
            return StorageError{
                "the log's journal is corrupt: batch " +
                std::to_string(after + batches.size() + 1) +
                " is unreadable although later batches are intact, so this member may have lost "
                "votes; remove this member and rejoin it with an empty data directory"};
        }
        batches.push_back(std::move(batch));
    }
    if (access_ == Access::append && !batches.empty()) {
        for (const auto copy : copies_of_latest) write_again(copy, copy.data() - file.data());
    }
    return batches;
}

// The last batch may stand in the system's cache alone, and must be durable before the tables say
// that it has settled. A sync is not enough: after one that failed, ext4 and XFS take the pages for
// clean (Rebello et al., USENIX ATC 2020). One copy at a time, so that no crash can tear both.
void Journal::write_again(std::string_view bytes, std::ptrdiff_t at) const {
    const ssize_t written = ::pwrite(file_.get(), bytes.data(), bytes.size(), at);
    if (written != std::ssize(bytes)) fail("write to the journal", written < 0 ? errno : ENOSPC);
    if (::fdatasync(file_.get()) != 0) fail("sync the journal", errno);
}

}  // namespace gavel::persistence
