#include "cli/output/holders.h"

#include <nlohmann/json.hpp>
#include <vector>

#include "cli/common/json.h"
#include "cli/common/text.h"

namespace gavel::cli {

namespace {

constexpr std::size_t holders_named = 3;
constexpr std::size_t metadata_columns = 80;

std::string with_details(JsonView holder) {
    std::string account = session_label(holder);
    const std::string since = holder["since"].text(), held_for = holder["held_for"].text();
    if (!since.empty()) account += " since " + since;
    if (!held_for.empty()) account += " (" + held_for + ")";
    const std::string metadata = holder["metadata"].text();
    if (metadata.empty() || metadata == "{}") return account;
    return account + " " + printable_start(metadata, metadata_columns);
}

// `name` of the first of them, and how many more there are.
std::string first_holders(JsonView told, std::string (*name)(JsonView)) {
    const auto holders = told["holders"].elements();
    if (holders.empty()) return {};
    std::vector<std::string> names;
    for (const JsonView holder : holders) {
        if (names.size() < holders_named) names.push_back(name(holder));
    }
    const std::uint64_t count = told["holder_count"].number(holders.size());
    if (count > names.size()) names.push_back(std::to_string(count - names.size()) + " more");
    return join_list(names);
}

}  // namespace

std::string session_label(JsonView claim) {
    const std::string name = claim["session_name"].text();
    return claim["session"].text() + (name.empty() ? "" : " (" + name + ")");
}

std::string ending_account(const nlohmann::json& ending, const std::string& action,
                           const std::string& reason) {
    std::string who = text_of(ending, "author");
    if (who.empty()) who = "another client";
    const std::string identity = text_of(ending, "identity");
    if (!identity.empty()) who += " (identity " + identity + ")";
    return who + ' ' + action + (reason.empty() ? "" : ": " + reason);
}

std::string holder_labels(JsonView lock) { return first_holders(lock, session_label); }

std::string holders_account(const nlohmann::json& told) {
    return first_holders(JsonDocument::of(told).root(), with_details);
}

}  // namespace gavel::cli
