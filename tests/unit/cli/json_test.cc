#include "cli/common/json.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "cli/exit_code.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;
using test::run;
using testing::HasSubstr;

TEST(Json, KeepsEachNumberAsItWasWritten) {
    for (const std::string text :
         {"1e400", "-1E+400", "[0,-0,-0.0,1.0,1.10,1e2,1e-400]", "123456789012345678901234567890",
          R"({"a\"1e400":["1e400",{"b":-2e999,"c":{}},[]],"d":18446744073709551615})"}) {
        EXPECT_EQ(write_json(parse_json(text)), text);
    }
    const std::string digits(400, '9');
    EXPECT_EQ(write_json(parse_json(digits)), digits);
}

TEST(Json, IsLaidOutAlikeWhateverItsNumbersAre) {
    const std::string text = R"({"a":[1,{"b":{}}],"c":"é\n","d":[],"n":7})";
    std::string other = text;
    other.replace(other.find('7'), 1, "1e999");

    std::string expected = nlohmann::json::parse(text).dump(2);
    expected.replace(expected.find('7'), 1, "1e999");

    EXPECT_EQ(write_json(parse_json(other), 2), expected);
}

TEST(Json, IsDiscardedWhenItIsInvalid) {
    for (const std::string text :
         {"", "<html>17</html>", "{\"a\":1e400", "[1-2]", "[1e400 2]", "01", "1e400e1", "\"a",
          "\"\\", "-", "-inf", "0x1p9999", "01e400", "-.5e400", "[1.e400]", "1e+"}) {
        EXPECT_TRUE(parse_json(text).is_discarded()) << text;
        EXPECT_TRUE(find_json_error(text)) << text;
    }
}

TEST(Json, IsReadByEachCommandWhateverItsNumbersAre) {
    FakeServer server([](const FakeRequest& request) {
        const std::string value = R"("revision":5,"key":"a","value":{"n":1e400})";
        if (request.target.starts_with("/v1/watch")) {
            return FakeReply{.body = "event: put\ndata: {" + value + "}\nid: 5\n\n",
                             .content_type = "text/event-stream",
                             .stream = true};
        }
        return FakeReply{.body = R"({"items":[{)" + value + R"(}],"changes":[{)" + value +
                                 R"(}],"same":false,"from":null,"to":{)" + value + "}}"};
    });
    const std::vector<std::vector<std::string>> commands{
        {"ls"}, {"history", "a"}, {"diff", "a", "--from", "1"}, {"watch", "a", "--count", "1"}};
    for (auto arguments : commands) {
        for (const auto* format : {"table", "json", "jsonl"}) {
            arguments.insert(arguments.begin(), {"-o", format});
            const auto ran = run(arguments, {server.endpoint()});
            arguments.erase(arguments.begin(), arguments.begin() + 2);
            EXPECT_EQ(ran.code, exit_success) << arguments[0] << ' ' << format << ran.err;
            EXPECT_THAT(ran.out, HasSubstr("1e400")) << arguments[0] << ' ' << format;
        }
    }
}

TEST(Json, HasNullAsAValueLikeAnyOther) {
    FakeServer server([](const FakeRequest& request) {
        const std::string value = R"("revision":5,"key":"a","value":null)";
        if (request.target.starts_with("/v1/watch")) {
            return FakeReply{.body = "event: put\ndata: {" + value + "}\nid: 5\n\n",
                             .content_type = "text/event-stream",
                             .stream = true};
        }
        return FakeReply{.body = R"({"items":[{)" + value + R"(}],"changes":[{)" + value + "}]}"};
    });
    const std::vector<std::vector<std::string>> commands{
        {"ls"},
        {"history", "a"},
        {"watch", "a", "--count", "1"},
        {"-o", "value", "watch", "a", "--count", "1"}};
    for (const auto& arguments : commands) {
        const auto ran = run(arguments, {server.endpoint()});
        EXPECT_EQ(ran.code, exit_success) << arguments[0] << ran.err;
        EXPECT_THAT(ran.out, HasSubstr("null")) << arguments[0];
    }
}

}  // namespace
}  // namespace gavel::cli
