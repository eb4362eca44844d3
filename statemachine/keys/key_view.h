#pragma once

#include <cstdint>
#include <string_view>

#include "base/exhaustive.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// A KeyView is a KeyValue that does not own its strings. Startup reads millions of keys this way,
// without creating a KeyValue for each.
struct KeyView {
    std::string_view key{};
    std::string_view value{};
    std::string_view content_type{};
    std::string_view author{};
    Revision created{};
    Revision modified{};
    std::uint64_t version{};
    TimeMs modified_at{};
    SessionId session{};
    std::string_view reason{};
    Revision deleted_before{};
    Revision schema{};
    std::string_view identity{};
    KeyMarks marks{};
    DurationMs ttl{};
    TimeMs expires_at{};
    bool operator==(const KeyView&) const = default;
};

inline KeyView key_view_of(const KeyValue& value) {
    static_assert(fields_of<KeyValue> == 16 && fields_of<KeyView> == 16);
    return {.key = value.key,
            .value = value.value,
            .content_type = value.content_type,
            .author = value.author,
            .created = value.created,
            .modified = value.modified,
            .version = value.version,
            .modified_at = value.modified_at,
            .session = value.session,
            .reason = value.reason,
            .deleted_before = value.deleted_before,
            .schema = value.schema,
            .identity = value.identity,
            .marks = value.marks,
            .ttl = value.ttl,
            .expires_at = value.expires_at};
}

}  // namespace gavel::statemachine
