#include "cli/commands/backup_directory.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <protozero/pbf_reader.hpp>
#include <string>

#include "base/hash.h"
#include "base/hex.h"
#include "base/text_format.h"
#include "cli/command_failure.h"
#include "cli/common/json.h"
#include "cli/files/files.h"

namespace gavel::cli {
namespace {

// The CLI does not link the state machine or the codec. These numbers are part of frozen formats:
// Table::keys, and the fields KeyValue::session and Globals::founded_at in proto/state_fields.h.
constexpr char keys_table = 4;
constexpr protozero::pbf_tag_type session_field = 9;
constexpr protozero::pbf_tag_type founded_at_field = 15;

void skip_bytes(std::string_view& from, std::uint64_t count) {
    from.remove_prefix(std::min<std::uint64_t>(count, from.size()));
}

void scan_header(std::string_view lines, BackupSummary& summary) {
    while (!lines.empty()) {
        const auto line = lines.substr(0, lines.find('\n'));
        skip_bytes(lines, line.size() + 1);
        const auto value = line.substr(line.find('=') + 1);
        if (line.starts_with("cluster_id=")) summary.cluster_id = value;
        if (line.starts_with("revision=")) summary.revision = parse_integer(value).value_or(0);
    }
}

std::uint64_t number_field(std::string_view message, protozero::pbf_tag_type field) {
    try {
        protozero::pbf_reader fields(message.data(), message.size());
        return fields.next(field, protozero::pbf_wire_type::varint) ? fields.get_uint64() : 0;
    } catch (const protozero::exception&) {
        return 0;
    }
}

std::string_view take_part_of_row(std::string_view& rows) {
    std::uint32_t length = 0;
    const std::string_view part = take_u32(rows, length) ? rows.substr(0, length) : "";
    rows.remove_prefix(part.size());
    return part;
}

// A row is its table, then its key and its value, each with a length.
std::uint64_t count_permanent_keys(std::string_view rows) {
    std::uint64_t keys = 0;
    while (!rows.empty()) {
        const bool is_key = rows.front() == keys_table;
        rows.remove_prefix(1);
        take_part_of_row(rows);
        const std::string_view value = take_part_of_row(rows);
        if (is_key && number_field(value, session_field) == 0) ++keys;
    }
    return keys;
}

std::uint64_t founding_time_in(std::string_view globals) {
    skip_bytes(globals, sizeof(std::uint64_t));  // The frame begins with the state's hash.
    return number_field(globals, founded_at_field);
}

// The size of the pieces is part of the checksum, so it must not change.
std::optional<std::string> checksum_of_file(const std::filesystem::path& file) {
    std::ifstream input(file, std::ios::binary);
    std::string piece(1U << 20U, '\0');
    std::uint64_t sum = 0;
    while (input) {
        input.read(piece.data(), static_cast<std::streamsize>(piece.size()));
        sum = hash64({piece.data(), static_cast<std::size_t>(input.gcount())}, sum);
    }
    return input.eof() ? std::optional(hex(sum)) : std::nullopt;
}

// Returns nothing unless the backup has a summary file that matches it.
std::optional<BackupSummary> read_summary_file(const std::filesystem::path& backup) {
    std::string line;
    if (!std::getline(std::ifstream(summary_file_of(backup)), line)) return std::nullopt;
    const auto saved = parse_json(line);
    if (checksum_of_file(backup) != string_in(saved, "checksum")) return std::nullopt;
    return BackupSummary{.cluster_id = string_in(saved, "cluster_id"),
                         .founded_at = number_in(saved, "bootstrapped_at"),
                         .revision = number_in(saved, "revision"),
                         .keys = number_in(saved, "keys")};
}

using std::chrono::sys_seconds;

constexpr const char* name_format = "gavel-%E4Y%m%dT%H%M%SZ.backup";

}  // namespace

bool BackupScanner::feed(std::string_view piece) {
    return frames_.feed(piece, [this](char kind, std::string_view content) {
        if (kind == Frame::header) scan_header(content, summary_);
        if (kind == Frame::rows) summary_.keys += count_permanent_keys(content);
        if (kind == Frame::globals) summary_.founded_at = founding_time_in(content);
        return kind == Frame::header || kind == Frame::rows || kind == Frame::globals;
    });
}

std::filesystem::path summary_file_of(const std::filesystem::path& backup) {
    std::error_code error;
    const auto place = std::filesystem::weakly_canonical(backup, error);
    return (error ? backup : place).string() + ".summary";
}

void write_summary_file(const std::filesystem::path& backup, const BackupSummary& summary) {
    const auto checksum = checksum_of_file(backup);
    if (!checksum)
        throw CommandFailure("cannot read " + backup.string() + ": " + std::strerror(errno));
    const nlohmann::json saved{{"cluster_id", summary.cluster_id},
                               {"bootstrapped_at", summary.founded_at},
                               {"revision", summary.revision},
                               {"keys", summary.keys},
                               {"checksum", *checksum}};
    write_private_file(summary_file_of(backup), write_json(saved) + '\n');
}

Result<BackupSummary, Complaint> summarise_backup(const std::filesystem::path& file) {
    if (auto summary = read_summary_file(file)) return *std::move(summary);
    std::ifstream input(file, std::ios::binary);
    BackupScanner scanner;
    std::string piece(1U << 20U, '\0');
    while (input) {
        input.read(piece.data(), static_cast<std::streamsize>(piece.size()));
        if (!scanner.feed({piece.data(), static_cast<std::size_t>(input.gcount())}))
            return Complaint{scanner.frames().complaint()};
    }
    if (!input.eof()) return Complaint{std::string("cannot read it: ") + std::strerror(errno)};
    if (!scanner.frames().complete()) return Complaint{"the file is not a complete backup"};
    return scanner.summary();
}

std::optional<std::string> why_not_superseded(const Result<BackupSummary, Complaint>& old,
                                              const BackupSummary& fresh) {
    if (!old) return old.error().text;
    if (old->cluster_id != fresh.cluster_id || old->founded_at != fresh.founded_at)
        return "it is a backup of another cluster, or from before a restore or a new bootstrap";
    if (old->revision > fresh.revision)
        return "it has revision " + std::to_string(old->revision) + ", and the new backup only " +
               std::to_string(fresh.revision);
    return std::nullopt;
}

std::filesystem::path BackupDirectory::file_for(sys_seconds time) const {
    return folder_ / format_utc(time, name_format);
}

std::vector<sys_seconds> BackupDirectory::times() const {
    std::vector<sys_seconds> found;
    std::error_code error;
    for (std::filesystem::directory_iterator at(folder_, error); !error && at != end(at);
         at.increment(error)) {
        std::error_code gone;
        const auto time = parse_utc(at->path().filename().string(), name_format);
        if (time && is_regular_file(at->symlink_status(gone)))
            found.push_back(std::chrono::floor<std::chrono::seconds>(*time));
    }
    if (error)
        throw CommandFailure("--keep requires a directory: " + folder_.string() + ": " +
                             error.message());
    std::ranges::sort(found, std::greater());
    return found;
}

std::vector<std::string> BackupDirectory::prune(std::uint64_t keep, const BackupSummary& fresh,
                                                sys_seconds now) const {
    std::vector<std::string> spared;
    std::uint64_t kept = 1;
    std::uint64_t most_keys = fresh.keys;  // Among the newer backups that stay.
    for (const sys_seconds time : times()) {
        if (time >= now) continue;
        const std::string file = file_for(time);
        const auto old = summarise_backup(file);
        if (const auto reason = why_not_superseded(old, fresh)) {
            spared.push_back("kept " + file + ": " + *reason);
            continue;
        }
        if (++kept > keep) {
            if (!old->precedes_a_loss(most_keys)) {
                std::error_code error;
                std::filesystem::remove(file, error);
                if (error) throw CommandFailure("cannot remove " + file + ": " + error.message());
                std::filesystem::remove(summary_file_of(file), error);
                continue;
            }
            spared.push_back("kept " + file + ": it has " + std::to_string(old->keys) +
                             " keys, and no later backup has more than " +
                             std::to_string(most_keys));
        }
        most_keys = std::max(most_keys, old->keys);
    }
    return spared;
}

}  // namespace gavel::cli
