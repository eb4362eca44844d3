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

bool is_rehearsal(const FakeRequest& request) {
    return request.method == "POST" &&
           nlohmann::json::parse(request.body).at("if").at(0).at("revision") != 0;
}

// Imports the key "a" and one with a name of this length.
NameImport import_name_of(std::size_t length, const std::string& flag = "--overwrite") {
    const FakeServer server([](const FakeRequest& request) {
        if (is_rehearsal(request)) return FakeReply{.body = R"({"failed":0})"};
        return FakeReply{};
    });
    const gavel::test::ScratchFile file(R"([{"key":"a"},{"key":")" + std::string(length, 'z') +
                                        R"("}])");
    NameImport result{test::run(
        {"--exit-codes", "distinct", "import", "consul", file.path(), flag, "--allow-partial"},
        {server.endpoint()})};
    for (const FakeRequest& request : server.requests("POST")) {
        if (is_rehearsal(request)) continue;
        auto& batch = result.batches.emplace_back();
        const auto transaction = nlohmann::json::parse(request.body);
        for (const auto& condition : transaction.at("if"))
            batch.push_back(condition.at("key").get<std::string>().size());
    }
    return result;
}

using NameBatches = std::vector<std::vector<std::size_t>>;

TEST(ImportNames, MayHave2048Bytes) {
    EXPECT_EQ(import_name_of(2'048).batches, (NameBatches{{1, 2'048}}));
    EXPECT_EQ(import_name_of(2'049).ran.code, exit_invalid);
}

TEST(ImportNames, AreNeverSkippedOrSuggestedForSkippingWithoutAWarning) {
    const NameImport skipped = import_name_of(2'049, "--skip-unfit");
    EXPECT_EQ(skipped.batches, (NameBatches{{1}}));
    EXPECT_THAT(skipped.ran.err, HasSubstr("unusable"));
    EXPECT_THAT(import_name_of(2'049).ran.err, HasSubstr("unusable"));
}

}  // namespace
}  // namespace gavel::cli
