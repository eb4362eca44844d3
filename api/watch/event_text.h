#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/json/json.h"
#include "api/query.h"
#include "api/watch/position.h"
#include "statemachine/state.h"

namespace gavel::api {

enum class Values : std::uint8_t { without, with, in_base64 };
// As the request asks by `values`.
Values values_for(const Parameters& parameters, bool keys_only = false);

// The value of a key as lists and events show it: "value", and "encoding" when it is base64. JSON
// as JSON, other UTF-8 as a string, the rest in base64.
void write_value(JsonWriter& json, const statemachine::KeyValue& value,
                 Values values = Values::with);

// "put", "delete", "lock" or "member".
std::string_view event_name(const statemachine::EventBody& body);
// The data of an event, with its name as a field "event", for those who get many in one document.
void write_event(JsonWriter& json, const statemachine::Event& event, Values values = Values::with);

// Of a change; nothing where anonymous or the cluster made it.
void write_identity(JsonWriter& json, std::string_view identity);
void write_ttl(JsonWriter& json, const statemachine::KeyValue& value);

// One event of a stream (WHATWG, server-sent events). `id` stands only on the last event of a
// revision, so that a stream is never resumed in the middle of one.
std::string stream_event(std::string_view name, std::string_view data, std::optional<Position> id);
std::string stream_event(const statemachine::Event& event, core::HistoryId history,
                         bool last_of_revision, Values values);
// Whole events of a stream, each with its name as the field "event" of its data instead.
std::string without_names(std::string_view events);
// One of those that tell together what is there: the change that left it so, or one that came
// meanwhile.
std::string snapshot_event(const statemachine::Event& event, Values values);

}  // namespace gavel::api
