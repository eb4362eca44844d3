#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace CLI {
class App;
class Option;
}  // namespace CLI

// These functions parse and show the limits of identities and policies.
namespace gavel::cli {

// Adds --limit, which fills the object `limits` as a merge patch: a null value removes that limit.
CLI::Option* add_limit_option(CLI::App& command, nlohmann::json& limits,
                              const std::string& subject);

// Returns an array with an object for each resource. Each has "resource", and "used" and "limit" if
// the policy or identity has them.
nlohmann::json resources_of(const nlohmann::json& document);

// Lists the limits in effect, with the use where it is known: "rate=100,sessions=3/50".
std::string limits_text(const nlohmann::json& document);

}  // namespace gavel::cli
