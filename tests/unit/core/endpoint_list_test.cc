#include "core/membership/endpoint_list.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

namespace gavel::core {
namespace {

// Returns the status of member 1 in a cluster whose newest epoch has these members.
Status status_with_members(std::initializer_list<statemachine::MemberNumber> ids) {
    Status status{.member_id = 1, .epochs = {{}}};
    for (const auto id : ids) {
        status.epochs.back().members.push_back({.id = id});
        status.members.push_back(
            {.member = {.id = id}, .client_address = "http://n" + std::to_string(id) + ":7400"});
    }
    return status;
}

TEST(EndpointList, ChangesItsTagOnlyWithTheAddresses) {
    EndpointList list;
    const auto first = list.update(status_with_members({1, 2}), {0});

    EXPECT_EQ(first->urls, "http://n1:7400 http://n2:7400");
    EXPECT_EQ(list.update(status_with_members({1, 2}), {1}), first);
    EXPECT_NE(list.update(status_with_members({1, 2, 3}), {2})->tag, first->tag);
}

TEST(EndpointList, LetsARemovedMemberLeaveAtOnceIfClientsKnowAnother) {
    EndpointList list;
    list.update(status_with_members({1, 2}), {0});
    list.update(status_with_members({2, 3}), {10});

    EXPECT_TRUE(list.may_leave({10}));
}

TEST(EndpointList, KeepsARemovedMemberUntilClientsHaveLearnedOfItsSuccessors) {
    EndpointList list;
    list.update(status_with_members({1, 2}), {0});
    list.update(status_with_members({1, 2, 3}), {1'000});
    list.update(status_with_members({3}), {2'000});

    EXPECT_FALSE(list.may_leave({EndpointList::learning_ms + 999}));
    EXPECT_TRUE(list.may_leave({EndpointList::learning_ms + 1'000}));
}

}  // namespace
}  // namespace gavel::core
