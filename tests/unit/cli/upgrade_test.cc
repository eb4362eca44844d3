#include <gmock/gmock.h>

#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;
using test::run;
using testing::HasSubstr;

FakeReply as_an_old_member(const FakeRequest& /*request*/) {
    return {.status = 404, .body = R"({"code":"not-found"})"};
}

TEST(Upgrade, SaysThatOnlyOldMembersRespond) {
    FakeServer old(as_an_old_member);
    EXPECT_THAT(run({"upgrade"}, {old.endpoint()}).err, HasSubstr("support only format level 1"));
}

TEST(Upgrade, NamesTheUnresponsiveEndpointsWhenOnlyAnOldMemberResponds) {
    FakeServer old(as_an_old_member);
    const Endpoint closed = test::closed_endpoint();
    EXPECT_THAT(run({"upgrade"}, {closed, old.endpoint()}).err,
                HasSubstr("version of gaveld; no response from " + closed.url()));
}

TEST(Upgrade, SaysThatItMayHaveStartedWhenAResponseWasLost) {
    FakeServer old(as_an_old_member);
    FakeServer lost([asked = 0](const FakeRequest& /*request*/) mutable {
        return ++asked == 1 ? FakeReply{.hang_up = true} : test::problem(409, "upgrade-blocked");
    });
    const std::vector endpoints{lost.endpoint(), old.endpoint()};
    EXPECT_THAT(run({"upgrade"}, endpoints).err, HasSubstr("may have started"));
    EXPECT_THAT(run({"upgrade"}, endpoints).err, testing::Not(HasSubstr("started")));
}

TEST(Upgrade, StaysWithANewMemberThatHasNoLeaderAtFirst) {
    FakeServer old(as_an_old_member);
    FakeServer fresh([asked = 0](const FakeRequest& /*request*/) mutable {
        if (++asked < 3) return test::problem(503, "no-leader", {}, true);
        return FakeReply{.status = 409, .body = R"({"code":"upgrade-blocked","obstacles":[7]})"};
    });
    const auto ran = run({"upgrade", "-o", "json"}, {fresh.endpoint(), old.endpoint()});
    EXPECT_THAT(ran.out, HasSubstr("obstacles"));
    EXPECT_THAT(ran.err, HasSubstr("upgrade-blocked"));
}

TEST(Upgrade, ThatHasBegunShowsInTheStatus) {
    FakeServer marked([](const FakeRequest& /*request*/) {
        return FakeReply{.body = R"({"member_id":1,"format_level":1,"marked_level":2})"};
    });
    EXPECT_THAT(run({"status"}, {marked.endpoint()}).out, HasSubstr(" 1->2"));
}

}  // namespace
}  // namespace gavel::cli
