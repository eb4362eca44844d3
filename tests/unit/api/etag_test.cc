#include "api/etag.h"

#include <gtest/gtest.h>

namespace gavel::api {
namespace {

using statemachine::Precondition;
using Kind = Precondition::Kind;

Precondition condition(const std::string* if_match, const std::string* if_none_match) {
    const auto parsed = parse_precondition(if_match, if_none_match);
    EXPECT_TRUE(parsed);
    return parsed ? *parsed : Precondition{};
}

TEST(EntityTag, IsTheQuotedRevision) { EXPECT_EQ(etag(17), "\"17\""); }

TEST(EntityTags, AreAListOrAStar) {
    EXPECT_EQ(*parse_if_none_match("*"), (Precondition{Kind::absent, {}}));
    EXPECT_EQ(*parse_if_none_match(" \"1\" , W/\"2\",,\"3\" "),
              (Precondition{Kind::none_matches, {1, 2, 3}}));
}

TEST(EntityTags, AreRefusedWhenTheyAreNotQuoted) {
    for (const auto* text : {"", " ", ",", "17", "\"17", "17\"", "\"1\" \"2\"", "* , \"1\"", "**",
                             "w/\"1\"", "W/1", "\"1\";"}) {
        EXPECT_FALSE(parse_if_match(text)) << text;
    }
}

TEST(EntityTags, AreAtMost128) {
    std::string many;
    for (int i = 0; i < 128; ++i) many += "\"1\",";
    EXPECT_TRUE(parse_if_match(many));
    EXPECT_FALSE(parse_if_match(many + "\"1\""));
}

TEST(EntityTags, CompareStronglyForIfMatchAndWeaklyForIfNoneMatch) {
    EXPECT_EQ(*parse_if_match("W/\"5\", \"6\""), (Precondition{Kind::matches, {6}}));
    EXPECT_EQ(*parse_if_none_match("W/\"5\", \"6\""), (Precondition{Kind::none_matches, {5, 6}}));
}

TEST(EntityTags, OfSomebodyElseMatchNothing) {
    EXPECT_EQ(*parse_if_match("\"abc\", \"007\""), (Precondition{Kind::matches, {}}));
    EXPECT_EQ(*parse_if_none_match("\"abc\", \"007\""), (Precondition{Kind::none_matches, {}}));
}

TEST(Precondition, IsMadeOfTheConditionalFields) {
    const std::string star = "*", list = "\"5\", W/\"6\", \"x\"";
    EXPECT_EQ(condition(nullptr, nullptr), Precondition{});
    EXPECT_EQ(condition(&star, nullptr), (Precondition{Kind::present, {}}));
    EXPECT_EQ(condition(nullptr, &star), (Precondition{Kind::absent, {}}));
    EXPECT_EQ(condition(&list, nullptr), (Precondition{Kind::matches, {5}}));
    EXPECT_EQ(condition(nullptr, &list), (Precondition{Kind::none_matches, {5, 6}}));
}

TEST(Precondition, OfOnlyForeignTagsCanNeverHold) {
    const std::string foreign = "W/\"5\", \"abc\"";
    EXPECT_EQ(condition(&foreign, nullptr), (Precondition{Kind::matches, {}}));
}

TEST(Precondition, OfBothFieldsHoldsWhereEachDoes) {
    const std::string these = R"("1", "2", "3")";
    const std::string but_not = R"(W/"2", "4")";

    const auto both = parse_precondition(&these, &but_not);

    ASSERT_TRUE(both);
    EXPECT_EQ(both->kind, statemachine::Precondition::Kind::matches);
    EXPECT_EQ(both->revisions, (std::vector<statemachine::Revision>{1, 3}));
}

}  // namespace
}  // namespace gavel::api
