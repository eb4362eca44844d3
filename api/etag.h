#pragma once

#include <string>
#include <string_view>

#include "api/names.h"
#include "base/result.h"
#include "statemachine/commands.h"

namespace gavel::api {

// A key's entity tag is its modify revision in quotes.
std::string etag(statemachine::Revision revision);

// These parse the value of If-Match and of If-None-Match (RFC 9110, sections 8.8.3, 13.1.1 and
// 13.1.2). A tag that Gavel never issued matches nothing, and so does a weak tag in If-Match.
Result<statemachine::Precondition, Unfit> parse_if_match(std::string_view text);
Result<statemachine::Precondition, Unfit> parse_if_none_match(std::string_view text);

// What a write demands of the key; null pointers: the header is absent. Both together are refused:
// a command carries one precondition.
Result<statemachine::Precondition, Unfit> parse_precondition(const std::string* if_match,
                                                             const std::string* if_none_match);

}  // namespace gavel::api
