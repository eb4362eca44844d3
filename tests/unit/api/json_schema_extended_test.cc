// What the extended dialect adds. json_schema_suite_test.cc checks the keywords themselves.

#include <gmock/gmock.h>

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "api/json/json_schema.h"
#include "api/json/pattern.h"

namespace gavel::api {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class ExtendedSchema : public ::testing::Test {
protected:
    using enum JsonSchema::Dialect;

    static std::string refusal(const std::string& text, JsonSchema::Dialect dialect = extended) {
        const auto schema = JsonSchema::compile(text, dialect);
        return schema ? "" : schema.error().why;
    }
    // Returns the first reason, or nothing if the value is valid.
    static std::string violation(const std::string& text, const std::string& value,
                                 JsonSchema::Dialect dialect = extended) {
        Effort effort;
        const auto reasons = JsonSchema::compile(text, dialect).value().judge(value, effort);
        return reasons.empty() ? "" : reasons.front().text;
    }
    static std::string joined(std::size_t count,
                              const std::function<std::string(const std::string&)>& part) {
        std::string text;
        for (std::size_t i = 0; i < count; ++i)
            text += (i == 0 ? "" : ",") + part(std::to_string(i));
        return text;
    }
};

TEST_F(ExtendedSchema, EnforcesWhatTheBasicDialectRejects) {
    const std::string draft_04 = R"({"$schema":"http://json-schema.org/draft-04/schema#",)";
    const std::string draft_07 = R"({"$schema":"http://json-schema.org/draft-07/schema#",)";
    struct Sample {
        std::string schema, valid, invalid;
    };
    const std::vector<Sample> samples{
        {draft_04 + R"("minimum":1})", "1", "0"},
        {R"({"minimum":1,"exclusiveMinimum":true})", "2", "1"},
        {draft_07 + R"("$ref":"#/definitions/a","maximum":1,"definitions":{"a":{}}})", "1", "2"},
        {draft_07 + R"("prefixItems":[{"type":"null"}]})", "[null]", "[1]"},
        {R"({"items":[{}],"additionalItems":false})", "[1]", "[1,2]"},
        {R"({"markdownDescription":"a","type":"null"})", "null", "1"},
        {R"({"allOf":[{"properties":{"a":{}}}],"unevaluatedProperties":false})", R"({"a":1})",
         R"({"b":1})"},
        {R"({"unevaluatedItems":false})", "[]", "[1]"},
        {R"({"$ref":"#a","$defs":{"a":{"$anchor":"a","type":"null"}}})", "null", "1"},
        {R"({"$ref":"../a.json#/b","$defs":{"a":{"$id":"../a.json","b":{"$ref":"#/c"},
             "c":{"type":"null"}}}})",
         "null", "1"},
        {R"x({"pattern":"^(?!a)"})x", R"("b")", R"("a")"},
    };
    for (const auto& [schema, valid, invalid] : samples) {
        SCOPED_TRACE(schema);
        EXPECT_NE(refusal(schema, basic), "");
        ASSERT_EQ(refusal(schema), "");
        EXPECT_EQ(violation(schema, valid), "");
        EXPECT_NE(violation(schema, invalid), "");
    }
}

TEST_F(ExtendedSchema, IsTheOnlyDialectThatEnforcesFormats) {
    const std::string schema = R"({"prefixItems":[{"format":"date"},{"format":"ipv4"},{}]})";

    EXPECT_EQ(violation(schema, R"(["2028-02-29","10.0.0.1","x"])"), "");
    EXPECT_THAT(violation(schema, R"(["2027-02-29"])"), HasSubstr("date"));
    EXPECT_EQ(violation(schema, R"(["2027-02-29"])", basic), "");
    EXPECT_THAT(JsonSchema::compile(schema).value().not_enforced(), IsEmpty());
    EXPECT_THAT(JsonSchema::compile(schema, basic).value().not_enforced(), SizeIs(2));
}

TEST_F(ExtendedSchema, ListsWhatItDoesNotEnforce) {
    const auto schema = JsonSchema::compile(R"({"title":"t","x-owner":"me","nullable":true,
        "items":{"format":"color"},"not":{"format":"color"}})");
    EXPECT_THAT(schema.value().not_enforced(),
                ElementsAre("format 'color' at '/items/format' and 1 more",
                            "keyword 'nullable' at '/nullable'"));

    const auto many = joined(1'000, [](const auto& i) { return "\"own" + i + "\":1"; });
    EXPECT_THAT(JsonSchema::compile('{' + many + '}').value().not_enforced(), SizeIs(101));
}

TEST_F(ExtendedSchema, RejectsAMisspeltKeywordAndNamesTheRightOne) {
    for (const auto& [wrong, right] : std::vector<std::pair<std::string, std::string>>{
             {"minimun", "minimum"},
             {"tpye", "type"},
             {"ref", "$ref"},
             {"min_length", "minLength"},
             {"maxLenght", "maxLength"},
             {"aditionalPropertie", "additionalProperties"},
             {"Required", "required"},
             {"descripton", "description"},
             {"max", "maximum"}}) {
        EXPECT_THAT(refusal("{\"" + wrong + "\":1}"), HasSubstr("'" + right + "'"));
    }
    EXPECT_EQ(refusal(R"({"id":1,"note":1,"example":1,"discriminator":1,"x-minimun":1})"), "");
}

TEST_F(ExtendedSchema, RejectsAReferenceWithoutExactlyOneTarget) {
    const std::string twice = R"("$defs":{"a":{"$id":"a"},"b":{"$id":"a","type":"null"}}})";

    EXPECT_THAT(refusal(R"({"$ref":"https://example.com/a"})"), HasSubstr("example.com/a"));
    EXPECT_NE(refusal(R"({"$ref":"#a"})"), "");
    EXPECT_NE(refusal(R"({"$dynamicRef":"#a"})"), "");
    EXPECT_NE(refusal(R"({"$ref":"a",)" + twice), "");
    EXPECT_EQ(refusal('{' + twice), "");
    EXPECT_EQ(refusal(R"({"$ref":"a","$defs":{"a":{"$id":"a"},"b":{"$id":"a"}}})"), "");
}

TEST_F(ExtendedSchema, NamesTheAllowedValues) {
    EXPECT_THAT(violation(R"({"enum":["warn",3,null]})", "1"), EndsWith(R"("warn", 3, null)"));
    EXPECT_THAT(violation(R"({"const":"a"})", "1"), EndsWith(R"("a")"));
    const auto many = joined(1'000, [](const auto& i) { return i; });
    EXPECT_THAT(violation("{\"enum\":[" + many + "]}", "-1"), EndsWith(" more"));
}

TEST_F(ExtendedSchema, CompilesAChainOfReferencesThatIsDeeperThanAStack) {
    const auto links = joined(25'000, [](const auto& i) {
        return '"' + i + R"(":{"$ref":"#/d/)" + std::to_string(std::stoi(i) + 1) + "\"}";
    });
    const std::string start = R"({"$ref":"#/d/0","d":{)" + links;

    EXPECT_THAT(violation(start + R"(,"25000":{}}})", "1"), HasSubstr("512"));
}

TEST_F(ExtendedSchema, LimitsWhatASmallTextCouldMultiply) {
    const auto ids = joined(4'096, [](const auto& i) { return R"({"$id":")" + i + "\"}"; });
    EXPECT_THAT(refusal("{\"allOf\":[" + ids + "]}"), HasSubstr("4096"));
    EXPECT_THAT(refusal(R"({"$id":")" + std::string(1'025, 'a') + "\"}"), HasSubstr("1024"));
    const auto patterns = joined(9, [](const auto&) { return R"({"pattern":".{32000}"})"; });
    EXPECT_THAT(refusal("{\"allOf\":[" + patterns + "]}"), HasSubstr("262144"));
    const auto long_name = R"({"properties":{")" + std::string(100'000, 'a') + R"(":{"not":1}}})";
    EXPECT_LT(refusal(long_name).size(), 1'000U);
}

TEST_F(ExtendedSchema, ChargesForTrackingEvaluatedItems) {
    const auto branches = joined(5'000, [](const auto&) { return "false"; });
    const auto items = joined(10'000, [](const auto&) { return "0"; });

    EXPECT_EQ(violation(R"({"unevaluatedItems":true,"anyOf":[)" + branches + ",true]}",
                        '[' + items + ']'),
              too_much_effort);
}

TEST(ExtendedPattern, LooksAheadAndBehind) {
    struct Sample {
        const char *pattern, *found, *not_found;
    };
    for (const auto& [text, found, not_found] :
         std::vector<Sample>{{"^(?!ab$).+", "abc", "ab"},
                             {R"(^(?=.*\d)(?=.*ä).{3}$)", "ä1x", "äxx"},
                             {"(?<=ab|ä)c", "äc", "bac"},
                             {"(?<!a)b", "abb", "ab"},
                             {"^(?:(?!--).)*$", "a-b-", "a--b"},
                             {"a(?=b(?!c)(?<=ab))", "abd", "abc"},
                             {R"(^(?!.*\bx\b))", "ax", "a x"},
                             {"^(?=a*?b?)(?=a{1,2}(?:bc)+$)", "aabcbc", "aacbcb"},
                             {R"(^(?<name>a)\${b}$)", "a${b}", "a$b"}}) {
        const auto pattern = Pattern::compile(text, Pattern::Syntax::extended);
        ASSERT_TRUE(pattern) << text;
        EXPECT_TRUE(pattern->is_found_in(found)) << text;
        EXPECT_FALSE(pattern->is_found_in(not_found)) << text;
    }
}

TEST(ExtendedPattern, TakesLinearTimeAndStopsAtItsLimit) {
    const auto pattern = Pattern::compile("(?=(a*)*b)(?<!(a+)+c)", Pattern::Syntax::extended);
    const std::string text(10'000, 'a');

    EXPECT_LE(pattern.value().search(text, UINT64_MAX).looks, (text.size() + 1) * pattern->price());
    EXPECT_LT(pattern->search(text, 100).looks, 200U);
}

}  // namespace
}  // namespace gavel::api
