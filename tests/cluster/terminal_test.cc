#include <gmock/gmock.h>
#include <pty.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>

#include "tests/cluster/cluster.h"
#include "tests/support/paths.h"

namespace gavel::test {
namespace {

using testing::HasSubstr;
using testing::Not;

// What `gavel` prints on a terminal of its own, under /bin/sh.
std::string on_a_terminal(const std::string& script, const std::string& typed = "") {
    int terminal = -1;
    const pid_t pid = ::forkpty(&terminal, nullptr, nullptr, nullptr);
    if (pid == 0) {
        ::unsetenv("NO_COLOR");
        ::setenv("TERM", "xterm", 1);
        ::execl("/bin/sh", "sh", "-c", script.c_str(), nullptr);
        ::_exit(127);
    }
    EXPECT_EQ(::write(terminal, typed.data(), typed.size()), std::ssize(typed));
    std::string shown;
    std::array<char, 4096> piece{};
    // Once the other side is closed the terminal has an error, not an end.
    for (ssize_t got = 0; (got = ::read(terminal, piece.data(), piece.size())) > 0;) {
        shown.append(piece.data(), static_cast<std::size_t>(got));
    }
    ::close(terminal);
    int status = 0;
    ::waitpid(pid, &status, 0);
    std::erase(shown, '\r');
    return shown;
}

TEST(ClusterTerminal, ShowsColoursAndNothingElseDoes) {
    RunningCluster cluster;
    const std::string gavel =
        program("gavel") + " --endpoint=http://127.0.0.1:" + std::to_string(cluster.port(0)) + " ";
    const std::string members = gavel + "member ls", unknown = gavel + "get no/such/key";

    EXPECT_THAT(on_a_terminal(members), HasSubstr("\x1b[32mvoter, leader\x1b[0m"));
    EXPECT_THAT(on_a_terminal(unknown), HasSubstr("\x1b[1;31mgavel:\x1b[0m key-not-found"));
    for (const std::string without : {"NO_COLOR=1 ", "TERM=dumb "}) {
        EXPECT_THAT(on_a_terminal(without + members), HasSubstr("voter, leader"));
        EXPECT_THAT(on_a_terminal(without + members), Not(HasSubstr("\x1b")));
        EXPECT_THAT(on_a_terminal(without + unknown), Not(HasSubstr("\x1b")));
    }
    EXPECT_THAT(on_a_terminal(members + " | cat"), Not(HasSubstr("\x1b")));
    EXPECT_THAT(on_a_terminal(members + " -o json"), Not(HasSubstr("\x1b")));
    EXPECT_THAT(on_a_terminal(unknown + " 2>&1 | cat"), Not(HasSubstr("\x1b")));
    EXPECT_THAT(on_a_terminal(unknown + " | cat"), HasSubstr("\x1b[1;31mgavel:"))
        << "messages have a stream of their own";
}

// Scripts of bash with job control, as somebody types them.
class ClusterJob : public testing::Test {
protected:
    std::string shown_by(const std::string& script, const std::string& typed = "") {
        std::ofstream(cluster_.folder() / "job") << R"(set -m
await() { for i in $(seq 500); do eval "$1" && return; sleep 0.02; done; return 1; }
export -f await
pager() { read -r line; read -r key </dev/tty; touch paged; cat; }
)" << script;
        return on_a_terminal(
            "cd '" + cluster_.folder().string() + "'; PATH='" + program("") +
                "':$PATH GAVEL_ENDPOINTS=127.0.0.1:" + std::to_string(cluster_.port(0)) +
                " exec env --default-signal bash job",
            typed);
    }

    RunningCluster cluster_{1};
};

TEST_F(ClusterJob, UnderTwoLocksTakesTurnsWithAPager) {
    EXPECT_THAT(shown_by(R"(gavel lock a -- gavel lock b -- bash -c '
        echo page; await "test -e paged" && read -r word && echo "got $word"' | pager)",
                         "q\nhello\n"),
                HasSubstr("got hello"));
}

TEST_F(ClusterJob, LetsAPagerOfItsStandardErrorHaveTheTerminal) {
    EXPECT_THAT(shown_by(R"(gavel lock a -- bash -c '
        echo page >&2; await "test -e paged" && echo went $((1)) on >&2' 2>&1 >/dev/null | pager)",
                         "q\n"),
                HasSubstr("went 1 on"));
}

TEST_F(ClusterJob, ThatIsWokenAloneKeepsItsLock) {
    EXPECT_THAT(shown_by(R"(
        gavel lock a --ttl 2s -- bash -c 'echo $$ >pid; kill -STOP $$; await "test -e over"'
        kill -CONT $(<pid)
        gavel lock a --timeout 3s -- true; echo "rival: $?"
        touch over; kill -CONT %1; wait)"),
                HasSubstr("rival: 124"));
}

}  // namespace
}  // namespace gavel::test
