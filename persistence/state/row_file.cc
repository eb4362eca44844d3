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
#include "persistence/failure.h"
#include "proto/codec.h"

namespace gavel::persistence {
namespace {

// A block ends with the row that brings it to this size.
constexpr std::size_t row_block_bytes = 64U << 10U;
constexpr std::size_t name_size_bytes = 2;
constexpr std::size_t value_size_bytes = 4;
constexpr std::size_t row_header_bytes = name_size_bytes + value_size_bytes;
constexpr std::uint32_t deletion_marker = 0xFFFF'FFFF;
constexpr std::size_t row_file_footer_bytes = number_bytes + Seal::bytes;

// A sync submits all dirty pages of a file at once, and log syncs queue behind them for 100 to 200
// ms after a large commit. Large files are therefore written in slices. A log sync then waits for
// only two of them: one before its write, and one before its flush. Without slices, the p99 latency
// of puts doubles.
constexpr std::uint64_t slice_bytes = 256U << 10U;

// Writes that range of the file to disk and waits for it. Returns false and sets errno if a write
// failed. The kernel reports such a failure only once, so a following sync would succeed.
bool write_slice(int file, std::uint64_t at, std::uint64_t bytes) {
    constexpr unsigned and_wait =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    return ::sync_file_range(file, static_cast<off_t>(at), static_cast<off_t>(bytes), and_wait) ==
               0 ||
           errno == ENOSYS || errno == EPERM || errno == EOPNOTSUPP;
}

// Returns false if the bytes end inside the row. A start parses millions of rows, so this fills
// `row` in place.
[[gnu::always_inline]] inline bool parse_stored_row(std::string_view bytes, StoredRow& row) {
    if (bytes.size() < row_header_bytes) return false;
    const auto* head = reinterpret_cast<const unsigned char*>(bytes.data());  // NOLINT
    const std::size_t name_size = boost::endian::load_little_u16(head);
    const std::uint32_t stored_size = boost::endian::load_little_u32(head + name_size_bytes);
    const std::size_t value_size = stored_size == deletion_marker ? 0 : stored_size;
    const std::size_t size = row_header_bytes + name_size + value_size;
    if (name_size == 0 || size > bytes.size()) return false;
    row.record = {bytes.data(), size};
    row.name = {bytes.data() + row_header_bytes, name_size};
    row.value = {bytes.data() + row_header_bytes + name_size, value_size};
    row.is_deleted = stored_size == deletion_marker;
    return true;
}

void read_into(const Descriptor& file, const std::string& name, std::uint64_t at,
               std::span<char> buffer) {
    for (std::size_t has = 0; has < buffer.size();) {
        const ssize_t more = ::pread(file.get(), buffer.data() + has, buffer.size() - has,
                                     static_cast<off_t>(at + has));
        // EIO means a bad sector, or a block that failed the file system's own checksum.
        if (more == 0 || (more < 0 && errno == EIO)) throw CorruptFile{name};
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

std::string CorruptFile::message() const { return "the state file " + name + " is corrupt"; }

std::string StoredRow::name_of(const statemachine::RowKey& key) {
    return static_cast<char>(key.table) + key.key;
}

// ---- Reading ------------------------------------------------------------------------------------

std::uint64_t size_of(const Descriptor& file) {
    struct stat info{};
    if (::fstat(file.get(), &info) != 0) throw DiskError{"read the size of a row file", errno};
    return static_cast<std::uint64_t>(info.st_size);
}

std::string read_exactly(const Descriptor& file, const std::string& name, std::uint64_t at,
                         std::size_t bytes) {
    std::string got(bytes, '\0');
    read_into(file, name, at, got);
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
    if (file->end_ < row_file_footer_bytes) throw CorruptFile{name};

    const std::uint64_t footer_at = file->end_ - row_file_footer_bytes;
    const std::string footer = read_exactly(*file->file_, name, footer_at, row_file_footer_bytes);
    const std::uint64_t index_bytes = number_at_front(footer);
    if (index_bytes > footer_at) throw CorruptFile{name};
    const std::string index =
        read_exactly(*file->file_, name, footer_at - index_bytes, index_bytes);
    const auto sum = number_at_front(std::string_view(footer).substr(number_bytes), Seal::bytes);
    if (sum != seal.sum(name, index) || !file->parse_index(index, footer_at - index_bytes))
        throw CorruptFile{name};
    return file;
}

std::shared_ptr<const RowFile> RowFile::open_part(const RowFolder& folder, Commits commits,
                                                  std::uint64_t bytes, std::string_view index) {
    auto part = std::make_shared<RowFile>();
    part->name_ = commits.file_name().append(part_suffix);
    part->commits_ = commits;
    part->end_ = bytes;
    part->file_ = std::make_shared<Descriptor>(folder.open(part->name_));
    if (!part->parse_index(index, bytes)) throw CorruptFile{part->name_};
    return part;
}

std::shared_ptr<const RowFile> RowFile::rest(std::string above, std::uint64_t at) const {
    auto rest = std::make_shared<RowFile>(*this);
    std::erase_if(rest->blocks_, [at](const Block& block) { return block.at < at; });
    rest->above_ = std::move(above);
    rest->start_offset_ = std::min(at, end_);
    return rest;
}

std::string RowFile::packed_index() const {
    std::string index;
    append_number(index, metadata_.replaced);
    append_text(index, proto::encode(metadata_.globals));
    for (const Block& block : blocks_) {
        append_number(index, block.bytes);
        append_number(index, block.sum);
        append_text(index, block.first_name);
    }
    return index;
}

// The blocks must end exactly at offset `end`.
bool RowFile::parse_index(std::string_view index, std::uint64_t end) {
    Unpacker fields(index);
    metadata_.replaced = fields.number();
    auto globals = proto::decode_globals(fields.text());
    if (!globals) return false;
    metadata_.globals = std::move(*globals);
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

std::string_view RowFile::read(const Block& block, std::vector<char>& buffer) const try {
    if (buffer.size() < block.bytes) buffer.resize(block.bytes);
    read_into(*file_, name_, block.at, std::span(buffer).first(block.bytes));
    const std::string_view bytes(buffer.data(), block.bytes);
    if (hash64(bytes) != block.sum) throw CorruptFile{name_};
    return bytes;
} catch (const CorruptFile&) {
    *is_corrupt_ = true;
    throw;
}

// On a volume that discards blocks, freeing a file at once would delay other syncs by about 0.6 ms
// per MiB, so it shrinks gradually. After a failure, closing the file frees the rest.
void RowFile::free_blocks() const {
    constexpr std::uint64_t step_bytes_min = 2U << 20U;
    constexpr std::uint64_t steps_max = 512;  // Even a small step may wait for the disk.
    struct stat info{};
    if (::fstat(file_->get(), &info) != 0 || info.st_nlink != 0) return;
    auto left = static_cast<std::uint64_t>(info.st_size);
    const std::uint64_t step = std::max(step_bytes_min, left / steps_max);
    if (left <= step) return;
    // A start opens its files read-only.
    const std::string path = "/proc/self/fd/" + std::to_string(file_->get());
    const Descriptor writable(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
    while (left > step && ::ftruncate(writable.get(), static_cast<off_t>(left - step)) == 0)
        left -= step;
}

RowCursor::RowCursor(const RowFile& file, std::string_view after) : file_(&file) {
    after = std::max<std::string_view>(after, file.above());
    const auto& blocks = file.blocks();
    const auto above = std::ranges::partition_point(
        blocks, [after](const RowFile::Block& block) { return block.first_name <= after; });
    if (above != blocks.begin()) next_block_ = static_cast<std::size_t>(above - blocks.begin() - 1);
    next();
    while (!at_end() && row_.name <= after) next();
}

void RowCursor::next() {
    if (rest_.empty()) {
        at_end_ = next_block_ == file_->blocks().size();
        if (at_end_) return;
        rest_ = file_->read(file_->blocks()[next_block_++], block_);
    }
    if (!parse_stored_row(rest_, row_)) throw CorruptFile{file_->name()};
    rest_.remove_prefix(row_.record.size());
}

// ---- Writing ------------------------------------------------------------------------------------

RowFileWriter::RowFileWriter(RowFolder& folder, const Seal& seal, Commits commits)
    : folder_(folder), seal_(seal) {
    output_->name_ = commits.file_name().append(temporary_suffix);
    output_->commits_ = commits;
    output_->file_ = std::make_shared<Descriptor>(folder.create(output_->name_));
}

RowFileWriter::~RowFileWriter() {
    if (output_ != nullptr) {
        folder_.remove(output_->name_);
        // A power failure can undo the removal. Only a temporary file may then be truncated,
        // because a start reads all others.
        if (output_->name_.ends_with(temporary_suffix)) output_->free_blocks();
    }
    output_.reset();
    folder_.reserve().subtract_pending(written_bytes_);
}

StoredRow RowFileWriter::add(const statemachine::RowKey& key,
                             std::optional<std::string_view> value) {
    std::array<unsigned char, row_header_bytes + 1> head{};
    boost::endian::store_little_u16(head.data(), static_cast<std::uint16_t>(1 + key.key.size()));
    boost::endian::store_little_u32(
        &head[name_size_bytes],
        value ? static_cast<std::uint32_t>(value->size()) : deletion_marker);
    head.back() = static_cast<unsigned char>(key.table);
    if (needs_new_block()) begin_block(StoredRow::name_of(key));
    const std::size_t at = unwritten_.size();
    unwritten_.append(reinterpret_cast<const char*>(head.data()), head.size());  // NOLINT
    unwritten_.append(key.key).append(value.value_or(""));
    StoredRow row;
    parse_stored_row(std::string_view(unwritten_).substr(at), row);
    return row;
}

void RowFileWriter::add(const StoredRow& row) {
    if (needs_new_block()) begin_block(std::string(row.name));
    unwritten_.append(row.record);
}

bool RowFileWriter::needs_new_block() const {
    return !has_open_block_ || unwritten_.size() - block_at_ >= row_block_bytes;
}

void RowFileWriter::begin_block(std::string first_name) {
    end_block();
    if (unwritten_.size() >= slice_bytes) write(true);
    block_at_ = unwritten_.size();
    has_open_block_ = true;
    output_->blocks_.push_back(
        {.at = written_bytes_ + block_at_, .first_name = std::move(first_name)});
}

void RowFileWriter::end_block() {
    if (!std::exchange(has_open_block_, false)) return;
    const auto block = std::string_view(unwritten_).substr(block_at_);
    output_->blocks_.back().bytes = block.size();
    output_->blocks_.back().sum = hash64(block);
}

void RowFileWriter::write(bool more_follows) {
    for (std::string_view rest = unwritten_; !rest.empty();) {
        const auto slice = rest.size() < 2 * slice_bytes ? rest : rest.substr(0, slice_bytes);
        rest.remove_prefix(slice.size());
        const std::uint64_t at = written_bytes_;
        folder_.write(*output_->file_, slice, at);
        written_bytes_ += slice.size();
        const bool is_last_slice = rest.empty() && !more_follows;
        if (!is_last_slice && !write_slice(output_->file_->get(), at, slice.size())) {
            throw DiskError{"sync a row file", errno};
        }
    }
    unwritten_.clear();
}

std::shared_ptr<const RowFile> RowFileWriter::finish(FileMetadata metadata) {
    end_block();
    output_->metadata_ = std::move(metadata);
    const std::string name = output_->commits_.file_name();
    const std::string index = output_->packed_index();
    unwritten_ += index;
    append_number(unwritten_, index.size());
    append_number(unwritten_, seal_.sum(name, index), Seal::bytes);
    write(false);
    output_->end_ = written_bytes_;
    if (::fdatasync(output_->file_->get()) != 0) throw DiskError{"sync a row file", errno};
    const bool is_named = folder_.rename(output_->name_, name);
    output_->name_ = name;
    if (is_named) folder_.sync();
    return std::move(output_);
}

}  // namespace gavel::persistence
