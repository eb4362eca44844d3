#include "api/query.h"
#include "api/request_input.h"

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

TEST(Parameters, HaveASpaceForAPlusSign) {
    EXPECT_EQ(*parse_parameters("a=team+a%2Bb")->find("a"), "team a+b");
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

// Reads the parameter "a" with a method of RequestReader.
template <class Method, class... Bounds>
auto read_parameter(std::string_view query, Method method, Bounds... bounds) {
    const Parameters parameters = *parse_parameters(query);
    RequestReader request(parameters);
    return request.result((request.*method)("a", bounds...));
}

TEST(Parameters, HaveTypes) {
    const auto number = [](const char* query) {
        return read_parameter(query, &RequestReader::number);
    };
    const auto duration = [](const char* query) {
        return read_parameter(query, &RequestReader::duration, milliseconds(0),
                              milliseconds(2'000));
    };
    const auto flag = [](const char* query) { return read_parameter(query, &RequestReader::flag); };
    EXPECT_EQ(*number("a=17"), 17U);
    EXPECT_EQ(*number(""), std::nullopt);
    EXPECT_FALSE(number("a=-1"));
    EXPECT_FALSE(number("a="));
    EXPECT_EQ(*duration("a=2s"), milliseconds(2'000));
    EXPECT_FALSE(duration("a=2001ms"));
    EXPECT_FALSE(duration("a=2"));
    EXPECT_TRUE(*flag("a=true"));
    EXPECT_TRUE(*flag("a"));
    EXPECT_TRUE(*flag("a="));
    EXPECT_FALSE(*flag("a=false"));
    EXPECT_FALSE(*flag(""));
    EXPECT_FALSE(flag("a=yes"));
}

TEST(Parameters, GivePermissionOnlyInWords) {
    const auto permission = [](const char* query) {
        return read_parameter(query, &RequestReader::permission);
    };
    EXPECT_TRUE(*permission("a=true"));
    EXPECT_TRUE(*permission("a"));
    EXPECT_FALSE(*permission("a=false"));
    EXPECT_FALSE(*permission(""));
    EXPECT_FALSE(permission("a="));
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
