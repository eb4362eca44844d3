#pragma once

#include <optional>
#include <string>

#include "api/consul/answers.h"
#include "api/json/json.h"
#include "statemachine/commands.h"
#include "statemachine/state.h"

// Keys and sessions between Consul's API and the state.
namespace gavel::api::consul {

void write_entry(JsonWriter& json, const statemachine::KeyValue& key, bool with_value);
void write_entry(JsonWriter& json, const statemachine::Session& session);

// Consul takes any bytes for the name of a key, and Gavel does not.
std::optional<Refusal> unfit_key(std::string_view key);

// Consul has no types, so the value gets the one that it looks like.
void set_value(const Call& call, statemachine::ConsulOperation& operation, std::string_view value);

// 0 for none, and unknown_session for what names none.
statemachine::SessionId session_named(std::string_view uuid);
// Why a lock found no session under that name.
std::string why_no_session(std::string_view uuid);

}  // namespace gavel::api::consul
