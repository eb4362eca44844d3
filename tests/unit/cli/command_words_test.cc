#include <gmock/gmock.h>

#include <sstream>

#include "cli/common/text.h"
#include "cli/exit_code.h"
#include "cli/output/render.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using test::run;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

CommandWords words_of(const std::vector<std::string>& arguments) {
    try {
        return read_gavel_words(arguments);
    } catch (const CommandFailure& failure) {
        return {.own = {failure.message}};
    }
}

TEST(CommandWords, EndAtTheSeparatorOfTheChildCommand) {
    const auto lock = words_of({"--endpoint", "a:1", "lock", "x", "--", "sh", "--", "-c"});
    EXPECT_THAT(lock.own, ElementsAre("--endpoint", "a:1", "lock", "x"));
    EXPECT_THAT(lock.command, ElementsAre("sh", "--", "-c"));
    EXPECT_THAT(words_of({"watch", "a/", "--exec", "make", "--exec"}).command,
                ElementsAre("make", "--exec"));
    EXPECT_THAT(words_of({"put", "lock", "--", "-5"}).command, IsEmpty());
    EXPECT_THAT(words_of({"wait", "lock", "a", "b"}).command, IsEmpty());
}

TEST(CommandWords, OfALockNeedNoSeparator) {
    const auto lock =
        words_of({"lock", "--ttl", "5s", "a", "--shared", "-o", "json", "ls", "--ttl", "--help"});

    EXPECT_THAT(lock.own, ElementsAre("lock", "--ttl", "5s", "a", "--shared", "-o", "json"));
    EXPECT_THAT(lock.command, ElementsAre("ls", "--ttl", "--help"));
}

TEST(CommandWords, RunNoProgramIfTheUserMeantLocks) {
    EXPECT_THAT(run({"lock", "release", "true"}).err, HasSubstr("did you mean 'locks release'?"));
    EXPECT_THAT(words_of({"lock", "release", "--", "true"}).command, ElementsAre("true"));
}

TEST(CommandWords, HaveAliasesOnlyInThePositionOfACommand) {
    EXPECT_THAT(words_of({"members", "remove", "list"}).own, ElementsAre("member", "rm", "list"));
    EXPECT_THAT(words_of({"set", "help", "del"}).own, ElementsAre("put", "help", "del"));
    EXPECT_THAT(words_of({"quota", "set"}).own, ElementsAre("quota", "set"));
    EXPECT_THAT(run({"member", "remvoe"}).err, HasSubstr("did you mean 'member rm'?"));
}

TEST(FirstContact, GetsHelpOrTheVersion) {
    EXPECT_EQ(run({"--version"}).out, run({"version"}).out);
    EXPECT_EQ(run({"help"}).out, run({"--help"}).out);
    EXPECT_EQ(run({"help", "member", "rm"}).out, run({"member", "rm", "--help"}).out);
    EXPECT_EQ(run({"help", "lock", "a", "--", "false"}).out, run({"lock", "--help"}).out);
    EXPECT_EQ(run({"help", "nonsense"}).code, exit_usage);

    for (const char* group : {"member", "quota", "schema", "session"}) {
        const auto bare = run({group});
        EXPECT_EQ(bare.code, exit_usage);
        EXPECT_EQ(bare.err, run({group, "--help"}).out);
    }
    EXPECT_EQ(run({}).code, exit_usage);
    EXPECT_EQ(run({}).err, run({"--help"}).out);
}

TEST(NarrowTerminal, GetsEveryColumnInFurtherTables) {
    Table table({"KEY", "VALUE", "AUTHOR"});
    table.add({"a", "a long value", "ann"});
    std::ostringstream narrow;
    std::ostringstream exact;

    table.print(narrow, false, 24);
    table.print(exact, false, 25);

    EXPECT_EQ(narrow.str(), "KEY  VALUE\na    a long value\n\nKEY  AUTHOR\na    ann\n");
    EXPECT_EQ(exact.str(), "KEY  VALUE         AUTHOR\na    a long value  ann\n");
}

TEST(NarrowTerminal, GetsHelpThatIsWrappedAtSpaces) {
    EXPECT_EQ(wrapped("one two three\n  --flag   does a thing\n\n", 12),
              "one two\nthree\n  --flag\n      does a\n      thing\n\n");
    EXPECT_EQ(wrapped("  --a-very-long-flag and more\n", 4), "  --a-very-long-flag and more\n");
}

}  // namespace
}  // namespace gavel::cli
