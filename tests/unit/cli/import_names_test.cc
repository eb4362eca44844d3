#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <string>

#include "cli/exit_code.h"
#include "tests/support/scratch_file.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;
using testing::HasSubstr;

struct NameImport {
    test::Ran ran{};
    std::vector<std::vector<std::size_t>> batches{};  // These are the lengths of the names written.
};

// Imports the key "a" and one with a name of this length. At level 0, the level is forbidden.
NameImport import_name_of(std::size_t length, int level, const std::string& flag = "--overwrite") {
    const FakeServer server([level](const FakeRequest& request) {
        if (request.target != "/v1/status") return FakeReply{};
        if (level == 0) return test::problem(403, "forbidden");
        return FakeReply{.body = nlohmann::json{{"format_level", level}}.dump()};
    });
    const gavel::test::ScratchFile file(R"([{"key":"a"},{"key":")" + std::string(length, 'z') +
                                        R"("}])");
    NameImport result{test::run({"--exit-codes", "distinct", "import", "consul", file.path(), flag},
                                {server.endpoint()})};
    for (const FakeRequest& request : server.requests("POST")) {
        auto& batch = result.batches.emplace_back();
        const auto transaction = nlohmann::json::parse(request.body);
        for (const auto& condition : transaction.at("if"))
            batch.push_back(condition.at("key").get<std::string>().size());
    }
    return result;
}

using NameBatches = std::vector<std::vector<std::size_t>>;

TEST(ImportNames, MayHave2048BytesFromLevel8) {
    EXPECT_EQ(import_name_of(2'048, 8).batches, (NameBatches{{2'048}, {1}}));
    EXPECT_EQ(import_name_of(2'049, 8).ran.code, exit_invalid);
}

TEST(ImportNames, MayHave400BytesBelowLevel8) {
    EXPECT_EQ(import_name_of(400, 7).batches, (NameBatches{{1, 400}}));

    const NameImport refused = import_name_of(401, 7);
    EXPECT_EQ(refused.ran.code, exit_invalid);
    EXPECT_THAT(refused.ran.err, HasSubstr("gavel upgrade"));
    EXPECT_THAT(refused.batches, testing::IsEmpty());
}

TEST(ImportNames, AreWrittenLongOnesFirstIfTheLevelCannotBeRead) {
    EXPECT_EQ(import_name_of(401, 0).batches, (NameBatches{{401}, {1}}));
}

TEST(ImportNames, AreNeverSkippedOrSuggestedForSkippingWithoutAWarning) {
    const NameImport skipped = import_name_of(2'049, 8, "--skip-unfit");
    EXPECT_EQ(skipped.batches, (NameBatches{{1}}));
    EXPECT_THAT(skipped.ran.err, HasSubstr("unusable"));
    EXPECT_THAT(import_name_of(2'049, 8).ran.err, HasSubstr("unusable"));
}

}  // namespace
}  // namespace gavel::cli
