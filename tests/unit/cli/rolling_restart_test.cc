#include <gmock/gmock.h>

#include <csignal>
#include <sstream>

#include "cli/restart/restart_steps.h"
#include "tests/unit/cli/fake_server.h"

namespace gavel::cli {
namespace {

// The server accepts every request, and names each new session s7.
struct RestartRig {
    test::FakeServer server{
        [](const test::FakeRequest&) { return test::FakeReply{.body = R"({"id":"s7"})"}; }};
    std::ostringstream output{};
    Context context = [this] {
        Context made({.out = output, .err = output});
        made.endpoints = {server.endpoint()};
        return made;
    }();
    SignalQueue signals{SIGUSR1};
    MemberPoller member{context, signals};
};

TEST(MemberPoller, RetriesAfterATransientFailureAndAbortsAfterARejection) {
    RestartRig rig;
    EXPECT_NO_THROW(rig.member.back_off({.status = 503}));
    EXPECT_THROW(rig.member.back_off({.status = 403}), CommandFailure);
}

TEST(MemberPoller, ReportsAnUnchangedWaitOnlyOnce) {
    RestartRig rig;
    rig.member.report_wait("a reason");
    const std::string once = rig.output.str();
    rig.member.report_wait("a reason");
    EXPECT_THAT(once, testing::HasSubstr("a reason"));
    EXPECT_EQ(rig.output.str(), once);
}

TEST(RestartNote, CancelsALaterRunOfItsOwnMemberOnlyAfterARollback) {
    const RestartQueue::Note failure{.why = "it failed", .cancels_waiters = true};
    EXPECT_TRUE(cancels_run(failure, false));
    EXPECT_FALSE(cancels_run(failure, true));
    EXPECT_TRUE(cancels_run({.why = rollback_note, .cancels_waiters = true}, true));
    EXPECT_FALSE(cancels_run({.why = "it was refused"}, false));
}

TEST(RestartNote, IsPendingWhileAnotherRunThatItCancelsStillWaits) {
    RestartQueue queue;
    queue.notes["n1"] = {.why = "it failed", .cancels_waiters = true, .revision = 10};
    queue.waiters.push_back({"s9", "restart of n2"});
    EXPECT_TRUE(has_pending_cancellation(queue, "n1", "s5"));
    EXPECT_FALSE(has_pending_cancellation(queue, "n1", "s9"));
    queue.waiters.front().session = "s11";
    EXPECT_FALSE(has_pending_cancellation(queue, "n1", "s5"));
}

TEST(RestartNote, IsDeletedOnlyAtTheObservedRevision) {
    RestartRig rig;
    RestartNote note(rig.member);
    RestartQueue queue;
    queue.notes[rig.member.name()].revision = 10;
    note.observe(queue);
    EXPECT_THAT(note.delete_call().headers,
                testing::ElementsAre(testing::Pair("If-Match", "\"10\"")));
}

TEST(RestartTicket, IsCancelledOnlyByANoteThatIsNewerThanItself) {
    RestartRig rig;
    RestartTicket ticket(rig.context, rig.member, ready_within_default);
    RestartQueue queue{.revision = 10};
    queue.notes["n2"] = {.why = "it failed", .cancels_waiters = true, .revision = 10};
    ticket.open(queue);

    EXPECT_EQ(ticket.session(), "s7");
    EXPECT_FALSE(ticket.find_cancellation(queue).has_value());
    queue.notes["n2"].revision = 11;
    EXPECT_TRUE(ticket.find_cancellation(queue).has_value());
}

}  // namespace
}  // namespace gavel::cli
