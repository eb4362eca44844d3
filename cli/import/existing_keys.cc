#include "cli/import/existing_keys.h"

#include "base/base64.h"
#include "base/hex.h"
#include "cli/client/api_call.h"
#include "cli/output/render.h"

namespace gavel::cli {
namespace {

void compare_with_existing(ImportPlan& plan, const ImportRules& rules, const nlohmann::json& item) {
    const auto found = plan.keys.find(text_of(item, "key"));
    if (found == plan.keys.end()) return;
    auto& [name, key] = *found;
    const auto consul = item.value("consul", nlohmann::json::object());
    const std::string flags = consul.value("flags", "0");
    key.clears_flags = flags != "0" && key.flags == 0;
    key.replaces = item.value("revision", std::uint64_t{0});

    // A write would leave the key with its session, whose expiry may delete it.
    const std::string why = consul.contains("session")
                                ? "the existing key is locked by a Consul session"
                                : import_error(name, key, rules);
    if (!why.empty()) {
        plan.invalid.push_back(name + ": " + why);
        plan.keys.erase(found);
    } else if (item.contains("session")) {
        plan.different.push_back(name + ": the existing key is ephemeral");
    } else if (flags != std::to_string(key.flags)) {
        plan.different.push_back(name + ": the existing key has different flags");
    } else if (text_of(item, "value") != base64(key.value)) {
        plan.different.push_back(name + ": the existing key has a different value");
    } else {
        ++plan.unchanged;
        plan.keys.erase(found);
    }
}

}  // namespace

std::optional<Failure> compare_with_cluster(const Context& context, ImportPlan& plan,
                                            const ImportRules& rules) {
    if (plan.keys.empty()) return std::nullopt;
    const std::string& first = plan.keys.begin()->first;
    const std::string common(first.begin(),
                             std::ranges::mismatch(first, plan.keys.rbegin()->first).in1);
    const std::string prefix = common.substr(0, common.rfind('/') + 1);
    Client client(context.endpoints);
    return fetch_pages(client, "/v1/config?values=base64&prefix=" + percent_encode(prefix), "items",
                       [&](const nlohmann::json& items) {
                           for (const auto& item : items) compare_with_existing(plan, rules, item);
                       });
}

}  // namespace gavel::cli
