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

// A row file holds rows in key order (docs/storage.md, "Row files"). It is immutable once others
// can read it.
namespace gavel::persistence {

// The range of commits whose rows a file holds. A file that starts at commit 1 holds a whole state.
struct Commits {
    std::uint64_t first{};
    std::uint64_t last{};

    static std::optional<Commits> in(std::string_view file_name);
    std::string file_name() const;
    bool operator==(const Commits&) const = default;
};

inline constexpr std::string_view temporary_suffix = ".new";
inline constexpr std::string_view part_suffix = ".part";

// This is thrown when a checksum does not match. Like a DiskError, it never leaves the store.
struct CorruptFile {
    std::string name{};
    std::string message() const;
};

std::uint64_t size_of(const Descriptor& file);
// Throws CorruptFile if the file is too short.
std::string read_exactly(const Descriptor& file, const std::string& name, std::uint64_t at,
                         std::size_t bytes);

// A view of a row inside a block.
struct StoredRow {
    std::string_view record{};  // This is the whole row, including its header.
    std::string_view name{};    // This is one byte for the table, followed by the key.
    std::string_view value{};
    bool is_deleted{};

    static std::string name_of(const statemachine::RowKey& key);
    statemachine::Table table() const { return static_cast<statemachine::Table>(name.front()); }
    std::string_view key() const { return name.substr(1); }
};

// The data that a file stores besides its rows.
struct FileMetadata {
    statemachine::Globals globals{};
    statemachine::Revision replaced{};  // See StateStore::replaced().
};

// An immutable view of a row file. Any number of threads may read it.
class RowFile {
public:
    struct Block {
        std::uint64_t at{};
        std::uint64_t bytes{};
        std::uint64_t sum{};
        std::string first_name{};
    };

    // Verifies the footer and the index, but not the blocks.
    static std::shared_ptr<const RowFile> open(const RowFolder& folder, const Seal& seal,
                                               Commits commits);

    // A part file is the output of an in-place merge that version 0.3.0 has left unfinished. Its
    // index is stored in that merge's progress file.
    static std::shared_ptr<const RowFile> open_part(const RowFolder& folder, Commits commits,
                                                    std::uint64_t bytes, std::string_view index);
    // Returns a view of the rows above that name. They are in the blocks from offset `at` onwards.
    std::shared_ptr<const RowFile> rest(std::string above, std::uint64_t at) const;

    const std::string& name() const { return name_; }
    Commits commits() const { return commits_; }
    const FileMetadata& metadata() const { return metadata_; }
    const std::string& above() const { return above_; }
    std::uint64_t bytes() const { return end_ - start_offset_; }

    bool is_removed() const { return is_unlinked(file_->get()); }
    // The last reader calls this just before it closes the file. A file that still has a link stays
    // intact.
    void free_blocks() const;

    const std::vector<Block>& blocks() const { return blocks_; }
    // Reads and verifies a block. The result points into `buffer`, which never shrinks.
    std::string_view read(const Block& block, std::vector<char>& buffer) const;
    // Returns whether read() has found corruption in this file.
    bool is_corrupt() const { return *is_corrupt_; }

private:
    friend class RowFileWriter;
    std::string packed_index() const;
    bool parse_index(std::string_view index, std::uint64_t end);

    std::shared_ptr<const Descriptor> file_;
    std::shared_ptr<std::atomic<bool>> is_corrupt_ = std::make_shared<std::atomic<bool>>();
    std::string name_;
    Commits commits_{};
    std::string above_;
    std::uint64_t start_offset_{};
    std::uint64_t end_{};
    FileMetadata metadata_{};
    std::vector<Block> blocks_;
};

// Iterates over the rows of a file. The file must outlive the cursor.
class RowCursor {
public:
    // Starts at the first row whose name is above `after`.
    RowCursor(const RowFile& file, std::string_view after);

    bool at_end() const { return at_end_; }
    const StoredRow& row() const { return row_; }
    void next();

private:
    const RowFile* file_;
    std::size_t next_block_ = 0;
    bool at_end_ = false;
    std::vector<char> block_;
    std::string_view rest_;
    StoredRow row_{};
};

// Writes a row file under a temporary name, and removes it again unless finish() succeeds. Used
// only on the state's writer thread.
class RowFileWriter {
public:
    RowFileWriter(RowFolder& folder, const Seal& seal, Commits commits);
    RowFileWriter(const RowFileWriter&) = delete;
    RowFileWriter& operator=(const RowFileWriter&) = delete;
    ~RowFileWriter();

    // Rows must be added in name order. A missing value marks a deletion. The result is valid until
    // the next call.
    StoredRow add(const statemachine::RowKey& key, std::optional<std::string_view> value);
    void add(const StoredRow& row);
    // The file and its name are durable when this returns, unless the file was deleted externally.
    std::shared_ptr<const RowFile> finish(FileMetadata metadata);
    std::uint64_t bytes() const { return written_bytes_ + unwritten_.size(); }

private:
    bool needs_new_block() const;
    void begin_block(std::string first_name);
    void end_block();
    void write(bool more_follows);

    RowFolder& folder_;
    const Seal& seal_;
    std::shared_ptr<RowFile> output_ = std::make_shared<RowFile>();
    std::uint64_t written_bytes_ = 0;
    bool has_open_block_ = false;
    std::string unwritten_;
    std::size_t block_at_ = 0;  // The open block starts at this offset in unwritten_.
};

}  // namespace gavel::persistence
