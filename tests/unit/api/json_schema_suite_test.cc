// The judge against the JSON Schema Test Suite, which other validators are held to, too. Debian has
// it in libtest-json-schema-acceptance-perl; scripts/setup installs that.

#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "api/json/json_schema.h"

namespace gavel::api {
namespace {

using nlohmann::json;

const std::filesystem::path suite =
    "/usr/share/perl5/auto/share/dist/Test-JSON-Schema-Acceptance/tests";

// docs/schemas.md says that these are refused when a schema is set. Every other schema of the suite
// must validate correctly.
constexpr std::array documented{
    "uses an unsupported keyword; use $ref",
    "which is not part of this schema",
    "has an unsupported $schema",
    "a pattern that has an unsupported escape",
};

// It also says that Gavel differs from the drafts in these groups or cases.
constexpr auto documented_differences = std::to_array<std::string_view>({
    "ref overrides any sibling keywords",
    "$ref prevents a sibling id from changing the base uri",
    "$ref prevents a sibling $id from changing the base uri",
});

struct Draft {
    const char* folder;
    const char* name;
    int judged_min;  // Of the suite's values, so that refusing all schemas is no way to be right.
};

std::vector<std::filesystem::path> files(const Draft& draft) {
    std::vector<std::filesystem::path> found;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(suite / draft.folder)) {
        const auto& path = entry.path();
        // The first expects that no format is enforced, and the second that 1.0 is no integer.
        const bool differs =
            path.filename() == "format.json" || path.filename() == "zeroTerminatedFloats.json";
        if (path.extension() == ".json" && !differs) found.push_back(path);
    }
    std::ranges::sort(found);
    return found;
}

class JsonSchemaSuite : public ::testing::TestWithParam<Draft> {};

TEST_P(JsonSchemaSuite, IsJudgedRightlyOrRefusedForADocumentedReason) {
    ASSERT_TRUE(std::filesystem::is_directory(suite)) << "scripts/setup installs it";
    int judged = 0;
    for (const auto& path : files(GetParam())) {
        std::ifstream file(path);
        for (const auto& group : json::parse(file)) {
            SCOPED_TRACE(path.filename().string() + ": " +
                         group.at("description").get<std::string>());
            if (std::ranges::contains(documented_differences,
                                      group.at("description").get<std::string>()))
                continue;
            json schema = group.at("schema");
            if (schema.is_object() && !schema.contains("$schema")) {
                schema["$schema"] = GetParam().name;
            }
            const auto compiled = JsonSchema::compile(schema.dump());
            if (!compiled) {
                EXPECT_TRUE(std::ranges::any_of(documented, [&](const std::string_view reason) {
                    return compiled.error().why.find(reason) != std::string::npos;
                })) << compiled.error().why;
                continue;
            }
            const bool is_optional = path.string().contains("/optional/");
            if (is_optional && !compiled->not_enforced().empty()) continue;
            for (const auto& test : group.at("tests")) {
                Effort effort;
                const auto reasons = compiled->judge(test.at("data").dump(), effort);
                EXPECT_EQ(reasons.empty(), test.at("valid").get<bool>())
                    << test.at("description") << ": " << schema << " of " << test.at("data");
                ++judged;
            }
        }
    }
    EXPECT_GE(judged, GetParam().judged_min);
}

INSTANTIATE_TEST_SUITE_P(
    Drafts, JsonSchemaSuite,
    ::testing::Values(Draft{"draft4", "http://json-schema.org/draft-04/schema#", 700},
                      Draft{"draft6", "http://json-schema.org/draft-06/schema#", 850},
                      Draft{"draft7", "http://json-schema.org/draft-07/schema#", 1'000},
                      Draft{"draft2019-09", "https://json-schema.org/draft/2019-09/schema", 1'200},
                      Draft{"draft2020-12", "https://json-schema.org/draft/2020-12/schema", 1'200}),
    [](const auto& each) { return std::string(each.param.folder).substr(0, 9); });

}  // namespace
}  // namespace gavel::api
