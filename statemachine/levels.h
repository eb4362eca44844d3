#pragma once

#include <cstdint>

namespace gavel::statemachine {

// A format level identifies the rules, limits, formats and messages in effect (docs/storage.md). It
// is part of the state, so the effect of a command never depends on the program's version.
using FormatLevel = std::uint64_t;

// Every state begins at this level.
inline constexpr FormatLevel first_level = 1;
inline constexpr FormatLevel access_level = 3;
inline constexpr FormatLevel signature_level = 4;
inline constexpr FormatLevel graceful_locks_level = 5;
inline constexpr FormatLevel consul_level = 6;
inline constexpr FormatLevel files_level = 7;
inline constexpr FormatLevel sequence_level = 8;
inline constexpr FormatLevel fair_history_level = 8;
inline constexpr FormatLevel tenant_level = 8;
inline constexpr FormatLevel long_names_level = 8;
inline constexpr FormatLevel one_holder_level = 9;
inline constexpr FormatLevel request_window_level = 9;
inline constexpr FormatLevel change_log_level = 9;
inline constexpr FormatLevel batch_level = 9;
inline constexpr FormatLevel people_level = 9;
inline constexpr FormatLevel extended_schema_level = 9;
inline constexpr FormatLevel stepwise_delete_level = 9;
inline constexpr FormatLevel tree_level = 9;
inline constexpr FormatLevel job_level = 9;
inline constexpr FormatLevel key_ttl_level = 9;

// Below this level, a cluster only replays its log and then upgrades itself. It serves no clients,
// and a program that lacks this level is not accepted as a peer.
inline constexpr FormatLevel oldest_served_level = 8;
// This program supports all levels up to this one.
inline constexpr FormatLevel newest_level = 9;

}  // namespace gavel::statemachine
