#include <gmock/gmock.h>

#include <string>
#include <string_view>
#include <vector>

#include "api/json/document.h"
#include "api/json/value_validation.h"
#include "base/value_syntax.h"

namespace gavel::api {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Returns the documents as JSON, separated by blanks, or the error.
std::string converted(const Result<Document, Unfit>& document) {
    if (!document) return document.error().why;
    std::string text;
    for (const auto& root : document->roots)
        text += (text.empty() ? "" : " ") + document->to_json(root);
    return text;
}
std::string from_yaml(std::string_view text) { return converted(read_yaml(text)); }
std::string from_toml(std::string_view text) { return converted(read_toml(text)); }

auto refused_at(int line, const char* about) {
    return AllOf(HasSubstr(about), EndsWith("(line " + std::to_string(line) + ")"));
}

std::string copies_of(std::string_view piece, std::size_t count) {
    std::string text;
    while (count-- > 0) text += piece;
    return text;
}

std::vector<std::string> port_violations(std::string_view type, std::string_view value) {
    const auto schema = JsonSchema::compile(R"({"type":"object","properties":{
        "port":{"type":"integer"}, "a/b":{"$ref":"#"}, "hosts":{"items":{"$ref":"#"}}}})");
    Effort effort;
    std::vector<std::string> found;
    for (const auto& reason : validate_typed_value(*schema, type, value, effort))
        found.push_back(reason.pointer + ' ' + reason.text);
    return found;
}

TEST(Yaml, ScalarsHaveTheTypesOfTheCoreSchema) {
    EXPECT_EQ(from_yaml("[no, on, Yes, 22:22, 2027-01-08, 1_000, 1.2.3, 0b1, '1', 0x, ., 1e, -]"),
              R"(["no","on","Yes","22:22","2027-01-08","1_000","1.2.3","0b1","1","0x",".","1e",)"
              R"("-"])");
    EXPECT_EQ(from_yaml("[True, FALSE, ~, Null, 0755, 0o17, 0xfF, +1, -0, 1., .5, -1E+3, 1.10]"),
              "[true,false,null,null,755,15,255,1,-0,1.0,0.5,-1E+3,1.10]");
    EXPECT_EQ(from_yaml("on: \n200: |\n  1\n"), R"({"on":null,"200":"1\n"})");
    for (const char* number : {".inf", "-.Inf", ".nan", "0x10000000000000000"})
        EXPECT_THAT(from_yaml(std::string("a:\n- ") + number), refused_at(2, "number"));
}

TEST(Yaml, StandardTagsSetTheTypeAndOthersAreIgnored) {
    EXPECT_EQ(from_yaml("[!!str 1, !!int '2', !!float 3, ! 4, !Ref 5, !reference [6]]"),
              R"(["1",2,3,"4","5",[6]])");
    EXPECT_THAT(from_yaml("!!int x"), refused_at(1, "!!int"));
    EXPECT_THAT(from_yaml("%YAML 1.2\n%TAG ! x\n---\n"), refused_at(2, "%TAG"));
    EXPECT_EQ(from_yaml("%YAML 1.2\n---\nimage: app:%TAG%"), R"({"image":"app:%TAG%"})");
}

TEST(Yaml, KeysAreUniqueScalars) {
    EXPECT_THAT(from_yaml("a: 1\nb: 2\n'a': 3"), refused_at(3, "'a' twice"));
    EXPECT_THAT(from_yaml("<<: {}\n<<: {}"), refused_at(2, "'<<' twice"));
    EXPECT_THAT(from_yaml("a: 1\nb: {{ name }}"), refused_at(2, "not a scalar"));
    EXPECT_EQ(from_yaml("&k a: {*k : *k}"), R"({"a":{"a":"a"}})");
}

TEST(Yaml, OwnKeysWinOverMergedOnesAndEarlierSourcesOverLaterOnes) {
    EXPECT_EQ(from_yaml("- &a {x: 1, y: 1}\n- &b {y: 2, z: 2}\n- {<<: [*a, *b], x: 3, '<<': 4}"),
              R"([{"x":1,"y":1},{"y":2,"z":2},{"x":3,"<<":4,"y":1,"z":2}])");
    EXPECT_EQ(from_yaml("- &b {x: 1}\n- !!merge <<: *b"), R"([{"x":1},{"x":1}])");
    EXPECT_THAT(from_yaml("a: 1\n<<: 2"), refused_at(2, "mapping"));
}

TEST(Yaml, EmptyDocumentsAreSkippedUnlessThereIsNoOther) {
    EXPECT_EQ(from_yaml("---\n---\na: 1\n---\n# none\n---\nnull\n---\n"), R"({"a":1} null)");
    for (const char* text : {"", "# none\n", "---\n"}) EXPECT_EQ(from_yaml(text), "null");
    EXPECT_EQ(from_yaml({}), "null");
}

TEST(Yaml, AnAliasNeedsAFinishedAnchorInItsDocument) {
    EXPECT_THAT(from_yaml("- &a 1\n- &a [*a]"), refused_at(2, "alias"));
    EXPECT_THAT(from_yaml("&a 1\n---\n*a"), refused_at(3, "alias"));
}

TEST(Yaml, NestingAndExpansionAreLimited) {
    const auto nested = [](std::size_t levels, const char* inner = "") {
        return copies_of("[", levels) + inner + copies_of("]", levels);
    };
    EXPECT_EQ(from_yaml(nested(64)), nested(64));
    EXPECT_THAT(from_yaml(nested(500'000)), refused_at(1, "nested"));
    EXPECT_THAT(from_yaml("- &a " + nested(40) + "\n- " + nested(40, "*a")), HasSubstr("nested"));
    std::string laughs = "- &a0 lol\n";
    for (int level = 0; level < 30; ++level) {
        laughs += "- &a" + std::to_string(level + 1) + " [" +
                  copies_of("*a" + std::to_string(level) + ", ", 10) + "]\n";
    }
    EXPECT_THAT(from_yaml(laughs), refused_at(7, "aliases"));
    EXPECT_THAT(from_yaml(copies_of("- 1\n", Document::nodes_max)), HasSubstr("200000 values"));
}

TEST(Yaml, ASyntaxErrorGivesItsLine) {
    EXPECT_THAT(from_yaml("a:\r\n  b: 1\r\n\tc: 2\r\n"), refused_at(3, "not valid YAML"));
    EXPECT_THAT(from_yaml("a: 1\nb: 'x\nc: 2\n"), refused_at(4, "begins on line 2"));
    EXPECT_THAT(from_yaml("a: 1\nb: \x01"), refused_at(2, "not valid YAML"));
}

TEST(Toml, ValuesKeepTheirTypesAndDatesBecomeStrings) {
    EXPECT_EQ(from_toml("a = [0x10, 1e300, 0.1, true, 'é']\nb.c = 2027-01-08T22:00:00+01:00\n"
                        "[[d]]\ne = 2027-01-08\nf = 07:00:00\ng = \"\"\"x\\\n  é\"\"\""),
              R"({"a":[16,1e+300,0.1,true,"é"],"b":{"c":"2027-01-08T22:00:00+01:00"},)"
              R"("d":[{"e":"2027-01-08","f":"07:00:00","g":"xé"}]})");
    EXPECT_EQ(from_toml(""), "{}");
    EXPECT_THAT(from_toml("\na = nan"), refused_at(2, "number"));
}

TEST(Toml, ASyntaxErrorGivesItsLine) {
    for (const char* line : {"a = 2", "[=]", "é = 1", "b = é", "b = [}", "b = 1979-05-27T"})
        EXPECT_THAT(from_toml(std::string("a = 1\r\n") + line), refused_at(2, "not valid TOML"));
}

TEST(Toml, LongKeysAndManyTablesAreRefusedBeforeParsing) {
    const std::string key = copies_of("a.", 200'000) + 'a';
    for (const std::string& text :
         {key + " = 1", '[' + key + ']', R"(x = {b = """a"""", c = '\', )" + key + " = 1}",
          "x = " + copies_of("{a.a.a = ", 200), "x = " + copies_of("[", 200'000)})
        EXPECT_THAT(from_toml(text), refused_at(1, "nested"));
    EXPECT_THAT(from_toml(copies_of("[[a]]\n", 20'000)), refused_at(16'385, "table headers"));
    EXPECT_TRUE(
        read_toml("a = '" + key + "' # " + key + "\nb = [" + copies_of("[1.5],", 20'000) + "]"));
}

TEST(TypedValue, AViolationGivesTheLineWhateverTheLineEndingsAndByteOrderMark) {
    EXPECT_THAT(
        port_violations("application/yaml",
                        "\xEF\xBB\xBFport: 1\r\nhosts:\r\n- {}\r\n- a/b:\r\n    port: x\r\n"),
        ElementsAre(refused_at(5, "/hosts/1/a~1b/port ")));
    EXPECT_THAT(port_violations("application/toml",
                                "\xEF\xBB\xBFport = 1\r\n[[hosts]]\r\n[[hosts]]\r\nport = ''\r\n"),
                ElementsAre(refused_at(4, "/hosts/1/port ")));
    EXPECT_THAT(port_violations("text/yaml", "port: 1\n# caf\xE9"),
                ElementsAre(refused_at(2, "UTF-8")));
}

TEST(TypedValue, EveryDocumentMustBeValid) {
    EXPECT_THAT(port_violations("application/yaml", "port: 1\n---\nport: 2\n---\n"), IsEmpty());
    EXPECT_THAT(port_violations("application/yaml", "port: 1\n---\nport: x\n"),
                ElementsAre(refused_at(3, "/port ")));
    EXPECT_THAT(port_violations("application/yaml", ""), ElementsAre(refused_at(1, "object")));
}

TEST(TypedValue, TheUsualAliasesOfTheContentTypesAreRecognised) {
    for (const char* type : {"application/x-yaml", "Text/YAML ; charset=utf-8", "text/x-yaml",
                             "application/openapi+yaml"})
        EXPECT_EQ(syntax_of_type(type), ValueSyntax::yaml) << type;
    for (const char* type : {"application/toml", "application/x-toml", "text/x-toml"})
        EXPECT_EQ(syntax_of_type(type), ValueSyntax::toml) << type;
    for (const char* type : {"", "yaml", "image/yaml", "text/plain; x=+yaml"})
        EXPECT_EQ(syntax_of_type(type), ValueSyntax::none) << type;
}

}  // namespace
}  // namespace gavel::api
