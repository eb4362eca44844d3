#include "api/server/connection_origin.h"

#include <gtest/gtest.h>

namespace gavel::api {
namespace {

TEST(SocketUsers, RootAndTheOwnUserAreOperators) {
    const SocketUsers users(700, 65534);
    EXPECT_TRUE(users.is_operator(0));
    EXPECT_TRUE(users.is_operator(700));
    EXPECT_FALSE(users.is_operator(701));
}

TEST(SocketUsers, NeitherNobodyNorAnUnmappedUserIsAnOperator) {
    EXPECT_FALSE(SocketUsers(65534, 900).is_operator(65534));
    EXPECT_FALSE(SocketUsers(900, 900).is_operator(900));
    EXPECT_FALSE(SocketUsers(900, 0).is_operator(0));
}

TEST(SocketUsers, AnUnknownCallerIsNotAnOperator) {
    EXPECT_FALSE(SocketUsers(0, 65534).origin_of(-1).is_operator);
}

}  // namespace
}  // namespace gavel::api
