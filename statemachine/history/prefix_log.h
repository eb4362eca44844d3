#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "statemachine/history/log_record.h"

namespace gavel::statemachine {

class ChangeLog;

struct ChangedKey {
    enum class Kind : std::uint8_t { created, changed, deleted };
    std::string key{};
    Kind kind{};
    bool operator==(const ChangedKey&) const = default;
};

// What one revision did to the keys with a prefix.
struct LoggedRevision {
    Revision revision{};
    TimeMs at{};
    Signature signature{};
    std::uint64_t puts{};
    std::uint64_t deletes{};
    bool is_expiry{};                  // An expiry has a revision of its own.
    std::deque<ChangedKey> changes{};  // These are the first PrefixLog::listed_changes_max.
};

// Collects one page of the revisions that changed keys with a prefix, newest first. It only reads
// the change log, in pieces of about a millisecond, between which commands may be executed. Above
// the prefix's watch floor, as it is after the last piece, no change is missing.
class PrefixLog {
public:
    static constexpr std::size_t listed_changes_max = 100;

    struct Query {
        std::string prefix{};
        Revision after{};
        Revision through{};
        std::optional<std::string> identity{};
        std::size_t revisions_max{};
        std::size_t bytes_max{};  // The page ends with the revision whose texts reach this.
    };
    explicit PrefixLog(Query query);

    // Returns true once the page is complete.
    bool read_piece(const ChangeLog& log);

    const std::vector<LoggedRevision>& revisions() const { return revisions_; }
    bool has_more() const { return has_more_; }
    std::size_t bytes() const { return bytes_; }

private:
    void add(const ChangeLog& log, const LogRecord& record, std::size_t& effort);
    // Returns false if the revision does not belong to this page.
    bool begin_revision(LoggedRevision revision);

    Query query_;
    LogPosition before_;  // The records from here on have been read.
    Revision skipped_{};  // Another identity made this revision.
    std::vector<LoggedRevision> revisions_;
    std::size_t bytes_{};
    bool has_more_{};
};

}  // namespace gavel::statemachine
