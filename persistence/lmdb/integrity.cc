#include "persistence/lmdb/integrity.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <set>
#include <string>
#include <string_view>
#include <system_error>

#include "persistence/lmdb/record.h"

namespace gavel::persistence {
namespace {

namespace fs = std::filesystem;

// The offset and size of a number in an LMDB page. See MDB_page, MDB_meta and MDB_node in mdb.c.
struct Field {
    std::size_t at{};
    std::size_t bytes{};
};
constexpr Field flags{10, 2};
constexpr Field nodes_end{12, 2};
constexpr std::size_t page_header_bytes = 16;
constexpr Field page_size{40, 4};
constexpr Field free_list_root{80, 8};
constexpr Field last_page{136, 8};
constexpr Field transaction{144, 8};
constexpr std::size_t meta_end = 152;
// These offsets are relative to the start of a node.
constexpr Field child{0, 6};
constexpr Field value_size{0, 4};
constexpr Field node_flags{4, 2};
constexpr Field key_size{6, 2};
constexpr std::size_t node_header_bytes = 8;

constexpr std::uint64_t is_branch = 1;  // This is a page flag.
constexpr std::uint64_t is_long = 1;    // This node flag means that the value has its own pages.
constexpr std::uint64_t no_page = ~std::uint64_t{0};
constexpr int levels_max = 32;

// This is thrown if the file is too short or its contents are impossible.
struct Unreadable {};

std::uint64_t number(std::string_view from, Field field, std::size_t node = 0) {
    const std::size_t at = node + field.at;
    if (at > from.size() || from.size() - at < field.bytes) throw Unreadable{};
    return number_at_front(from.substr(at), field.bytes);
}

class FilePages {
public:
    explicit FilePages(const fs::path& path) : file_(path, std::ios::binary) {
        std::error_code error;
        bytes_ = fs::file_size(path, error);
        if (error) throw Unreadable{};
        std::string meta = read(0, meta_end);
        page_bytes_ = number(meta, page_size);
        if (page_bytes_ < meta_end) throw Unreadable{};
        const std::string other = read(page_bytes_, meta_end);
        const std::uint64_t first = number(meta, transaction);
        const std::uint64_t second = number(other, transaction);
        // Commits alternate between the first two pages. In a new file both numbers are 0.
        has_consecutive_commits_ =
            first + 1 == second || second + 1 == first || (first == 0 && second == 0);
        if (second > first) meta = other;
        free_root_ = number(meta, free_list_root);
        end_ = number(meta, last_page) + 1;
    }

    bool has_consecutive_commits() const { return has_consecutive_commits_; }

    bool lacks_only_free_pages() {
        const std::uint64_t there = bytes_ / page_bytes_;
        if (there >= end_) return true;
        if (free_root_ != no_page) collect_free_pages(free_root_, levels_max);
        return free_beyond_end_.size() == end_ - there;
    }

private:
    std::string read(std::uint64_t at, std::uint64_t bytes) {
        if (at > bytes_ || bytes > bytes_ - at) throw Unreadable{};
        std::string content(bytes, '\0');
        file_.seekg(static_cast<std::streamoff>(at));
        if (!file_.read(content.data(), static_cast<std::streamsize>(bytes))) throw Unreadable{};
        return content;
    }
    std::string read_page(std::uint64_t page, std::uint64_t from, std::uint64_t bytes) {
        if (page >= bytes_ / page_bytes_) throw Unreadable{};
        return read(page * page_bytes_ + from, bytes);
    }

    // Collects the pages beyond the end of the file that this subtree of the free list contains.
    void collect_free_pages(std::uint64_t page, int levels) {
        // A corrupt tree may contain a cycle.
        if (levels == 0 || ++visited_ > bytes_ / page_bytes_) throw Unreadable{};
        const std::string content = read_page(page, 0, page_bytes_);
        const bool branch = (number(content, flags) & is_branch) != 0;
        const std::size_t end = number(content, nodes_end);
        for (std::size_t at = page_header_bytes; at < end; at += 2) {
            const std::size_t node = number(content, {at, 2});
            if (branch) {
                collect_free_pages(number(content, child, node), levels - 1);
                continue;
            }
            const std::size_t value = node + node_header_bytes + number(content, key_size, node);
            const std::uint64_t bytes = number(content, value_size, node);
            if ((number(content, node_flags, node) & is_long) != 0) {
                collect_free_pages(
                    read_page(number(content, {value, 8}), page_header_bytes, bytes));
            } else {
                collect_free_pages(
                    std::string_view(content).substr(std::min(value, content.size()), bytes));
            }
        }
    }
    // The list is a count followed by the page numbers.
    void collect_free_pages(std::string_view list) {
        const std::uint64_t count = number(list, {0, 8});
        for (std::uint64_t i = 1; i <= count; ++i) {
            const std::uint64_t page = number(list, {8 * i, 8});
            if (page >= bytes_ / page_bytes_ && page < end_) free_beyond_end_.insert(page);
        }
    }

    std::ifstream file_;
    std::uint64_t bytes_{};
    std::uint64_t page_bytes_{};
    bool has_consecutive_commits_{};
    std::uint64_t free_root_{};
    std::uint64_t end_{};  // This is one more than the highest page ever allocated.
    std::uint64_t visited_{};
    std::set<std::uint64_t> free_beyond_end_{};
};

// LMDB's pages have at least this size, and are aligned to it in the map.
std::uintptr_t page_of(const lmdb::Cursor::Item& item) {
    constexpr std::uintptr_t page_bytes = 4'096;
    return reinterpret_cast<std::uintptr_t>(item.key.data()) / page_bytes;
}

}  // namespace

std::optional<StorageError> validate_file_pages(const fs::path& file) {
    StorageError truncated{
        "the file is shorter than its pages: it was truncated or only partly copied"};
    try {
        FilePages pages(file);
        if (!pages.has_consecutive_commits()) {
            return StorageError{
                "a transaction number in the file is corrupt; remove this member and rejoin it "
                "with an empty data directory"};
        }
        return pages.lacks_only_free_pages() ? std::nullopt : std::optional(truncated);
    } catch (const Unreadable&) {
        return truncated;
    }
}

// If the keys are ascending, a search that finds both ends of a page also finds all records between
// them.
bool is_searchable(const lmdb::Transaction& transaction, MDB_dbi table) {
    const auto is_found = [&](const lmdb::Cursor::Item& item) {
        const auto found = transaction.find(table, item.key);
        return found && found->data() == item.value.data();
    };
    lmdb::Cursor cursor(transaction, table);
    lmdb::Cursor::Item last;
    std::uint64_t records = 0;
    for (auto item = cursor.first(); item; item = cursor.next()) {
        if (records > 0) {
            if (!transaction.is_before(table, last.key, item->key)) return false;
            if (page_of(last) != page_of(*item) && !(is_found(last) && is_found(*item)))
                return false;
        }
        last = *item;
        ++records;
    }
    return records == transaction.entries_of(table);
}

}  // namespace gavel::persistence
