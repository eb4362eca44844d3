#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "cli/common/json_view.h"

namespace gavel::cli {

// "s12 (web-1)": of one who holds a lock or waits for it.
std::string session_label(JsonView claim);

// Who holds a lock, in a cell of a table: the first of them, and how many more there are.
std::string holder_labels(JsonView lock);

// The same for a message, with what is told of them: "s12 (web-1) since 2026-01-31T12:00:00.000Z
// (41.2s)". `told` is a lock, or the problem of a request that did not get it; empty when it names
// nobody.
std::string holders_account(const nlohmann::json& told);

// Returns a text such as "ann (identity ops) broke the lock: it hangs". `ending` may have an author
// and an identity.
std::string ending_account(const nlohmann::json& ending, const std::string& action,
                           const std::string& reason);

}  // namespace gavel::cli
