#pragma once

#include <string>
#include <string_view>

#include "api/json/json.h"
#include "api/problem.h"
#include "base/result.h"
#include "statemachine/access/records.h"

// These functions convert an issuer to and from JSON. The parser accepts what the writer produces.
namespace gavel::api {

Result<statemachine::Issuer, Problem> parse_issuer(const std::string& name, std::string_view body);
void write_document(JsonWriter& json, const statemachine::Issuer& issuer);

}  // namespace gavel::api
