#include "api/resources/session_match.h"

#include <absl/strings/ascii.h>

#include "api/names.h"
#include "api/numbers.h"

namespace gavel::api {

SessionMatch::SessionMatch(RequestReader& request)
    : text_(absl::AsciiStrToLower(request.text("match", check_label).value_or(""))),
      id_(parse_session_id(text_).value_or(0)) {}

bool SessionMatch::selects(statemachine::SessionId id, const statemachine::Session* session) const {
    return text_.empty() || id == id_ ||
           (session != nullptr && absl::AsciiStrToLower(session->name).contains(text_));
}

}  // namespace gavel::api
