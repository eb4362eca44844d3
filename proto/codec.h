#pragma once

#include <optional>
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
