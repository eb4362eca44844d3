#include "api/query.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gavel::api {
namespace {

using std::chrono::milliseconds;
using ::testing::ElementsAre;

constexpr std::string_view known[] = {"a", "b", "many"};
constexpr std::string_view repeatable[] = {"many"};

Result<Parameters, Problem> parse_parameters(std::string_view query) {
    return Parameters::parse(query, known, repeatable);
}

TEST(Parameters, AreDecoded) {
    const auto parameters = parse_parameters("a=x%20y%26&b&many=1&many=2&&");
    ASSERT_TRUE(parameters);
    EXPECT_EQ(*parameters->find("a"), "x y&");
    EXPECT_EQ(*parameters->find("b"), "");
    EXPECT_THAT(parameters->all("many"), ElementsAre("1", "2"));
}

TEST(Parameters, AreRefusedWhenUnknownRepeatedOrBadlyEncoded) {
    EXPECT_EQ(parse_parameters("c=1").error().code, ProblemCode::unknown_parameter);
    EXPECT_EQ(parse_parameters("A=1").error().code, ProblemCode::unknown_parameter);
    EXPECT_EQ(parse_parameters("a=1&a=1").error().code, ProblemCode::bad_parameter);
    EXPECT_EQ(parse_parameters("a=%ff").error().code, ProblemCode::bad_parameter);
    EXPECT_EQ(parse_parameters("a=%1").error().code, ProblemCode::bad_parameter);
    std::string many;
    for (int i = 0; i < 300; ++i) many += "many=1&";
    EXPECT_EQ(parse_parameters(many).error().code, ProblemCode::bad_parameter);
}

TEST(Parameters, HaveTypes) {
    EXPECT_EQ(*parse_parameters("a=17")->number("a"), 17U);
    EXPECT_EQ(*parse_parameters("")->number("a"), std::nullopt);
    EXPECT_FALSE(parse_parameters("a=-1")->number("a"));
    EXPECT_FALSE(parse_parameters("a=")->number("a"));
    EXPECT_EQ(*parse_parameters("a=2s")->duration("a", milliseconds(2'000)), milliseconds(2'000));
    EXPECT_FALSE(parse_parameters("a=2001ms")->duration("a", milliseconds(2'000)));
    EXPECT_FALSE(parse_parameters("a=2")->duration("a", milliseconds(2'000)));
    EXPECT_TRUE(*parse_parameters("a=true")->flag("a"));
    EXPECT_TRUE(*parse_parameters("a")->flag("a"));
    EXPECT_FALSE(*parse_parameters("a=false")->flag("a"));
    EXPECT_FALSE(*parse_parameters("")->flag("a"));
    EXPECT_FALSE(parse_parameters("a=yes")->flag("a"));
}

TEST(Parameters, GivePermissionOnlyInWords) {
    EXPECT_TRUE(*parse_parameters("a=true")->permission("a"));
    EXPECT_TRUE(*parse_parameters("a")->permission("a"));
    EXPECT_FALSE(*parse_parameters("a=false")->permission("a"));
    EXPECT_FALSE(*parse_parameters("")->permission("a"));
    EXPECT_FALSE(parse_parameters("a=")->permission("a"));
    EXPECT_TRUE(*parse_parameters("a=")->flag("a"));
}

TEST(Parameters, ThatAreUnknownAreNamedInWholeCharacters) {
    const std::string before(63, 'x');
    EXPECT_THAT(parse_parameters(before + "%C3%A9").error().detail,
                ::testing::HasSubstr(before + "'"));
}

TEST(Parameters, AreAtMost256) {
    std::string many;
    for (int i = 0; i < 256; ++i) many += "many=1&";
    EXPECT_TRUE(parse_parameters(many));
    EXPECT_FALSE(parse_parameters(many + "many=1"));
}

}  // namespace
}  // namespace gavel::api
