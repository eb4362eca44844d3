#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "cli/context.h"
#include "cli/output/render.h"

// What the commands of access control share.
namespace gavel::cli {

// "/v1/access/policies/NAME", and "?now=true".
std::string access_target(const std::string& table, const std::string& name, bool now = false);

// Prints the answer to a change in the format asked for. `done` begins the line for people.
int tell_change(const Context& context, const nlohmann::json& answer, const std::string& done);
int send_change(const Context& context, const Call& call, const std::string& done);
int list_table(const Context& context, const std::string& target, const std::string& member,
               const std::vector<Column>& columns, const std::string& name);
int show_document(const Context& context, const std::string& target);

// The elements of a list of texts, with commas between.
std::string joined_texts(const nlohmann::json& object, const std::string& member);
// As the options of gavel policy set write it: "config app/=read,write".
std::string rule_text(const nlohmann::json& rule);

}  // namespace gavel::cli
