#include "api/consul/unsupported.h"

#include <algorithm>
#include <array>

namespace gavel::api::consul {

std::string describe_unsupported_path(std::string_view path) {
    struct Feature {
        std::string_view prefix;
        std::string_view name;
    };
    constexpr auto features = std::to_array<Feature>({
        {"/v1/catalog/", "service catalog"},
        {"/v1/health/", "service health queries"},
        {"/v1/agent/health/", "service health queries"},
        {"/v1/agent/maintenance", "maintenance mode"},
        {"/v1/agent/service/maintenance/", "maintenance mode"},
        {"/v1/event/", "user events"},
        {"/v1/connect/", "service mesh (Connect)"},
        {"/v1/agent/connect/", "service mesh (Connect)"},
        {"/v1/discovery-chain/", "service mesh (Connect)"},
        {"/v1/config", "configuration entries"},
        {"/v1/query", "prepared queries"},
        {"/v1/coordinate/", "network coordinates"},
        {"/v1/operator/", "operator API"},
        {"/ui", "web UI"},
    });
    const auto feature = std::ranges::find_if(
        features, [path](const Feature& each) { return path.starts_with(each.prefix); });
    const std::string what = feature != features.end() ? "Consul's " + std::string(feature->name) +
                                                             " at " + std::string(path)
                                                       : "the path " + std::string(path);
    return "Gavel does not support " + what +
           "; this port serves Consul's keys, sessions and locks";
}

}  // namespace gavel::api::consul
