#include "cli/import/consul_errors.h"

#include <map>

#include "cli/common/json.h"
#include "cli/output/render.h"

namespace gavel::cli {

Failure concurrent_change_failure(const std::string& key) {
    return {.status = 412,
            .code = "precondition-failed",
            .detail = key + " was modified during the import"};
}

Failure translate_consul_error(Failure failure, const nlohmann::json& operations) {
    if (failure.status == 0 || failure.is_foreign || failure.leaves_doubt) return failure;
    if (const auto response = parse_json(failure.body); response.contains("Errors")) {
        const auto& first = response.at("Errors").at(0);
        const std::string key = text_of(operations.at(first.value("OpIndex", 0U)).at("KV"), "Key");
        if (text_of(first, "What") != "Permission denied") return concurrent_change_failure(key);
        return {.status = 403,
                .code = "forbidden",
                .detail = "read and write permission is required for " + key};
    }
    // The Consul API uses only the statuses that Consul's clients expect, so the real ones are
    // restored.
    const std::map<std::string, int> statuses{{"quota-exceeded", 507},
                                              {"storage-limit-reached", 507},
                                              {"storage-full", 507},
                                              {"limit-reached", 429}};
    failure.detail = failure.body;
    const std::size_t end = failure.body.find_first_not_of("abcdefghijklmnopqrstuvwxyz-");
    if (end != std::string::npos && failure.body.substr(end, 2) == ": ") {
        failure.code = failure.body.substr(0, end);
        failure.detail.erase(0, end + 2);
        if (statuses.contains(failure.code)) failure.status = statuses.at(failure.code);
    }
    failure.retryable = failure.body == "No cluster leader" || failure.code == "overloaded" ||
                        failure.body.find("requests a second") != std::string::npos;
    if (failure.body.starts_with("leadership lost")) failure.leaves_doubt = true;
    return failure;
}

}  // namespace gavel::cli
