#include "api/watch/latest_changes.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace gavel::api {
namespace {

using statemachine::Event;
using statemachine::KeyDeletedEvent;
using statemachine::KeyPutEvent;
using statemachine::KeyValue;
using statemachine::LockEvent;
using statemachine::MemberEvent;

Event key_put(std::uint64_t revision, const std::string& key, const std::string& value = "v") {
    auto stored = std::make_shared<KeyValue>();
    stored->key = key;
    stored->value = Bytes(value);
    return {revision, 0, true, KeyPutEvent{std::move(stored)}};
}
Event lock_change(std::uint64_t revision, const std::string& name, statemachine::SessionId session,
                  LockEvent::Change change) {
    return {revision, 0, true, LockEvent{.lock = name, .change = change, .session = session}};
}

std::vector<std::uint64_t> revisions_of(LatestChanges& changes) {
    std::vector<std::uint64_t> revisions;
    while (changes.size() > 0) revisions.push_back(changes.take().revision);
    return revisions;
}

TEST(LatestChanges, KeepsTheLatestEventOfEachSubjectInOrder) {
    LatestChanges changes;
    for (const auto& event :
         {key_put(1, "a"), key_put(2, "b"), key_put(3, "a"),
          Event{4, 0, true, KeyDeletedEvent{"c"}}, Event{5, 0, true, MemberEvent{.member = 1}},
          Event{6, 0, true, MemberEvent{.member = 2}}, key_put(7, "c"),
          Event{8, 0, true, MemberEvent{.member = 1}}}) {
        changes.record(event);
    }
    EXPECT_EQ(revisions_of(changes), (std::vector<std::uint64_t>{2, 3, 6, 7, 8}));
}

TEST(LatestChanges, SeparatesTheHoldersOfALockAndAKeyOfTheSameName) {
    using enum LockEvent::Change;
    LatestChanges changes;
    for (const auto& event :
         {key_put(1, "a"), lock_change(2, "a", 1, acquired), lock_change(3, "a", 2, acquired),
          lock_change(4, "a", 1, released), lock_change(5, "b", 1, acquired)}) {
        changes.record(event);
    }
    EXPECT_EQ(revisions_of(changes), (std::vector<std::uint64_t>{1, 3, 4, 5}));
}

TEST(LatestChanges, KeepsTheLossOfALockWhenItsDelayEnds) {
    using enum LockEvent::Change;
    LatestChanges changes;
    for (const auto& event : {lock_change(1, "a", 1, acquired), lock_change(2, "a", 1, expired),
                              lock_change(3, "a", 1, delay_ended)}) {
        changes.record(event);
    }
    EXPECT_EQ(revisions_of(changes), (std::vector<std::uint64_t>{2, 3}));
}

TEST(LatestChanges, DoesNotGrowWhenOneKeyChangesRepeatedly) {
    LatestChanges changes;
    changes.record(key_put(1, "a", "four"));
    const auto bytes = changes.bytes();
    for (std::uint64_t revision = 2; revision < 100; ++revision)
        changes.record(key_put(revision, "a"));
    EXPECT_EQ(changes.bytes(), bytes);
    EXPECT_EQ(changes.value_bytes(), 1U);
    changes.record(key_put(100, "b", "four"));
    EXPECT_GT(changes.bytes(), bytes);
    EXPECT_EQ(changes.value_bytes(), 5U);
    revisions_of(changes);
    EXPECT_EQ(changes.bytes(), 0U);
    EXPECT_EQ(changes.value_bytes(), 0U);
}

}  // namespace
}  // namespace gavel::api
