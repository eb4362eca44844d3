#include "cli/output/streams.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <sstream>
#include <string>

#include "base/utf8.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

TEST(EscapeForTerminal, EscapesControlsAndInvalidBytes) {
    EXPECT_EQ(escape_for_terminal("\x1b]0;title\a"), R"(\x1b]0;title\x07)");
    EXPECT_EQ(escape_for_terminal("a\rb\b"), R"(a\x0db\x08)");
    EXPECT_EQ(escape_for_terminal("\xC2\x9BJ\x7F"), R"(\u009bJ\u007f)");
    EXPECT_EQ(escape_for_terminal("\x9BJ\xFF"), R"(\x9bJ\xff)");
    EXPECT_EQ(escape_for_terminal(std::string(1, '\0')), R"(\x00)");
}

TEST(EscapeForTerminal, KeepsTextTabsAndLineEnds) {
    const std::string text = "grün\t€ \\x1b\r\nnext\n";
    EXPECT_EQ(escape_for_terminal(text), text);
}

TEST(EscapeForTerminal, KeepsTheMeaningOfJson) {
    const nlohmann::json document{{"k\xC2\x9D", "\x1b[2J\xC2\x9B\x7F\r"}};
    const std::string shown = escape_for_terminal(document.dump(2));

    EXPECT_EQ(shown.find_first_of("\xC2\x7F"), std::string::npos);
    EXPECT_EQ(nlohmann::json::parse(shown), document);
}

TEST(TerminalFilter, PassesOnlyVerbatimTextUnchanged) {
    std::ostringstream stream;
    {
        const TerminalFilter filter(stream);
        stream << Verbatim{"\x1b[1m"} << "\x1b[1m" << '\a' << "\xC2"
               << "\x9B" << std::flush;
    }
    stream << '\a';

    EXPECT_EQ(stream.str(), "\x1b[1m\\x1b[1m\\x07\\xc2\\x9b\a");
}

TEST(TerminalFilter, EscapesBidirectionalControlsEvenInVerbatimText) {
    std::string text = "€";
    append_utf8(text, 0x202E);
    append_utf8(text, 0x2066);
    std::ostringstream stream;
    {
        const TerminalFilter filter(stream);
        stream << text << Verbatim{text};
    }
    stream << Verbatim{text};

    EXPECT_EQ(stream.str(), "€\\u202e\\u2066€\\u202e\\u2066" + text);
}

TEST(TerminalFilter, ReportsAFailedWriteAlsoAfterItIsRemoved) {
    std::stringbuf read_only(std::ios::in);
    std::ostream stream(&read_only);
    {
        const TerminalFilter filter(stream);
        stream << "text";
    }
    EXPECT_TRUE(stream.bad());
}

TEST(TerminalFilter, AppliesToAValueOnATerminalButNotInAPipe) {
    const std::string value = "\x1b[31mred\xFF\n";
    const test::FakeServer server(
        [&](const test::FakeRequest&) { return test::FakeReply{.body = value}; });

    for (const char* format : {"table", "value"}) {
        const std::vector<std::string> get{"-o", format, "get", "a"};
        EXPECT_EQ(test::run(get, {server.endpoint()}, true).out, "\\x1b[31mred\\xff\n");
        EXPECT_EQ(test::run(get, {server.endpoint()}, false).out, value);
    }
}

}  // namespace
}  // namespace gavel::cli
