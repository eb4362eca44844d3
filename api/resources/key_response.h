#pragma once

#include <optional>

#include "api/resources/resources.h"
#include "api/watch/event_text.h"
#include "statemachine/state.h"

namespace gavel::api {

// What a GET of a key asks beside the key: shared by the plain read and the one that waits.
struct KeyConditions {
    std::optional<statemachine::Precondition> if_match{};
    std::optional<statemachine::Precondition> if_none_match{};
    bool meta{};  // The JSON view instead of the value.

    // The answer is 304.
    bool is_unchanged(const statemachine::Ptr<statemachine::KeyValue>& value) const;
    // What the answer makes anew, about. A bare value is shared with the state.
    std::size_t bytes_of(const statemachine::Ptr<statemachine::KeyValue>& value) const {
        return meta && !is_unchanged(value) ? bytes_to_tell(value) : 0;
    }
};

// Responds once the key differs from If-None-Match, or after `wait`. It is defined in watch.cc.
void wait_for_key(const CallPtr& call, core::ReadOptions options, const KeyConditions& conditions,
                  std::chrono::milliseconds wait);

// Null: there is no such key.
Response key_response(const Call& call, const statemachine::Ptr<statemachine::KeyValue>& value,
                      const KeyConditions& conditions);

// A GET as of a revision that is yet to come.
Problem in_the_future(statemachine::Revision asked, statemachine::Revision newest);

// How a response shows its keys.
struct ItemStyle {
    Values values{};
    std::optional<statemachine::TimeMs> ttl_clock{};  // A past value has no `expires_in`.
};
ItemStyle item_style(const Call& call, bool keys_only = false);

void write_expiry(JsonWriter& json, const statemachine::KeyValue& value, const ItemStyle& style);
// A key as lists show it: the members, or the object that has them.
void write_item_members(JsonWriter& json, const statemachine::KeyValue& value,
                        const ItemStyle& style);
// As a list has it: with its size.
void write_listed_item(JsonWriter& json, const statemachine::KeyValue& value,
                       const ItemStyle& style);
void write_item(JsonWriter& json, const statemachine::KeyValue& value, const ItemStyle& style);

}  // namespace gavel::api
