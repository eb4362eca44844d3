#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/result.h"
#include "cli/common/complaint.h"

// These functions convert rules between their JSON form and their form on the command line. Blanks
// around each part are dropped. Quotes around a part are refused, because they would never match.
namespace gavel::cli {

// Parses NAME=VERB[,VERB...]. `realm` is "config" or "locks".
Result<nlohmann::json, Complaint> parse_policy_rule(const std::string& realm,
                                                    const std::string& text);

// Parses IDENTITY[:CLAIM=PATTERN[,CLAIM=PATTERN...]].
Result<nlohmann::json, Complaint> parse_claim_rule(const std::string& text);
std::string claim_rule_text(const nlohmann::json& rule);

}  // namespace gavel::cli
