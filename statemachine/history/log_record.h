#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "statemachine/keys/key_view.h"
#include "statemachine/state.h"
#include "statemachine/subject.h"

namespace gavel::statemachine {

// Identifies a record of the change log. It stays the same when a segment is rewritten.
struct LogPosition {
    Revision revision{};
    std::uint32_t index{};  // See Event::index.
    auto operator<=>(const LogPosition&) const = default;
};

// One event in the change log. It does not own its texts. docs/storage.md has the format.
//
// The record of a key holds the value that the event replaced, not the one that it wrote. That one
// is in the key's next record, or is the present value, so each value is stored once.
struct LogRecord {
    enum class Kind : std::uint8_t { put, deletion, lock, member };

    std::string_view name{};
    Kind kind{};
    // Only the key history of level 8 knew of this change, so watches do not see it.
    bool is_unlisted{};
    LogPosition position{};
    TimeMs at{};
    TimeMs age{};  // This is the same moment by the age clock.

    // A put has these in its value.
    std::string_view author{};
    std::string_view reason{};
    std::string_view identity{};

    std::uint64_t version{};  // A deletion ended the value with this version.
    bool is_expiry{};

    LockEvent::Change lock_change{};
    LockMode mode{};
    SessionId session{};
    Token token{};

    MemberEvent::Change member_change{};
    Role role{};
    MemberNumber member{};
    std::uint64_t epoch{};
    std::uint64_t first_slot{};
    std::string_view peer_address{};

    // This is empty if the key was absent, or if its value has been discarded.
    std::optional<KeyView> replaced{};

    Subject subject() const;
    // Reads at earlier revisions need this record, and not only watches.
    bool is_in_key_history() const { return replaced || kind == Kind::deletion; }
    bool operator==(const LogRecord&) const = default;
};

// The result points into the event.
LogRecord record_of(const Event& event, TimeMs age);
// `written` is the value of a put. The event has no signature, and is not marked as the last.
Event event_of(const LogRecord& record, Ptr<KeyValue> written);
Ptr<Signature> signature_of(const LogRecord& record);  // Null: it has none.
Ptr<KeyValue> replaced_value_of(const LogRecord& record);
Ptr<KeyDeletion> deletion_of(const LogRecord& record);

// Returns the record's bytes, which are valid until `buffer` is used again.
std::string_view encode(const LogRecord& record, std::string& buffer);
// Removes the first record from `bytes` and returns it. Returns nothing if it is invalid.
std::optional<LogRecord> take_record(std::string_view& bytes);
// Reads only the name of the valid record that starts there.
std::string_view name_in(const char* record);
// The same for its time, which is 0 in an unlisted put.
TimeMs time_in(std::string_view record);

}  // namespace gavel::statemachine
