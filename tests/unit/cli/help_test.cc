#include "cli/arguments/help.h"

#include <gmock/gmock.h>

#include <sstream>

#include "cli/arguments/completion.h"
#include "cli/exit_code.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using test::run;
using testing::HasSubstr;

TEST(Help, ListsEveryCommandInAGroup) {
    const std::string help = run({"--help"}).out;
    EXPECT_THAT(help, HasSubstr("\nKey commands:\n  get "));
    for (const auto& command : describe_gavel().commands)
        EXPECT_THAT(help, HasSubstr("\n  " + command.name() + ' '));
}

TEST(Help, HasACompleteUsageLine) {
    EXPECT_THAT(run({"--help"}).out, HasSubstr("Usage: gavel COMMAND [OPTIONS]\n"));
    EXPECT_THAT(run({"restart", "--help"}).out,
                HasSubstr("Usage: gavel restart [OPTIONS] -- COMMAND [ARGUMENT…]\n"));
    EXPECT_THAT(run({"member", "add", "--help"}).out,
                HasSubstr("Usage: gavel member add NAME --peer-address HOST:PORT [OPTIONS]\n"));
    EXPECT_THAT(run({"access", "can", "--help"}).out, HasSubstr("(one of: read, write, "));
}

void expect_examples_to_parse(const CommandNode& command) {
    std::istringstream lines{std::string(command.details.examples)};
    for (std::string line; std::getline(lines, line);) {
        auto words = split_command_line(line).words;
        words.erase(words.begin());
        // The variable is checked after parsing, so no example is executed.
        std::ostringstream output;
        run_gavel(words, {.out = output, .err = output, .exit_codes = "invalid"});
        EXPECT_THAT(output.str(), HasSubstr("GAVEL_EXIT_CODES must be")) << line;
    }
    for (const auto& nested : command.commands) expect_examples_to_parse(nested);
}

TEST(Help, HasExamplesThatParse) {
    EXPECT_THAT(run({"put", "--help"}).out, HasSubstr("\nExamples:\n  gavel put "));
    expect_examples_to_parse(describe_gavel());
}

TEST(Help, ExplainsHowToRestoreABackup) {
    const std::string command = "gaveld recover --backup FILE --make-cluster";
    for (const auto& ran : {run({"restore", "a.backup"}), run({"snapshot", "restore", "a"})}) {
        EXPECT_EQ(ran.code, exit_usage);
        EXPECT_THAT(ran.err, HasSubstr(command));
    }
    for (const auto& ran : {run({"help", "restore"}), run({"backup", "--help"})}) {
        EXPECT_EQ(ran.code, exit_success);
        EXPECT_THAT(ran.out, HasSubstr(command));
    }
}

}  // namespace
}  // namespace gavel::cli
