#include "api/access/audit_line.h"

#include <gtest/gtest.h>

namespace gavel::api {
namespace {

TEST(SubjectOfAnAuditLine, ShowsAChangeOfAllKeysBesideAHarmlessOne) {
    using statemachine::Need;
    using statemachine::Realm;
    namespace verb = statemachine::verb;
    const Need harmless{Need::Kind::name, Realm::config, verb::write, "a"};

    EXPECT_EQ(subject_of({harmless, {Need::Kind::prefix, Realm::config, verb::write}}), "all keys");
    EXPECT_EQ(subject_of({harmless, {Need::Kind::prefix, Realm::config, verb::read}}), "a");
}

}  // namespace
}  // namespace gavel::api
