#pragma once

#include <string_view>
#include <vector>

#include "api/json/json_schema.h"

namespace gavel::api {

// Works like JsonSchema::judge(), for a value in JSON, YAML or TOML. Any other content type is
// invalid. For YAML and TOML, each reason ends with its line, and every document must be valid.
std::vector<JsonSchema::Reason> validate_typed_value(const JsonSchema& schema,
                                                     std::string_view content_type,
                                                     std::string_view value, Effort& effort);

}  // namespace gavel::api
