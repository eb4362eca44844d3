#include "proto/codec.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <ranges>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/exhaustive.h"
#include "base/invariant.h"
#include "proto/entry_fields.h"
#include "proto/field_table.h"
#include "proto/levels.h"
#include "proto/paxos_fields.h"
#include "proto/peer_fields.h"
#include "proto/state_fields.h"
#include "statemachine/locks/holder_limit.h"

namespace gavel::proto {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

boost::system::error_code malformed() { return make_error_code(boost::system::errc::bad_message); }

template <class Message>
Result<Message> decoded(std::string_view bytes) {
    Result<Message> message(boost::system::in_place_value);
    if (!wire::decode_into(bytes, *message)) message = malformed();
    return message;
}

bool is_known_at(FormatLevel level, const Entry& entry) {
    return level >= newest_level || level_of(entry) <= level;
}

bool decode_batch(std::string_view bytes, wire::Batch& batch) {
    constexpr std::string_view tag_of_entries = "\xDA\x7F";
    return bytes.starts_with(tag_of_entries) && wire::decode_into(bytes, batch);
}

// A forced release has one event for each holder, and they come first. From level 8 there may be so
// many that their texts would overflow a snapshot's row. Then only the first event stores the
// texts. No older level has that many, so its rows keep their bytes.
constexpr std::size_t breaks_with_texts_max = holders_max({}, first_level);
constexpr std::size_t breaks_max = holders_max({}, newest_level);

const LockEvent* break_in(const Event& event) {
    const auto* lock = std::get_if<LockEvent>(&event.body);
    return lock != nullptr && lock->change == LockEvent::Change::broken ? lock : nullptr;
}

// How many of the leading events share the texts of the first one, or 0.
std::size_t breaks_that_share_texts(const std::vector<Event>& events) {
    if (events.size() <= breaks_with_texts_max) return 0;
    const auto count =
        static_cast<std::size_t>(std::ranges::find(events, nullptr, break_in) - events.begin());
    return count > breaks_with_texts_max ? count : 0;
}

void set_later_texts(std::vector<Event>& events, std::size_t sharing, const LockEvent& texts) {
    static_assert(fields_of<LockEvent> == 8);
    for (std::size_t i = 1; i < sharing; ++i) {
        auto& later = std::get<LockEvent>(events[i].body);
        later.lock = texts.lock;
        later.author = texts.author;
        later.comment = texts.comment;
        later.identity = texts.identity;
    }
}

std::string encoded_row(std::monostate) {
    invariant(false, "a row that is gone has no value to encode");
    return {};
}

std::string encoded_row(const Ptr<Change>& change) {
    const std::size_t sharing = breaks_that_share_texts(change->events);
    if (sharing == 0) return wire::encoded(*change);
    Change shortened = *change;
    set_later_texts(shortened.events, sharing, {});
    return wire::encoded(shortened);
}

template <class Struct>
std::string encoded_row(const Ptr<Struct>& row) {
    if constexpr (std::is_constructible_v<wire::AccessRow, Ptr<Struct>>) {
        return wire::encoded(wire::AccessRow(row));
    } else {
        return wire::encoded(*row);
    }
}

template <class Struct>
Result<RowValue> decoded_row(std::string_view bytes) {
    auto row = std::make_shared<Struct>();
    if (!wire::decode_into(bytes, *row)) return malformed();
    return RowValue(Ptr<Struct>(std::move(row)));
}

Result<RowValue> decoded_change(std::string_view bytes) {
    Change change;
    if (!wire::decode_into(bytes, change)) return malformed();
    std::vector<Event>& events = change.events;
    events.shrink_to_fit();
    for (Event& event : events) {
        event.at = change.at;
        event.signature = change.signature;
    }
    const std::size_t sharing = breaks_that_share_texts(events);
    if (sharing > breaks_max) return malformed();
    if (sharing != 0) set_later_texts(events, sharing, std::get<LockEvent>(events.front().body));
    return RowValue(std::make_shared<const Change>(std::move(change)));
}

Result<RowValue> decoded_access_row(std::string_view bytes) {
    wire::AccessRow row;
    if (!wire::decode_into(bytes, row)) return malformed();
    return std::visit([](const auto& held) { return RowValue(held); }, row);
}

}  // namespace

// ---- Entries ------------------------------------------------------------------------------------

std::string encode(const Entry& entry) { return wire::encoded(entry); }

std::optional<std::string> encode_at(FormatLevel level, const Entry& entry) {
    if (!is_known_at(level, entry)) return std::nullopt;
    return encode(entry);
}

Result<Entry> decode_entry(std::string_view bytes, FormatLevel level) {
    Result<Entry> entry = decoded<Entry>(bytes);
    if (entry && !is_known_at(level, *entry)) entry = malformed();
    return entry;
}

std::string with_stamp(std::string_view entry, TimeMs stamp, bool spares_room,
                       const std::optional<Reading>& reading) {
    // The stamp is the last field of every entry, and has a fixed size.
    constexpr std::string_view tag = "\xF9\x7F";
    constexpr std::size_t field_bytes = tag.size() + sizeof stamp;
    if (entry.size() >= field_bytes && entry.substr(entry.size() - field_bytes).starts_with(tag)) {
        entry.remove_suffix(field_bytes);
    }
    using Appended =
        decltype(wire::Fields{wire::reading_field, wire::spares_room_field, wire::stamp_field});
    const Entry added{.stamp = stamp, .spares_room = spares_room, .reading = reading};
    return wire::written([&added](auto& sink) { Appended::write(sink, added); }, entry);
}

std::string encode_slot(std::span<const Bytes> entries, TimeMs stamp, bool spares_room,
                        const std::optional<Reading>& reading) {
    if (entries.size() == 1) return with_stamp(entries.front(), stamp, spares_room, reading);
    return wire::encoded(
        wire::Batch{{entries.begin(), entries.end()}, reading, spares_room, stamp});
}

bool needs_own_slot(const Command& command) {
    return std::holds_alternative<ChangeMembers>(command) ||
           std::holds_alternative<RaiseLevel>(command);
}

SlotCommands decode_slot(const paxos::Value& value, FormatLevel level) {
    const std::string_view bytes = value.command.view();
    wire::Batch batch;
    const bool is_batch = level >= batch_level && decode_batch(bytes, batch);
    const auto encoded = is_batch ? std::span(std::as_const(batch.entries)) : std::span(&bytes, 1);

    SlotCommands commands{.entries = std::vector<std::optional<Entry>>(encoded.size())};
    if (value.is_noop()) return commands;
    for (auto [text, entry] : std::views::zip(encoded, commands.entries)) {
        const bool is_valid = wire::decode_into(text, entry.emplace()) &&
                              is_known_at(level, *entry) &&
                              !(is_batch && needs_own_slot(entry->command));
        if (!is_valid) {
            entry.reset();
            commands.has_undecodable = true;
        } else if (is_batch) {
            entry->stamp = batch.stamp;
            entry->spares_room = batch.spares_room;
            entry->reading = batch.reading;
        }
    }
    return commands;
}

std::size_t command_count(const paxos::Value& value) {
    wire::Batch batch;
    return decode_batch(value.command.view(), batch) ? batch.entries.size() : 1;
}

// ---- Messages -----------------------------------------------------------------------------------

std::string encode(const PeerMessage& message) { return wire::encoded(message); }

Result<PeerMessage> decode_peer_message(std::string_view bytes) {
    return decoded<PeerMessage>(bytes);
}

std::string encode(const Hello& hello) { return wire::encoded(hello); }

Result<Hello> decode_hello(std::string_view bytes) { return decoded<Hello>(bytes); }

std::string encode(const Farewell& farewell) { return wire::encoded(farewell); }

Result<Farewell> decode_farewell(std::string_view bytes) { return decoded<Farewell>(bytes); }

// ---- The log and the state ----------------------------------------------------------------------

std::string encode(const paxos::LogEntry& entry) { return wire::encoded(entry); }

Result<paxos::LogEntry> decode_log_entry(std::string_view bytes) {
    return decoded<paxos::LogEntry>(bytes);
}

std::string encode(const RowValue& value) {
    return std::visit([](const auto& row) { return encoded_row(row); }, value);
}

Result<RowValue> decode_row(Table table, std::string_view bytes) {
    switch (table) {
        case Table::sessions:
            return decoded_row<Session>(bytes);
        case Table::locks:
            return decoded_row<Lock>(bytes);
        case Table::waiters:
            return decoded_row<Waiter>(bytes);
        case Table::keys:
            return decoded_row<KeyValue>(bytes);
        case Table::history:
            return decoded_change(bytes);
        case Table::requests:
            return decoded_row<RequestRecord>(bytes);
        case Table::idempotency:
            return decoded_row<IdempotencyRecord>(bytes);
        case Table::versions:
            return decoded_row<PastVersion>(bytes);
        case Table::holders:
            return decoded_row<Holder>(bytes);
        case Table::schemas:
            return decoded_row<Schema>(bytes);
        case Table::quotas:
            return decoded_row<Quota>(bytes);
        case Table::delays:
            return decoded_row<KeyDelay>(bytes);
        case Table::writes:
            return decoded_row<WriteRecord>(bytes);
        case Table::gaps:
            return decoded_row<HistoryGap>(bytes);
        case Table::segments:
            return decoded_row<LogSegment>(bytes);
        case Table::tags:
            return decoded_row<Tag>(bytes);
        case Table::tagged:
            return decoded_row<TaggedValue>(bytes);
        case Table::staged:
            return decoded_row<StagedPart>(bytes);
        case Table::jobs:
            return decoded_row<Job>(bytes);
        case Table::runs:
            return decoded_row<JobRun>(bytes);
        case Table::access:
            return decoded_access_row(bytes);
    }
    return malformed();
}

std::optional<KeyView> view_key_row(std::string_view bytes) {
    KeyView key;
    if (!wire::decode_into(bytes, key)) return std::nullopt;
    return key;
}

std::string encode(const Globals& globals) { return wire::encoded(globals); }

Result<Globals> decode_globals(std::string_view bytes) { return decoded<Globals>(bytes); }

}  // namespace gavel::proto
