#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/arguments/command.h"
#include "cli/client/client.h"
#include "cli/common/complaint.h"
#include "cli/context.h"
#include "cli/lock/handover.h"
#include "cli/output/render.h"

// The access control commands share these helpers.
namespace gavel::cli {

// Returns a target such as "/v1/access/policies/NAME".
std::string access_target(const std::string& table, const std::string& name);

// Says what a change does to the sessions that lose their access by it.
struct RevocationOptions : EndingOptions {
    bool now = false;
};
void add_revocation_options(Command& command, RevocationOptions& options,
                            const std::string& now_help);
// Returns the request for a change that may revoke sessions.
Call revoking_call(const Context& context, const std::string& method, const std::string& target,
                   const RevocationOptions& options);

// Waits until the sessions that a change has revoked hold no locks, and prints the response in the
// requested format. In table format, the line starts with `done`.
void print_access_change(const Context& context, const nlohmann::json& response,
                         const std::string& done);

void send_change(const Context& context, const Call& call, const std::string& done);

// These run `ls`, `get` and `rm` on a table such as "policies".
void list_documents(const Context& context, const std::string& table,
                    const std::vector<Column>& columns);
void show_document(const Context& context, const std::string& name, const std::string& table);
struct DocumentRemoval : RevocationOptions {
    std::string name{};
};
void remove_document(const Context& context, const DocumentRemoval& removal,
                     const std::string& table, const std::string& kind);

// Changes a document that was read, or an empty one if it is new. It may run more than once.
using DocumentEdit = std::function<void(nlohmann::json& document, bool is_new)>;
// Edits a document, or creates it if reading it fails with `missing_code`. Other fields are kept,
// even if another operator changes them concurrently. `put` is the request without its body.
// The response that it returns has the additional field "created".
nlohmann::json edit_document(const Context& context, const Call& put,
                             const std::string& missing_code, const DocumentEdit& edit);

// Describes one run of `gavel identity set` or `gavel policy set`.
struct DocumentSetting {
    std::string kind{};  // This is "identity" or "policy".
    std::string name{};
    // A command that grants nothing or takes something away creates nothing without --create,
    // because its name may be mistyped.
    bool may_create{};
    DocumentEdit edit{};
};
void add_create_option(Command& command, bool& creates);
// Makes the change, and prints whether it has created or updated the document.
void set_document(const Context& context, const Call& put, const DocumentSetting& setting);

// Formats a rule as in the options of `gavel policy set`: "config app/=read,write".
std::string rule_text(const nlohmann::json& rule);

// These functions convert rules between their JSON form and their form on the command line. Blanks
// around each part are dropped. Quotes around a part are refused, because they would never match.

// Parses NAME=VERB[,VERB...]. `realm` is "config" or "locks".
Result<nlohmann::json, Complaint> parse_policy_rule(const std::string& realm,
                                                    const std::string& text);

// Parses IDENTITY[:CLAIM=PATTERN[,CLAIM=PATTERN...]].
Result<nlohmann::json, Complaint> parse_claim_rule(const std::string& text);
// The same for a grant, which has a policy in place of the identity.
Result<nlohmann::json, Complaint> parse_policy_grant(const std::string& text);
// This writes a rule or a grant.
std::string claim_rule_text(const nlohmann::json& rule);

// These functions parse and show the limits of identities and policies.

// Adds --limit, which fills the object `limits` as a merge patch: a null value removes that limit.
CLI::Option* add_limit_option(Command& command, nlohmann::json& limits, const std::string& subject);

// Returns an array with an object for each resource. Each has "resource", and "used" and "limit" if
// the policy or identity has them.
nlohmann::json resources_of(const nlohmann::json& document);

// Lists the limits in effect, with the use where it is known: "rate=100,sessions=3/50".
std::string limits_text(const nlohmann::json& document);

}  // namespace gavel::cli
