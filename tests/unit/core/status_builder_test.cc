#include "core/status_builder.h"

#include <gmock/gmock.h>

#include "tests/support/alarms.h"
#include "tests/unit/core/core_parts.h"

namespace gavel::core {
namespace {

using StatusBuilderTest = CoreParts;

TEST_F(StatusBuilderTest, ASilentMemberIsUnreachableOrHasNeverConnected) {
    const StatusSources sources{context, peers, upgrade, comparison, snapshots};
    peers.expect(context.replica.membership().everyone());
    peers.record_contact(peer2);
    EXPECT_TRUE(build_status(sources).alarms.empty());
    advance(10'000);
    EXPECT_THAT(build_status(sources).alarms,
                testing::ElementsAre(has_alarm_code(AlarmCode::member_unreachable),
                                     has_alarm_code(AlarmCode::member_never_connected)));
}

TEST_F(StatusBuilderTest, AMemberIsReadyWhileItHearsALeaderAndIsNotStopping) {
    const StatusSources sources{context, peers, upgrade, comparison, snapshots};
    EXPECT_FALSE(build_status(sources).ready);
    follow(peer2);
    EXPECT_TRUE(build_status(sources).ready);
    context.health.shutting_down = true;
    EXPECT_FALSE(build_status(sources).ready);
}

}  // namespace
}  // namespace gavel::core
