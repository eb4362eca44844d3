#include "cli/output/holders.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/common/json.h"
#include "cli/common/text.h"

namespace gavel::cli {

namespace {

constexpr std::size_t holders_named = 3;
constexpr std::size_t metadata_columns = 80;

std::string with_details(const nlohmann::json& holder) {
    std::string account = session_label(holder);
    const std::string since = text_of(holder, "since"), held_for = text_of(holder, "held_for");
    if (!since.empty()) account += " since " + since;
    if (!held_for.empty()) account += " (" + held_for + ")";
    const std::string metadata = text_of(holder, "metadata");
    if (metadata.empty() || metadata == "{}") return account;
    return account + " " + shorten(printable(metadata), metadata_columns);
}

// `name` of the first of them, and how many more there are.
std::string first_holders(const nlohmann::json& told, const ElementText& name) {
    auto names = texts_in(told, "holders", name);
    if (names.empty()) return {};
    const std::size_t count = told.value("holder_count", names.size());
    names.resize(std::min(names.size(), holders_named));
    if (count > names.size()) names.push_back(std::to_string(count - names.size()) + " more");
    return join_list(names);
}

}  // namespace

std::string session_label(const nlohmann::json& claim) {
    const std::string name = text_of(claim, "session_name");
    return text_of(claim, "session") + (name.empty() ? "" : " (" + name + ")");
}

std::string ending_account(const nlohmann::json& ending, const std::string& action,
                           const std::string& reason) {
    std::string who = text_of(ending, "author");
    if (who.empty()) who = "another client";
    const std::string identity = text_of(ending, "identity");
    if (!identity.empty()) who += " (identity " + identity + ")";
    return who + ' ' + action + (reason.empty() ? "" : ": " + reason);
}

std::string holder_labels(const nlohmann::json& lock) { return first_holders(lock, session_label); }

std::string holders_account(const nlohmann::json& told) {
    return first_holders(told, with_details);
}

}  // namespace gavel::cli
