#include "cli/client/format_level.h"

#include <nlohmann/json.hpp>

#include "cli/client/api_call.h"
#include "cli/common/json.h"

namespace gavel::cli {

Result<std::uint64_t, Failure> read_format_level(Client& client) {
    const auto status = call_json(client, {.target = "/v1/status"});
    if (!status) return status.error();
    return {boost::system::in_place_value, number_in(*status, "format_level")};
}

std::string describe_missing_level(const std::string& feature) {
    return feature + " requires format level " + std::to_string(multi_tenant_level) +
           "; upgrade all members, then run gavel upgrade";
}

std::optional<Failure> require_multi_tenant_level(Client& client, const std::string& feature) {
    const auto level = read_format_level(client);
    if (!level) return level.error();
    if (*level >= multi_tenant_level) return std::nullopt;
    return Failure{.status = 409, .code = "needs-level", .detail = describe_missing_level(feature)};
}

}  // namespace gavel::cli
