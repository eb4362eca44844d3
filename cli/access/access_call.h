#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "cli/context.h"
#include "cli/output/render.h"

// The access control commands share these helpers.
namespace gavel::cli {

// Returns a target such as "/v1/access/policies/NAME", with "?now=true" if `now` is set.
std::string access_target(const std::string& table, const std::string& name, bool now = false);

// Prints the response to a change in the requested format. In table format, the line starts with
// `done`.
int print_access_change(const Context& context, const nlohmann::json& response,
                        const std::string& done);
// Works like Context::fail(), and explains the response of a member that lacks the route.
int fail_access_call(const Context& context, Failure failure);
int send_change(const Context& context, const Call& call, const std::string& done);
int list_table(const Context& context, const std::string& target, const std::string& member,
               const std::vector<Column>& columns, const std::string& name);
int show_document(const Context& context, const std::string& target);

struct UpdatedDocument {
    nlohmann::json response{};
    bool is_new{};
};
// Applies a JSON merge patch (RFC 7386) to a document, or creates it if reading it fails with
// `missing_code`. Other fields are kept, even if another operator changes them concurrently.
Result<UpdatedDocument, Failure> update_document(Client& client, const std::string& target,
                                                 const std::string& missing_code,
                                                 const nlohmann::json& patch);

// Joins the strings in a JSON array with commas.
std::string joined_texts(const nlohmann::json& object, const std::string& member);
// Formats a rule as in the options of `gavel policy set`: "config app/=read,write".
std::string rule_text(const nlohmann::json& rule);

}  // namespace gavel::cli
