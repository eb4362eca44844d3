#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/lmdb/record.h"
#include "persistence/state/row_folder.h"
#include "statemachine/state.h"

// A file of rows in the order of their keys (docs/storage.md, "Row files"). Only a merge in
// place changes one that others read: it adds to its part, and frees the front of its sources.
namespace gavel::persistence {

// The commits whose rows a file holds. One that begins with the first holds a whole state.
struct Commits {
    std::uint64_t first{};
    std::uint64_t last{};

    static std::optional<Commits> in(std::string_view file_name);
    std::string file_name() const;
    bool operator==(const Commits&) const = default;
};

inline constexpr std::string_view draft_ending = ".new";
inline constexpr std::string_view part_ending = ".part";

// Thrown where a sum fails. The store catches it at its doors, as it does a DiskError.
struct DamagedFile {
    std::string name{};
    std::string explained() const;
};

// A file that ends before is damaged.
std::string read_exactly(const Descriptor& file, const std::string& name, std::uint64_t at,
                         std::size_t bytes);

// A row where it lies in a block.
struct StoredRow {
    std::string_view record{};  // All of it.
    std::string_view name{};    // The number of its table in one byte, and its key.
    std::string_view value{};
    bool is_gone{};

    static std::string name_of(const statemachine::RowKey& key);
    statemachine::Table table() const { return static_cast<statemachine::Table>(name.front()); }
    std::string_view key() const { return name.substr(1); }
};

// What belongs to no row.
struct FileEnding {
    statemachine::Globals globals{};
    statemachine::Revision replaced{};  // StateStore::replaced()
};

// A view of a file, which never changes. Any number of threads may read one.
class RowFile {
public:
    struct Block {
        std::uint64_t at{};
        std::uint64_t bytes{};
        std::uint64_t sum{};
        std::string first_name{};
    };

    // Verifies the file's end, but not its blocks.
    static std::shared_ptr<const RowFile> open(const RowFolder& folder, const Seal& seal,
                                               Commits commits);

    // The file that a merge in place writes. Its index stands in the merge's note until its end.
    static std::shared_ptr<const RowFile> create_part(RowFolder& folder, Commits commits,
                                                      FileEnding ending);
    static std::shared_ptr<const RowFile> open_part(const RowFolder& folder, Commits commits,
                                                    std::uint64_t bytes, std::string_view index);
    // Only the rows above that name, which lie in the blocks from that offset on.
    std::shared_ptr<const RowFile> rest(std::string above, std::uint64_t at) const;

    const std::string& name() const { return name_; }
    Commits commits() const { return commits_; }
    const FileEnding& ending() const { return ending_; }
    const std::string& above() const { return above_; }
    std::uint64_t rest_at() const { return rest_at_; }
    std::uint64_t bytes() const { return end_ - rest_at_; }
    std::uint64_t bytes_beside_view() const;  // That the file takes.
    std::string packed_index() const;

    std::uint64_t names() const;
    bool is_removed() const { return has_no_name(file_->get()); }
    bool is_view_of(const RowFile& other) const { return file_ == other.file_; }
    bool is_only_view() const { return file_.use_count() == 1; }
    // For its last reader, just before the file is closed. One that still has a name stays whole.
    void free_blocks() const;

    const std::vector<Block>& blocks() const { return blocks_; }
    // Verified. The bytes lie in `room`, which only grows.
    std::string_view read(const Block& block, std::vector<char>& room) const;
    bool has_shown_damage() const { return *has_shown_damage_; }  // To read(), in any view.

private:
    friend class RowDraft;
    bool take_index(std::string_view index, std::uint64_t end);

    std::shared_ptr<const Descriptor> file_;
    std::shared_ptr<std::atomic<bool>> has_shown_damage_ = std::make_shared<std::atomic<bool>>();
    std::string name_;
    Commits commits_{};
    std::string above_;
    std::uint64_t rest_at_{};
    std::uint64_t end_{};
    FileEnding ending_{};
    std::vector<Block> blocks_;
};

// Walks the rows of a file, which must outlast it.
class RowCursor {
public:
    // It stands at the first row whose name is above `after`.
    RowCursor(const RowFile& file, std::string_view after);

    bool has_ended() const { return has_ended_; }
    const StoredRow& row() const { return row_; }
    std::uint64_t rest_at() const;  // No block before this offset is needed any more.
    void next();

private:
    const RowFile* file_;
    std::size_t next_block_ = 0;
    bool has_ended_ = false;
    std::vector<char> block_;
    std::string_view rest_;
    StoredRow row_{};
};

// A file that is being written. It is removed unless it is finished.
class RowDraft {
public:
    RowDraft(RowFolder& folder, const Seal& seal, Commits commits);
    // Goes on behind the rows of a part. That is cut back to them instead of being removed.
    RowDraft(RowFolder& folder, const Seal& seal, const RowFile& part, Descriptor writable);
    RowDraft(const RowDraft&) = delete;
    RowDraft& operator=(const RowDraft&) = delete;
    ~RowDraft();

    // By rising names. No value: the row is gone. The result is valid until the next call.
    StoredRow add(const statemachine::RowKey& key, std::optional<std::string_view> value);
    void add(const StoredRow& row);
    // The file and its name are durable when it returns, unless somebody has removed it. The name
    // of what was a part still needs a sync of the folder.
    std::shared_ptr<const RowFile> finish(FileEnding ending);
    // Instead of finish(): the longer part, with durable rows. They stay only after keep_part().
    std::shared_ptr<const RowFile> sync_part();
    void keep_part() { made_.reset(); }

private:
    bool needs_a_block() const;
    void begin_block(std::string first_name);
    void end_block();
    void write(bool more_follows);
    void sync();
    bool cut_back() const;
    bool is_of_a_part() const { return of_part_.get() >= 0; }
    const Descriptor& writable() const { return is_of_a_part() ? of_part_ : *made_->file_; }

    RowFolder& folder_;
    const Seal& seal_;
    Descriptor of_part_;
    std::shared_ptr<RowFile> made_ = std::make_shared<RowFile>();
    std::uint64_t kept_bytes_ = 0;     // Of a part.
    std::uint64_t written_bytes_ = 0;  // With those.
    bool has_an_open_block_ = false;
    std::string unwritten_;
    std::size_t block_at_ = 0;  // Of the open block, in unwritten_.
};

}  // namespace gavel::persistence
