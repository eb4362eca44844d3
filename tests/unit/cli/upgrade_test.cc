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

TEST(Upgrade, SaysThatItMayHaveStartedWhenAResponseWasLost) {
    FakeServer lost([asked = 0](const FakeRequest& /*request*/) mutable {
        return ++asked == 1 ? FakeReply{.hang_up = true} : test::problem(409, "upgrade-blocked");
    });
    const std::vector endpoints{lost.endpoint()};
    EXPECT_THAT(run({"upgrade"}, endpoints).err, HasSubstr("may have started"));
    EXPECT_THAT(run({"upgrade"}, endpoints).err, testing::Not(HasSubstr("started")));
}

TEST(Upgrade, StaysWithAMemberThatHasNoLeaderAtFirst) {
    FakeServer fresh([asked = 0](const FakeRequest& /*request*/) mutable {
        if (++asked < 3) return test::problem(503, "no-leader", {}, true);
        return FakeReply{.status = 409, .body = R"({"code":"upgrade-blocked","obstacles":[7]})"};
    });
    const auto ran = run({"upgrade", "-o", "json"}, {fresh.endpoint()});
    EXPECT_THAT(ran.out, HasSubstr("obstacles"));
    EXPECT_THAT(ran.err, HasSubstr("upgrade-blocked"));
}

TEST(Upgrade, ThatHasBegunShowsInTheStatus) {
    FakeServer marked([](const FakeRequest& /*request*/) {
        return FakeReply{.body = R"({"member_id":1,"format_level":8,"marked_level":9})"};
    });
    EXPECT_THAT(run({"status"}, {marked.endpoint()}).out, HasSubstr(" 8->9"));
}

}  // namespace
}  // namespace gavel::cli
