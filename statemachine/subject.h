#pragma once

#include <compare>
#include <cstdint>
#include <string_view>
#include <variant>

#include "statemachine/state.h"

namespace gavel::statemachine {

// What an event is about: a key, a lock or the members. The members have no name.
struct Subject {
    enum class Kind : std::uint8_t { member, key, lock };
    Kind kind{};
    std::string_view name{};
    auto operator<=>(const Subject&) const = default;  // NOLINT(modernize-use-nullptr)
};

inline Subject subject_of(const EventBody& body) {
    using Kind = Subject::Kind;
    if (const auto* put = std::get_if<KeyPutEvent>(&body)) return {Kind::key, put->value->key};
    if (const auto* gone = std::get_if<KeyDeletedEvent>(&body)) return {Kind::key, gone->key};
    if (const auto* lock = std::get_if<LockEvent>(&body)) return {Kind::lock, lock->lock};
    return {Kind::member, {}};
}

}  // namespace gavel::statemachine
