#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/record.h"
#include "persistence/row_folder.h"
#include "statemachine/state.h"

// A file of rows in the order of their keys. It is written once and never changed
// (docs/storage.md, "Files of rows").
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

// Thrown where a sum fails. The store catches it at its doors, as it does a DiskError.
struct DamagedFile {
    Commits commits{};
    std::string explained() const;
};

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

// Any number of threads may read one.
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

    Commits commits() const { return commits_; }
    const FileEnding& ending() const { return ending_; }
    std::uint64_t bytes() const { return bytes_; }
    bool is_removed() const { return has_no_name(file_.get()); }
    // For its last reader, just before the file is closed. One that still has a name stays whole.
    void free_blocks() const;

    const std::vector<Block>& blocks() const { return blocks_; }
    std::shared_ptr<const std::string> read(const Block& block) const;  // Verified.

private:
    friend class RowDraft;
    std::string read(std::uint64_t at, std::size_t bytes) const;
    bool take_index(std::string_view index, std::uint64_t end);

    Descriptor file_;
    Commits commits_{};
    std::uint64_t bytes_{};
    FileEnding ending_{};
    std::vector<Block> blocks_;
};

// Walks the rows of a file, which must outlast it.
class RowCursor {
public:
    // It stands at the first row whose name is above `after`.
    RowCursor(const RowFile& file, std::string_view after);

    bool has_ended() const { return block_ == nullptr; }
    const StoredRow& row() const { return row_; }
    const std::shared_ptr<const std::string>& block() const { return block_; }  // Holds row().
    void next();

private:
    const RowFile* file_;
    std::size_t next_block_ = 0;
    std::shared_ptr<const std::string> block_;
    std::string_view rest_;
    StoredRow row_{};
};

// A file that is being written. It is removed unless it is finished.
class RowDraft {
public:
    RowDraft(RowFolder& folder, const Seal& seal, Commits commits);
    RowDraft(const RowDraft&) = delete;
    RowDraft& operator=(const RowDraft&) = delete;
    ~RowDraft();

    // By rising names. No value: the row is gone. The result is valid until the next call.
    StoredRow add(const statemachine::RowKey& key, std::optional<std::string_view> value);
    void add(const StoredRow& row);
    // The file and its name are durable when it returns, unless somebody has removed it.
    std::shared_ptr<const RowFile> finish(FileEnding ending);

private:
    bool needs_a_block() const;
    void begin_block(std::string first_name);
    void end_block();
    void write(bool more_follows);
    std::string packed_index() const;

    RowFolder& folder_;
    const Seal& seal_;
    std::string name_;
    std::shared_ptr<RowFile> made_ = std::make_shared<RowFile>();
    std::uint64_t written_bytes_ = 0;
    std::string unwritten_;
    std::size_t block_at_ = 0;  // Of the open block, in unwritten_.
};

}  // namespace gavel::persistence
