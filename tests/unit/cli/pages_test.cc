#include <gmock/gmock.h>

#include <algorithm>
#include <fstream>
#include <regex>
#include <set>
#include <sstream>

#include "cli/app.h"
#include "cli/arguments/manual.h"
#include "tests/support/paths.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using test::run;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;

std::string page() {
    std::ostringstream text;
    text << std::ifstream(gavel::test::source_folder() + "/docs/cli.md").rdbuf();
    return text.str();
}

std::set<std::string> long_flags(const CommandNode& command) {
    std::set<std::string> flags;
    for (const auto& option : command.options) flags.insert(option.flags.back());
    for (const auto& nested : command.commands) flags.merge(long_flags(nested));
    if (!command.details.child_mark.empty()) flags.insert(std::string(command.details.child_mark));
    return flags;
}

TEST(CliPage, NamesNoOptionThatThereIsNot) {
    const auto tree = describe_gavel();
    std::set<std::string> known = long_flags(tree);
    known.insert("--version");  // It stands for a command, so the parser does not know it.
    const std::string text = page();
    const std::regex flag("`[^`\n]*`|\n\\$ (?:[^\n]*=\\$\\()?gavel [^\n]*");
    const std::regex word("[ `](--[a-z][a-z-]*)");
    for (std::sregex_iterator at(text.begin(), text.end(), flag), end; at != end; ++at) {
        std::string span = at->str();
        for (const std::string mark : {" -- ", " --exec "}) {  // Of the user's own command.
            if (span.find(mark) != std::string::npos) span.erase(span.find(mark) + mark.size());
        }
        if (span.starts_with("`gaveld") || span.starts_with("`cmake")) continue;
        for (std::sregex_iterator each(span.begin(), span.end(), word); each != end; ++each) {
            EXPECT_THAT(known, Contains((*each)[1].str())) << span;
        }
    }
}

TEST(Manual, HasAPageOnEachCommandWithAllOfItsOptions) {
    const auto tree = describe_gavel();
    const auto pages = manual_pages(tree);
    ASSERT_EQ(pages.size(), tree.commands.size() + 1);
    for (std::size_t i = 0; i < tree.commands.size(); ++i) {
        const auto& command = tree.commands[i];
        const auto& [file, text] = pages[i + 1];
        EXPECT_EQ(file, "gavel-" + command.name() + ".1");
        for (auto flag : long_flags(command)) {
            if (flag == "--help") continue;
            flag = std::regex_replace(flag, std::regex("-"), "\\-");
            EXPECT_THAT(text, HasSubstr(flag)) << file;
        }
        EXPECT_THAT(pages[0].text, HasSubstr("gavel\\-" + command.name() + "(1)"));
        EXPECT_THAT(text, Not(HasSubstr("\n\n"))) << "an empty line is a request of its own";
    }
}

TEST(Manual, SaysOfTheDoctorWhatItsExitCodesAre) {
    const auto pages = manual_pages(describe_gavel());
    const auto doctor = std::ranges::find(pages, std::string("gavel-doctor.1"), &NamedPage::file);
    ASSERT_NE(doctor, pages.end());
    // A warning is no problem, and alone it is no failure either.
    EXPECT_THAT(doctor->text, HasSubstr("Warnings and notes do not count as problems"));
    EXPECT_THAT(doctor->text, HasSubstr("1 if it has problems, 125 if no member responds"));
    EXPECT_THAT(pages[0].text, HasSubstr("doctor: a problem was found"));
}

TEST(Manual, DescribesWhatIsThere) {
    for (const auto& command : describe_gavel().commands) {
        EXPECT_NE(command.help, "") << command.path;
        for (const auto* list : {&command.options, &command.arguments}) {
            for (const auto& parameter : *list) EXPECT_NE(parameter.help, "") << command.path;
        }
        for (const auto& nested : command.commands) EXPECT_NE(nested.help, "") << nested.path;
    }
    EXPECT_EQ(run({"__manual", "/nowhere"}).code, 125);
}

}  // namespace
}  // namespace gavel::cli
