#include "statemachine/history/prefix_log.h"

#include <array>
#include <ranges>
#include <utility>

#include "statemachine/history/change_log.h"

namespace gavel::statemachine {
namespace {

// The unit is that of Segment::select(). Reading a record counts as one, too.
constexpr std::size_t log_effort_per_piece = 4'096;
constexpr std::size_t effort_of_a_lookup = 2;
constexpr std::size_t copied_bytes_per_effort = 512;

LoggedRevision revision_begun_by(const LogRecord& record, const Ptr<KeyValue>& written) {
    const auto texts = [](std::string_view author, std::string_view reason,
                          std::string_view identity) {
        return Signature{std::string(author), std::string(reason), std::string(identity)};
    };
    return {.revision = record.position.revision,
            .at = written ? written->modified_at : record.at,
            .signature = written ? texts(written->author, written->reason, written->identity)
                                 : texts(record.author, record.reason, record.identity),
            .is_expiry = record.is_expiry};
}

}  // namespace

PrefixLog::PrefixLog(Query query) : query_(std::move(query)), before_{query_.through + 1} {}

bool PrefixLog::read_piece(const ChangeLog& log) {
    const std::array selectors{Selector{{Subject::Kind::key, query_.prefix}, true}};
    const auto segments = log.segments().all().first(log.segments().first_reaching(before_) + 1);
    const LogPosition start = before_;
    std::size_t effort = 0;
    const auto must_pause = [&] { return effort >= log_effort_per_piece && before_ != start; };
    for (const Segment& segment : segments | std::views::reverse) {
        if (segment.empty()) continue;
        if (segment.last_position().revision <= query_.after) break;
        for (const Segment::Entry* entry :
             segment.select(query_.after, selectors, effort) | std::views::reverse) {
            if (entry->position() >= before_) continue;
            before_ = entry->position();
            if (entry->revision != skipped_) add(log, segment.record_of(*entry), ++effort);
            if (has_more_) return true;
            if (must_pause()) return false;
        }
        before_ = std::min(before_, segment.entries().front().position());
        if (must_pause()) return false;
    }
    return true;
}

void PrefixLog::add(const ChangeLog& log, const LogRecord& record, std::size_t& effort) {
    const bool is_put = record.kind == LogRecord::Kind::put;
    const bool is_new =
        revisions_.empty() || revisions_.back().revision != record.position.revision;
    // Values are discarded from the oldest on, so if the replaced one is left, so is its successor.
    Ptr<KeyValue> written;
    if (is_put && (is_new || !record.replaced)) {
        written = log.value_written_by(record);
        effort += effort_of_a_lookup;
        if (!written) return;  // The watch floor covers this put.
        effort += written->value.size() / copied_bytes_per_effort;
    }
    if (is_new && !begin_revision(revision_begun_by(record, written))) return;

    using Kind = ChangedKey::Kind;
    const bool is_creation = written && written->created == written->modified;
    const Kind kind = !is_put ? Kind::deleted : is_creation ? Kind::created : Kind::changed;
    LoggedRevision& revision = revisions_.back();
    ++(is_put ? revision.puts : revision.deletes);
    revision.changes.push_front({std::string(record.name), kind});
    bytes_ += record.name.size();
    if (revision.changes.size() > listed_changes_max) {
        bytes_ -= revision.changes.back().key.size();
        revision.changes.pop_back();
    }
}

bool PrefixLog::begin_revision(LoggedRevision revision) {
    const auto& [author, reason, identity] = revision.signature;
    if (query_.identity && identity != *query_.identity) {
        skipped_ = revision.revision;
        return false;
    }
    has_more_ = revisions_.size() == query_.revisions_max || bytes_ >= query_.bytes_max;
    if (has_more_) return false;
    bytes_ += author.size() + reason.size() + identity.size();
    revisions_.push_back(std::move(revision));
    return true;
}

}  // namespace gavel::statemachine
