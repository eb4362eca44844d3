#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "paxos/records.h"
#include "proto/peer_message.h"
#include "statemachine/commands.h"
#include "statemachine/keys/key_view.h"
#include "statemachine/limits.h"
#include "statemachine/state.h"

// Between the rooms' own types and the bytes on the wire and in the log. Every decode checks its
// input wholly (unknown alternative, missing field, number out of range, text too long) and gives
// an error for anything that it would not itself have encoded; it never halts.
namespace gavel::proto {

using statemachine::command_bytes_max;

std::string encode(const statemachine::Entry& entry);
// For what is to be proposed. None: programs of that level could not read it.
std::optional<std::string> encode_at(statemachine::FormatLevel level,
                                     const statemachine::Entry& entry);
// Refuses what that level lacks, as its programs do.
Result<statemachine::Entry> decode_entry(
    std::string_view bytes, statemachine::FormatLevel level = statemachine::newest_level);
// The most that `with_stamp` adds.
inline constexpr std::size_t stamp_bytes_max = 48;
// What the leader says, set without decoding the rest: its stamp, whether room is spared, and its
// reading. An entry that has one of the last two already is not given here.
std::string with_stamp(std::string_view entry, statemachine::TimeMs stamp, bool spares_room = false,
                       const std::optional<statemachine::Reading>& reading = {});

// Returns the value of a slot with these entries, and with the same three fields of the leader.
// Several entries need level 9, and none of them may need a slot of its own.
std::string encode_slot(std::span<const Bytes> entries, statemachine::TimeMs stamp,
                        bool spares_room, const std::optional<statemachine::Reading>& reading);
// These commands change the rules for later slots, so they cannot be part of a batch.
bool needs_own_slot(const statemachine::Command& command);

// The content of a slot. Each element takes one revision, and there is at least one.
struct SlotCommands {
    // An empty element is a no-op, or a command that cannot be decoded.
    std::vector<std::optional<statemachine::Entry>> entries{};
    bool has_undecodable{};
};
SlotCommands decode_slot(const paxos::Value& value,
                         statemachine::FormatLevel level = statemachine::newest_level);
// Returns the number of those elements without decoding them.
std::size_t command_count(const paxos::Value& value);

std::string encode(const PeerMessage& message);
Result<PeerMessage> decode_peer_message(std::string_view bytes);
std::string encode(const Hello& hello);
Result<Hello> decode_hello(std::string_view bytes);
std::string encode(const Farewell& farewell);
Result<Farewell> decode_farewell(std::string_view bytes);

std::string encode(const paxos::LogEntry& entry);
Result<paxos::LogEntry> decode_log_entry(std::string_view bytes);

// The value of a row that is present.
std::string encode(const statemachine::RowValue& value);
Result<statemachine::RowValue> decode_row(statemachine::Table table, std::string_view bytes);
// The row of a key without a copy. None: only decode_row() can tell what these bytes are.
// Without this function, loading a state of many keys takes 1.9 times as long.
std::optional<statemachine::KeyView> view_key_row(std::string_view bytes);
std::string encode(const statemachine::Globals& globals);
Result<statemachine::Globals> decode_globals(std::string_view bytes);

}  // namespace gavel::proto
