#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "proto/codec.h"
#include "statemachine/limits.h"
#include "statemachine/state.h"
#include "statemachine/types.h"

// This header holds what gavel-draw and gavel-play must agree on. It must compile with the sources
// of every level.
namespace gavel::levels {

using statemachine::Limits;

// These tables map the names that scripts use to the fields of Limits.
inline constexpr auto counted_limits =
    std::to_array<std::pair<std::string_view, std::uint64_t Limits::*>>(
        {{"sessions", &Limits::sessions},
         {"locks_held", &Limits::locks_held},
         {"locks_per_session", &Limits::locks_per_session},
         {"holders_per_lock", &Limits::holders_per_lock},
         {"waiters", &Limits::waiters},
         {"grants_per_command", &Limits::grants_per_command},
         {"deadlock_steps", &Limits::deadlock_steps},
         {"free_locks", &Limits::free_locks},
         {"keys", &Limits::keys},
         {"key_bytes", &Limits::key_bytes},
         {"keys_per_session", &Limits::keys_per_session},
         {"deleted_at_once", &Limits::deleted_at_once},
         {"got_at_once", &Limits::got_at_once},
         {"compared_at_once", &Limits::compared_at_once},
         {"history_changes", &Limits::history_changes},
         {"history_bytes", &Limits::history_bytes},
         {"versions_per_key", &Limits::versions_per_key},
         {"version_bytes", &Limits::version_bytes},
         {"rolled_back_keys", &Limits::rolled_back_keys},
         {"rolled_back_looked_at", &Limits::rolled_back_looked_at},
         {"rolled_back_bytes", &Limits::rolled_back_bytes},
         {"request_window", &Limits::request_window},
         {"voters", &Limits::voters},
         {"members", &Limits::members},
         {"pending_epochs", &Limits::pending_epochs},
         {"removed_members", &Limits::removed_members},
         {"idempotency_keys", &Limits::idempotency_keys},
         {"ended_per_command", &Limits::ended_per_command},
         {"quotas", &Limits::quotas},
         {"schemas", &Limits::schemas}});
inline constexpr auto timed_limits =
    std::to_array<std::pair<std::string_view, std::int64_t Limits::*>>(
        {{"version_ms", &Limits::version_ms},
         {"idempotency_ms", &Limits::idempotency_ms},
         {"idempotency_least_ms", &Limits::idempotency_least_ms}});
inline constexpr std::size_t access_limits = 4;
inline constexpr std::size_t sequence_limits = 8;
inline constexpr std::size_t log_limits = 14;
static_assert(sizeof(Limits) <= 8 * (counted_limits.size() + timed_limits.size() + access_limits +
                                     sequence_limits + log_limits),
              "a new limit needs its name here");

template <class Visit>
void for_each_limit(Visit visit) {
    for (const auto& [name, field] : counted_limits) visit(name, field);
    for (const auto& [name, field] : timed_limits) visit(name, field);
}

// Visits the limits of level 3. `Of` is a parameter because the sources of older levels lack them.
template <class Visit, class Of = Limits>
void for_each_access_limit(Visit visit) {
    if constexpr (requires { &Of::policies; }) {
        visit("policies", &Of::policies);
        visit("identities", &Of::identities);
        visit("tokens", &Of::tokens);
        visit("invitations", &Of::invitations);
    }
}

// Visits the limits of level 8.
template <class Visit, class Of = Limits>
void for_each_sequence_limit(Visit visit) {
    if constexpr (requires { &Of::client_bytes; }) {
        visit("idempotency_bytes", &Of::idempotency_bytes);
        visit("idempotency_reserve_bytes", &Of::idempotency_reserve_bytes);
        visit("client_bytes", &Of::client_bytes);
        visit("retained_history_bytes", &Of::retained_history_bytes);
        visit("retained_history_ms", &Of::retained_history_ms);
        visit("history_gaps", &Of::history_gaps);
        visit("operator_reserve", &Of::operator_reserve);
        visit("issuers", &Of::issuers);
    }
}

// Visits the limits of level 9.
template <class Visit, class Of = Limits>
void for_each_log_limit(Visit visit) {
    if constexpr (requires { &Of::segment_bytes; }) {
        visit("segment_bytes", &Of::segment_bytes);
        visit("people", &Of::people);
        visit("tokens_per_person", &Of::tokens_per_person);
        visit("idle_person_ms", &Of::idle_person_ms);
        visit("tree_keys", &Of::tree_keys);
        visit("tree_bytes", &Of::tree_bytes);
        visit("tags", &Of::tags);
        visit("tagged_bytes", &Of::tagged_bytes);
        visit("staged_bytes", &Of::staged_bytes);
        visit("staged_ms", &Of::staged_ms);
        visit("jobs", &Of::jobs);
        visit("runs", &Of::runs);
        visit("runs_per_job", &Of::runs_per_job);
        visit("expired_per_command", &Of::expired_per_command);
    }
}

// Returns whether a command, or a part of one, has a name that only level 8 allows.
template <class Part>
bool has_long_name(const Part& part) {
    constexpr std::size_t bytes_max = 400;
    const auto any_in = [](const auto& parts) {
        return std::ranges::any_of(parts, [](const auto& one) { return has_long_name(one); });
    };
    if constexpr (requires { part.valueless_by_exception(); }) {
        return std::visit([](const auto& held) { return has_long_name(held); }, part);
    } else if constexpr (requires { part.compares; }) {
        return any_in(part.compares) || any_in(part.then) || any_in(part.otherwise);
    } else if constexpr (requires { part.operations; }) {
        return any_in(part.operations);
    } else if constexpr (requires { part.change; }) {
        return has_long_name(part.change);
    } else if constexpr (requires { part.policy.rules; }) {
        return any_in(part.policy.rules);
    } else if constexpr (requires { part.key; }) {
        return part.key.size() > bytes_max;
    } else if constexpr (requires { part.prefix; }) {
        return part.prefix.size() > bytes_max;
    } else if constexpr (requires { part.target; }) {
        return part.target.size() > bytes_max;
    } else if constexpr (requires { part.realm; } || requires { part.kind; }) {
        return part.name.size() > bytes_max;
    } else {
        return false;
    }
}

// The recordings of levels 1 to 7 have key names of 401 bytes, which their programs cannot decode.
// No log of those levels contains one, so only the player has to reject them.
template <class Globals>
auto decode_for([[maybe_unused]] const Globals& globals, const std::string& bytes) {
    auto entry = proto::decode_entry(bytes);
    if constexpr (requires { globals.level; }) {
        if (entry && globals.level < 8 && has_long_name(entry->command))
            entry = make_error_code(boost::system::errc::bad_message);
    }
    return entry;
}

inline std::vector<statemachine::Member> initial_members() {
    return {{.id = 1, .name = "n1", .peer_address = "n1"},
            {.id = 2, .name = "n2", .peer_address = "n2"},
            {.id = 3, .name = "n3", .peer_address = "n3"}};
}

}  // namespace gavel::levels
