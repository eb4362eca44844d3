#include "cli/common/json_view.h"

#include <gtest/gtest.h>

#include <array>
#include <nlohmann/json.hpp>

#include "base/prng.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/output/value.h"

namespace gavel::cli {
namespace {

// Draws valid JSON with odd spellings. Its numbers are those that the JSON library writes back.
class JsonDraw {
public:
    explicit JsonDraw(std::uint64_t seed) : prng_(seed) {}

    std::string value(int depth = 0) {
        const std::string blank = one_of({"", "", " ", "\n\t\r"});
        const std::uint64_t kind = prng_.below(depth < 4 ? 5 : 2);
        if (kind == 0) return blank + one_of({"0", "-7", "2.5", "1e+100", "true", "false", "null"});
        if (kind == 1) return string(prng_.below(30)) + blank;
        const bool is_object = kind > 2;
        std::string text = (is_object ? '{' : '[') + blank;
        for (std::uint64_t left = prng_.below(6); left > 0; --left) {
            if (is_object) text.append(string(prng_.below(3))).append(blank).append(":");
            text.append(value(depth + 1)).append(left > 1 ? "," : "");
        }
        return text + (is_object ? '}' : ']');
    }

    std::string damaged(std::string text) {
        const std::string piece =
            one_of({"", "\"", "\\", ",", ":", "]", "}", "{", "0", ".", "-", "\x1F", "\xFF", "d"});
        return text.replace(prng_.below(text.size()), prng_.below(2), piece);
    }

private:
    std::string one_of(std::initializer_list<const char*> choices) {
        return choices.begin()[prng_.below(choices.size())];
    }
    std::string string(std::uint64_t pieces) {
        std::string text = "\"";
        for (; pieces > 0; --pieces) {
            text += one_of({"a", "b", " ", "plain ascii text", "é", "😀", "\x7F", "\xC2\x9B", "\\n",
                            "\\\"", "\\\\", "\\/", "\\b", "\\u0061", "\\u001F", "\\ud83d\\uDE00"});
        }
        return text + '"';
    }

    Prng prng_;
};

TEST(JsonView, ReadsAndWritesAsTheJsonLibraryDoes) {
    for (std::uint64_t seed = 0; seed < 1'000; ++seed) {
        const std::string text = JsonDraw(seed).value();
        SCOPED_TRACE(text);
        const auto expected = nlohmann::json::parse(text);
        const JsonDocument document(text);
        std::string indented;
        document.root().write(indented, {.indent = 2});

        ASSERT_EQ(indented, expected.dump(2));
        ASSERT_EQ(parse_json(text), expected);
        ASSERT_EQ(write_json(expected), expected.dump());
        ASSERT_EQ(nlohmann::json::parse(document.root().compact()), expected);
        for (const JsonView name : document.root().names())
            ASSERT_EQ(document.root()[name.text()].text(), text_of(expected, name.text()));
    }
}

TEST(JsonView, RejectsWhatTheJsonLibraryRejects) {
    for (std::uint64_t seed = 0; seed < 3'000; ++seed) {
        JsonDraw draw(seed);
        const std::string text = draw.damaged(draw.value(2));
        const JsonDocument document(text);
        const bool is_accepted = document.root().exists() && !document.has_huge_number();
        ASSERT_EQ(is_accepted, nlohmann::json::accept(text)) << text;
    }
}

TEST(JsonView, GivesTheSameCellAsTheWholeValue) {
    for (std::uint64_t seed = 0; seed < 1'000; ++seed) {
        const std::string value = JsonDraw(seed).value();
        const auto tree = nlohmann::json::parse(value);
        const std::string whole = tree.is_string() ? tree.get<std::string>() : tree.dump();
        const std::size_t columns = 1 + seed % 40;
        ASSERT_EQ(value_cell(JsonDocument("{\"value\":" + value + '}').root(), columns),
                  shorten(printable(whole), columns))
            << value;
    }
}

TEST(JsonView, ReplacesAddsAndRemovesMembers) {
    const std::array<JsonMember, 3> changes{{{"d", "[ ]"}, {"a", "0"}, {"b", ""}}};
    std::string text;
    JsonDocument(R"({"d":1,"c":{"b":2},"b":3})").root().write(text, {}, changes);
    EXPECT_EQ(text, R"({"a":0,"c":{"b":2},"d":[ ]})");
}

TEST(JsonView, ReadsAnyDepth) {
    EXPECT_TRUE(parse_json(std::string(100'000, '[') + std::string(100'000, ']')).is_array());
}

}  // namespace
}  // namespace gavel::cli
