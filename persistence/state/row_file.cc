#include "persistence/state/row_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/endian/conversion.hpp>
#include <cerrno>
#include <charconv>
#include <span>
#include <utility>

#include "base/hash.h"
#include "base/prefetch.h"
#include "persistence/failure.h"
#include "persistence/gentle_sync.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

// A block ends with the row that brings it to this size.
constexpr std::size_t row_block_bytes = 64U << 10U;
constexpr std::size_t name_size_bytes = 2;
constexpr std::size_t value_size_bytes = 4;
constexpr std::size_t row_head_bytes = name_size_bytes + value_size_bytes;
constexpr std::uint32_t size_of_gone = 0xFFFF'FFFF;
constexpr std::size_t row_file_foot_bytes = number_bytes + Seal::bytes;

// Returns false if the bytes end inside the row. A start parses millions of rows, so this fills
// `row` in place.
[[gnu::always_inline]] inline bool take_stored_row(std::string_view bytes, StoredRow& row) {
    if (bytes.size() < row_head_bytes) return false;
    const auto* head = reinterpret_cast<const unsigned char*>(bytes.data());  // NOLINT
    const std::size_t name_size = boost::endian::load_little_u16(head);
    const std::uint32_t told = boost::endian::load_little_u32(head + name_size_bytes);
    const std::size_t value_size = told == size_of_gone ? 0 : told;
    const std::size_t size = row_head_bytes + name_size + value_size;
    if (name_size == 0 || size > bytes.size()) return false;
    row.record = {bytes.data(), size};
    row.name = {bytes.data() + row_head_bytes, name_size};
    row.value = {bytes.data() + row_head_bytes + name_size, value_size};
    row.is_gone = told == size_of_gone;
    return true;
}

void fill_from(const Descriptor& file, const std::string& name, std::uint64_t at,
               std::span<char> room) {
    for (std::size_t has = 0; has < room.size();) {
        const ssize_t more =
            ::pread(file.get(), room.data() + has, room.size() - has, static_cast<off_t>(at + has));
        // EIO means a bad sector, or a block that failed the file system's own checksum.
        if (more == 0 || (more < 0 && errno == EIO)) throw DamagedFile{name};
        if (more < 0 && errno != EINTR) throw DiskError{"read a row file", errno};
        if (more > 0) has += static_cast<std::size_t>(more);
    }
}

}  // namespace

std::optional<Commits> Commits::in(std::string_view file_name) {
    Commits commits;
    const char* end = file_name.data() + file_name.size();
    const char* dash = std::from_chars(file_name.data(), end, commits.first).ptr;
    if (dash != end) std::from_chars(dash + 1, end, commits.last);
    const bool is_ours =
        commits.first != 0 && commits.first <= commits.last && commits.file_name() == file_name;
    return is_ours ? std::optional(commits) : std::nullopt;
}

std::string Commits::file_name() const {
    return std::to_string(first) + '-' + std::to_string(last) + ".rows";
}

std::string DamagedFile::explained() const { return "the state file " + name + " is corrupt"; }

std::string StoredRow::name_of(const statemachine::RowKey& key) {
    return static_cast<char>(key.table) + key.key;
}

// ---- Reading ------------------------------------------------------------------------------------

std::string read_exactly(const Descriptor& file, const std::string& name, std::uint64_t at,
                         std::size_t bytes) {
    std::string got(bytes, '\0');
    fill_from(file, name, at, got);
    return got;
}

std::shared_ptr<const RowFile> RowFile::open(const RowFolder& folder, const Seal& seal,
                                             Commits commits) {
    const std::string name = commits.file_name();
    auto file = std::make_shared<RowFile>();
    file->name_ = name;
    file->commits_ = commits;
    file->file_ = std::make_shared<Descriptor>(folder.open(name));
    file->end_ = size_of(*file->file_);
    if (file->end_ < row_file_foot_bytes) throw DamagedFile{name};

    const std::uint64_t foot_at = file->end_ - row_file_foot_bytes;
    const std::string foot = read_exactly(*file->file_, name, foot_at, row_file_foot_bytes);
    const std::uint64_t index_bytes = number_at_front(foot);
    if (index_bytes > foot_at) throw DamagedFile{name};
    const std::string index = read_exactly(*file->file_, name, foot_at - index_bytes, index_bytes);
    const auto sum = number_at_front(std::string_view(foot).substr(number_bytes), Seal::bytes);
    if (sum != seal.sum(name, index) || !file->take_index(index, foot_at - index_bytes))
        throw DamagedFile{name};
    return file;
}

std::shared_ptr<const RowFile> RowFile::create_part(RowFolder& folder, Commits commits,
                                                    FileEnding ending) {
    auto part = std::make_shared<RowFile>();
    part->name_ = commits.file_name().append(part_ending);
    part->commits_ = commits;
    part->ending_ = std::move(ending);
    part->file_ = std::make_shared<Descriptor>(folder.create(part->name_));
    return part;
}

std::shared_ptr<const RowFile> RowFile::open_part(const RowFolder& folder, Commits commits,
                                                  std::uint64_t bytes, std::string_view index) {
    auto part = std::make_shared<RowFile>();
    part->name_ = commits.file_name().append(part_ending);
    part->commits_ = commits;
    part->end_ = bytes;
    part->file_ = std::make_shared<Descriptor>(folder.open(part->name_));
    if (!part->take_index(index, bytes)) throw DamagedFile{part->name_};
    return part;
}

std::shared_ptr<const RowFile> RowFile::rest(std::string above, std::uint64_t at) const {
    auto rest = std::make_shared<RowFile>(*this);
    std::erase_if(rest->blocks_, [at](const Block& block) { return block.at < at; });
    rest->above_ = std::move(above);
    rest->rest_at_ = std::min(at, end_);
    return rest;
}

std::uint64_t RowFile::bytes_beside_view() const {
    return std::max(allocated_bytes(file_->get()), bytes()) - bytes();
}

std::uint64_t RowFile::names() const {
    struct stat facts {};
    return ::fstat(file_->get(), &facts) == 0 ? facts.st_nlink : 0;
}

std::string RowFile::packed_index() const {
    std::string index;
    append_number(index, ending_.replaced);
    append_text(index, proto::encode(ending_.globals));
    for (const Block& block : blocks_) {
        append_number(index, block.bytes);
        append_number(index, block.sum);
        append_text(index, block.first_name);
    }
    return index;
}

// The blocks must end exactly at offset `end`.
bool RowFile::take_index(std::string_view index, std::uint64_t end) {
    Unpacker fields(index);
    ending_.replaced = fields.number();
    auto globals = proto::decode_globals(fields.text());
    if (!globals) return false;
    ending_.globals = std::move(*globals);
    std::uint64_t at = 0;
    while (fields.ok() && !fields.complete()) {
        Block& block = blocks_.emplace_back();
        block.at = at;
        block.bytes = fields.number();
        block.sum = fields.number();
        block.first_name = fields.text();
        at += block.bytes;
    }
    return fields.ok() && at == end;
}

std::string_view RowFile::read(const Block& block, std::vector<char>& room) const try {
    if (room.size() < block.bytes) room.resize(block.bytes);
    fill_from(*file_, name_, block.at, std::span(room).first(block.bytes));
    const std::string_view bytes(room.data(), block.bytes);
    if (hash64(bytes) != block.sum) throw DamagedFile{name_};
    return bytes;
} catch (const DamagedFile&) {
    *has_shown_damage_ = true;
    throw;
}

void RowFile::free_blocks() const { free_in_steps(*file_); }

RowCursor::RowCursor(const RowFile& file, std::string_view after) : file_(&file) {
    after = std::max<std::string_view>(after, file.above());
    const auto& blocks = file.blocks();
    const auto above = std::ranges::partition_point(
        blocks, [after](const RowFile::Block& block) { return block.first_name <= after; });
    if (above != blocks.begin()) next_block_ = static_cast<std::size_t>(above - blocks.begin() - 1);
    next();
    while (!has_ended() && row_.name <= after) next();
}

std::uint64_t RowCursor::rest_at() const {
    const auto& blocks = file_->blocks();
    if (!has_ended()) return blocks[next_block_ - 1].at;
    return blocks.empty() ? file_->rest_at() : blocks.back().at + blocks.back().bytes;
}

void RowCursor::next() {
    if (rest_.empty()) {
        has_ended_ = next_block_ == file_->blocks().size();
        if (has_ended_) return;
        rest_ = file_->read(file_->blocks()[next_block_++], block_);
    }
    if (!take_stored_row(rest_, row_)) throw DamagedFile{file_->name()};
    rest_.remove_prefix(row_.record.size());
    prefetch(rest_.data(), 512);
}

// ---- Writing ------------------------------------------------------------------------------------

RowDraft::RowDraft(RowFolder& folder, const Seal& seal, Commits commits)
    : folder_(folder), seal_(seal) {
    made_->name_ = commits.file_name().append(draft_ending);
    made_->commits_ = commits;
    made_->file_ = std::make_shared<Descriptor>(folder.create(made_->name_));
}

RowDraft::RowDraft(RowFolder& folder, const Seal& seal, const RowFile& part, Descriptor writable)
    : folder_(folder),
      seal_(seal),
      of_part_(std::move(writable)),
      made_(std::make_shared<RowFile>(part)),
      kept_bytes_(part.bytes()),
      written_bytes_(kept_bytes_) {
    // A crash during a step may have left extra bytes, and the footer must be at the end of the
    // file.
    if (size_of(of_part_) > kept_bytes_ && !cut_back())
        throw DiskError{"truncate a row file", errno};
}

RowDraft::~RowDraft() {
    if (made_ != nullptr && is_of_a_part()) {
        cut_back();
    } else if (made_ != nullptr) {
        folder_.remove(made_->name_);
        // A power failure can undo the removal. Only a temporary file may then be truncated,
        // because a start reads all others.
        if (made_->name_.ends_with(draft_ending)) made_->free_blocks();
    }
    made_.reset();
    folder_.forget_draft(written_bytes_ - kept_bytes_);
}

bool RowDraft::cut_back() const {
    return ::ftruncate(of_part_.get(), static_cast<off_t>(kept_bytes_)) == 0;
}

StoredRow RowDraft::add(const statemachine::RowKey& key, std::optional<std::string_view> value) {
    std::array<unsigned char, row_head_bytes + 1> head{};
    boost::endian::store_little_u16(head.data(), static_cast<std::uint16_t>(1 + key.key.size()));
    boost::endian::store_little_u32(
        &head[name_size_bytes], value ? static_cast<std::uint32_t>(value->size()) : size_of_gone);
    head.back() = static_cast<unsigned char>(key.table);
    if (needs_a_block()) begin_block(StoredRow::name_of(key));
    const std::size_t at = unwritten_.size();
    unwritten_.append(reinterpret_cast<const char*>(head.data()), head.size());  // NOLINT
    unwritten_.append(key.key).append(value.value_or(""));
    StoredRow row;
    take_stored_row(std::string_view(unwritten_).substr(at), row);
    return row;
}

void RowDraft::add(const StoredRow& row) {
    if (needs_a_block()) begin_block(std::string(row.name));
    unwritten_.append(row.record);
}

bool RowDraft::needs_a_block() const {
    return !has_an_open_block_ || unwritten_.size() - block_at_ >= row_block_bytes;
}

void RowDraft::begin_block(std::string first_name) {
    end_block();
    if (unwritten_.size() >= slice_bytes) write(true);
    block_at_ = unwritten_.size();
    has_an_open_block_ = true;
    made_->blocks_.push_back(
        {.at = written_bytes_ + block_at_, .first_name = std::move(first_name)});
}

void RowDraft::end_block() {
    if (!std::exchange(has_an_open_block_, false)) return;
    const auto block = std::string_view(unwritten_).substr(block_at_);
    made_->blocks_.back().bytes = block.size();
    made_->blocks_.back().sum = hash64(block);
}

void RowDraft::write(bool more_follows) {
    for (std::string_view rest = unwritten_; !rest.empty();) {
        const auto slice = rest.size() < 2 * slice_bytes ? rest : rest.substr(0, slice_bytes);
        rest.remove_prefix(slice.size());
        const std::uint64_t at = written_bytes_;
        folder_.write(writable(), slice, at);
        written_bytes_ += slice.size();
        const bool leaves_it_to_the_sync = rest.empty() && !more_follows;
        if (!leaves_it_to_the_sync && !write_slice(writable().get(), at, slice.size())) {
            throw DiskError{"sync a row file", errno};
        }
    }
    unwritten_.clear();
}

void RowDraft::sync() {
    write(false);
    made_->end_ = written_bytes_;
    if (::fdatasync(writable().get()) != 0) throw DiskError{"sync a row file", errno};
}

std::shared_ptr<const RowFile> RowDraft::finish(FileEnding ending) {
    end_block();
    made_->ending_ = std::move(ending);
    const std::string name = made_->commits_.file_name();
    const std::string index = made_->packed_index();
    unwritten_ += index;
    append_number(unwritten_, index.size());
    append_number(unwritten_, seal_.sum(name, index), Seal::bytes);
    sync();
    const bool is_named = folder_.rename(made_->name_, name);
    made_->name_ = name;
    // The rename of a part file cannot be undone, so nothing after it may fail.
    if (is_named && !is_of_a_part()) folder_.sync();
    return std::move(made_);
}

std::shared_ptr<const RowFile> RowDraft::sync_part() {
    end_block();
    sync();
    return made_;
}

}  // namespace gavel::persistence
