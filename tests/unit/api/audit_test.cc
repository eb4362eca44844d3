#include "api/access/audit.h"

#include <gtest/gtest.h>

namespace gavel::api {
namespace {

TEST(AuditSubject, ShowsAChangeOfAllKeysInsteadOfSingleKeys) {
    using statemachine::Permission;
    using statemachine::Realm;
    namespace verb = statemachine::verb;
    const Permission harmless{Permission::Kind::name, Realm::config, verb::write, "a"};

    EXPECT_EQ(audit_subject_of({harmless, {Permission::Kind::prefix, Realm::config, verb::write}}),
              "all keys");
    EXPECT_EQ(audit_subject_of({harmless, {Permission::Kind::prefix, Realm::config, verb::read}}),
              "a");
}

}  // namespace
}  // namespace gavel::api
