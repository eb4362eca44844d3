#include "daemon/node/backup.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstring>
#include <map>
#include <utility>

#include "base/hex.h"
#include "daemon/logging/log.h"
#include "daemon/startup/bootstrap.h"
#include "proto/codec.h"
#include "proto/legacy/resent_row_filter.h"
#include "statemachine/rows/row_hash.h"

namespace gavel::daemon {

namespace {

using statemachine::Machine;
using statemachine::RowKey;
using statemachine::Table;

std::string encode(const BackupHeader& header) {
    return "format_level=" + std::to_string(header.format_level) +
           "\ncluster_id=" + header.cluster_id + "\nalpha=" + std::to_string(header.alpha) +
           "\nmember_id=" + std::to_string(header.member) + "\nname=" + header.name +
           "\nrevision=" + std::to_string(header.applied) + "\n";
}

template <class Number>
bool read_number(const std::map<std::string, std::string>& fields, const char* name,
                 Number& number) {
    const auto found = fields.find(name);
    if (found == fields.end()) return false;
    const auto& text = found->second;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    return error == std::errc{} && end == text.data() + text.size();
}

// It is shown, and put into a command to be copied.
bool is_cluster_id(std::string_view text) {
    constexpr std::size_t digits_max = 64;
    return !text.empty() && text.size() <= digits_max && is_lower_hex(text);
}

std::optional<BackupHeader> decode_header(std::string_view text) {
    std::map<std::string, std::string> fields;
    while (!text.empty()) {
        const auto line = text.substr(0, text.find('\n'));
        if (line.size() == text.size()) return std::nullopt;
        text.remove_prefix(line.size() + 1);
        const auto equals = line.find('=');
        if (equals == std::string_view::npos) return std::nullopt;
        fields.emplace(line.substr(0, equals), line.substr(equals + 1));
    }
    BackupHeader header{.cluster_id = fields["cluster_id"], .name = fields["name"]};
    const bool good = read_number(fields, "format_level", header.format_level) &&
                      read_number(fields, "alpha", header.alpha) &&
                      read_number(fields, "member_id", header.member) &&
                      read_number(fields, "revision", header.applied) &&
                      is_cluster_id(header.cluster_id) && is_member_name(header.name) &&
                      header.alpha > 0;
    return good ? std::optional(std::move(header)) : std::nullopt;
}

void append_text(std::string& onto, std::string_view text) {
    append_u32(onto, static_cast<std::uint32_t>(text.size()));
    onto += text;
}

std::optional<std::string_view> take_text(std::string_view& from) {
    std::uint32_t length = 0;
    if (!take_u32(from, length) || from.size() < length) return std::nullopt;
    const auto text = from.substr(0, length);
    from.remove_prefix(length);
    return text;
}

std::string encode(const std::vector<proto::EncodedRow>& rows) {
    std::string content;
    for (const auto& row : rows) {
        content += static_cast<char>(row.key.table);
        append_text(content, row.key.key);
        append_text(content, row.value);
    }
    return content;
}

// Puts a state together from frames.
class Loader {
public:
    bool take(char kind, std::string_view content) {
        if (header_.has_value() == (kind == gavel::Frame::header)) return false;
        switch (kind) {
            case gavel::Frame::header:
                return take_header(content);
            case gavel::Frame::rows:
                return !hash_ && take_rows(content);
            case gavel::Frame::globals:
                return !hash_ && take_globals(content);
            default:
                return false;
        }
    }

    // Then nothing but the header can be read, and nothing is damaged.
    std::optional<std::uint64_t> unknown_level() const {
        if (!header_ || header_->format_level <= statemachine::newest_level) return std::nullopt;
        return header_->format_level;
    }

    // Once all frames are there.
    Result<Backup, ConfigError> finish(std::uint64_t digest) {
        if (!hash_) return ConfigError{"the backup contains no state"};
        if (!loaded_ || machine_->revision() != header_->applied ||
            machine_->globals().level != header_->format_level) {
            return ConfigError{"the backup is corrupt: its state does not match its hash"};
        }
        return Result<Backup, ConfigError>(
            boost::system::in_place_value,
            Backup{std::move(*header_), std::move(*machine_), *hash_, digest, without_rules_});
    }

private:
    bool take_header(std::string_view content) {
        header_ = decode_header(content);
        if (!header_) return false;
        machine_.emplace(statemachine::Limits{}, header_->alpha,
                         std::vector<statemachine::Member>());
        return true;
    }

    bool take_rows(std::string_view content) {
        while (!content.empty()) {
            const auto table = static_cast<Table>(content[0]);
            content.remove_prefix(1);
            const auto key = take_text(content);
            const auto value = key ? take_text(content) : std::nullopt;
            if (!value) return false;
            auto row = proto::decode_row(table, *value);
            RowKey at{table, std::string(*key)};
            if (!row) return false;
            if (!had_.accept(at)) continue;
            last_ = table;
            if (table == Table::schemas || table == Table::quotas) has_rules_ = true;
            rows_hash_ += statemachine::row_hash(at, *row);
            machine_->load({std::move(at), std::move(*row)});
        }
        return true;
    }

    bool take_globals(std::string_view content) {
        std::uint64_t hash = 0;
        if (!take_u64(content, hash)) return false;
        auto globals = proto::decode_globals(content);
        if (!globals || globals->alpha != header_->alpha) return false;
        hash_ = hash;
        if (statemachine::state_hash(*globals) != hash) return true;
        // The keys are worth more than the proof that nothing else is missing; what is there has
        // the sums of the file.
        without_rules_ = globals->level == statemachine::first_level &&
                         rows_hash_ != globals->rows_hash && last_ == Table::holders && !has_rules_;
        if (without_rules_) globals->rows_hash = rows_hash_;
        loaded_ = machine_->finish_load(*globals);
        return true;
    }

    std::optional<BackupHeader> header_{};
    std::optional<Machine> machine_{};
    std::optional<std::uint64_t> hash_{};
    bool loaded_ = false;
    proto::ResentRowFilter had_{};
    Table last_{};
    bool has_rules_ = false;
    bool without_rules_ = false;
    std::uint64_t rows_hash_{};
};

}  // namespace

std::optional<proto::SnapshotChunk> CheckedSnapshot::read(const statemachine::RowKey& after) {
    auto chunk = snapshot_->read(after);
    if (!chunk || verify(*chunk)) return chunk;
    log::write(log::snapshot_read_failed,
               {{"reason",
                 "the state on disk does not match its hash; remove this member and rejoin it with "
                 "an empty data directory"}});
    return std::nullopt;
}

bool CheckedSnapshot::verify(const proto::SnapshotChunk& chunk) {
    for (const auto& row : chunk.rows) {
        const auto value = proto::decode_row(row.key.table, row.value);
        // Keys that do not ascend could make the reader loop forever.
        if (!value || !(last_ < row.key)) return false;
        last_ = row.key;
        rows_hash_ += statemachine::row_hash(row.key, *value);
    }
    if (chunk.globals.empty()) return true;
    const auto globals = proto::decode_globals(chunk.globals);
    return globals && globals->rows_hash == rows_hash_;
}

BackupWriter::BackupWriter(std::unique_ptr<core::SnapshotReader> snapshot, BackupHeader header)
    : snapshot_(std::move(snapshot)), header_(std::move(header)) {}

void BackupWriter::close() {
    const std::lock_guard lock(mutex_);
    snapshot_.reset();
}

std::optional<BackupWriter::Piece> BackupWriter::next() {
    const std::lock_guard lock(mutex_);
    if (snapshot_ == nullptr) return std::nullopt;
    auto chunk = snapshot_->read(last_);
    if (!chunk) return std::nullopt;
    Piece piece;
    if (!std::exchange(begun_, true)) {
        piece.bytes = frames_.begin() + frames_.frame(gavel::Frame::header, encode(header_));
    }
    if (!chunk->rows.empty()) {
        last_ = chunk->rows.back().key;
        piece.bytes += frames_.frame(gavel::Frame::rows, encode(chunk->rows));
    }
    if (chunk->globals.empty()) return piece;
    std::string content;
    append_u64(content, chunk->hash);
    piece.bytes += frames_.frame(gavel::Frame::globals, content + chunk->globals);
    piece.bytes += frames_.end();
    piece.last = true;
    snapshot_.reset();
    return piece;
}

Result<Backup, ConfigError> read_backup(const std::filesystem::path& file) {
    const auto trouble = [&file](const std::string& what) {
        return ConfigError{(file == "-" ? "standard input" : file.string()) + ": " + what};
    };
    const int descriptor = file == "-" ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                       : ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return trouble(std::strerror(errno));
    FrameReader frames;
    Loader loader;
    std::vector<char> piece(1U << 20);
    ssize_t count = 1;
    while (count != 0) {
        count = ::read(descriptor, piece.data(), piece.size());
        if (count < 0 && errno == EINTR) continue;
        if (count < 0) break;
        const std::string_view bytes(piece.data(), static_cast<std::size_t>(count));
        if (!frames.feed(bytes, [&](char kind, std::string_view content) {
                return loader.take(kind, content);
            })) {
            break;
        }
    }
    const int error = errno;
    ::close(descriptor);
    if (count < 0) return trouble(std::strerror(error));
    if (const auto level = loader.unknown_level()) {
        return trouble("the backup has format level " + std::to_string(*level) +
                       "; use a newer gaveld that supports it");
    }
    if (!frames.complaint().empty()) return trouble(frames.complaint());
    if (!frames.complete()) return trouble("the backup is incomplete: its end marker is missing");
    auto backup = loader.finish(frames.digest());
    if (!backup) return trouble(backup.error().what);
    return backup;
}

}  // namespace gavel::daemon
