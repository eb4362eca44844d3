#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "statemachine/access/book.h"

// What would count again in a recovered cluster, though the old one may have taken it away since.
namespace gavel::daemon {

// A paragraph of the report. Empty: access control is off.
std::string old_access_text(const statemachine::AccessBook& book);
// Adds nothing where access control is off.
void add_old_access(const statemachine::AccessBook& book, nlohmann::json& report);

}  // namespace gavel::daemon
