#include "proto/shortcuts.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/unit/proto/samples.h"

namespace gavel::proto {
namespace {

// Values of the kinds that have shortcuts. Each field is absent, short, at its limit or beyond it.
class CommonForms {
public:
    statemachine::Entry entry() {
        using namespace statemachine;  // NOLINT(google-build-using-namespace)
        Entry entry{.request = {static_cast<MemberNumber>(number()), number(), number()},
                    .stamp = signed_number(),
                    .command = command(),
                    .spares_room = prng_.chance(20)};
        if (prng_.chance(50))
            entry.idempotency = {text(idempotency_key_bytes_max), number(), prng_.chance(20)};
        if (prng_.chance(50)) entry.reading = Reading{number(), signed_number()};
        if (prng_.chance(40)) entry.caller = {.by = Caller::By::token, .token = number()};
        if (prng_.chance(5)) entry.caller = {.by = Caller::By::certificate, .names = {"cn:a"}};
        if (prng_.chance(5)) entry.caller = {.by = Caller::By::socket};
        return entry;
    }

    PeerMessage message() {
        using namespace paxos;  // NOLINT(google-build-using-namespace)
        const Ballot ballot = Ballot::from_number(number());
        const LearnerMode mode{prng_.chance(10) ? LearnerMode::Kind::broadcast
                                                : LearnerMode::Kind::leader};
        const std::vector<PeerMessage> kinds{
            Message{Accept{ballot, {number()}, {text(200)}, {number()}, mode}},
            Message{Accepted{ballot, {number()}}}, Message{Heartbeat{ballot, number(), {number()}}},
            Message{HeartbeatAck{ballot, number(), {number()}}}, Forward{text(200)}};
        return kinds[prng_.below(kinds.size())];
    }

    statemachine::Ptr<statemachine::KeyValue> key() {
        using namespace statemachine;  // NOLINT(google-build-using-namespace)
        return std::make_shared<const KeyValue>(
            KeyValue{text(key_name_bytes_max), text(200), text(label_bytes_max),
                     text(label_bytes_max), number(), number(), number(), signed_number(), number(),
                     text(label_bytes_max), number(), number(), text(access_name_bytes_max),
                     KeyMarks{.flags = prng_.chance(10) ? number() : 0}});
    }

    statemachine::RowValue past() {
        return std::make_shared<const statemachine::PastVersion>(
            statemachine::PastVersion{key(), number(), signed_number()});
    }

    paxos::LogEntry log_entry() {
        return {{paxos::Ballot::from_number(number()), {text(200)}}, prng_.chance(50)};
    }

    std::string perhaps_damaged(const std::string& bytes) {
        return prng_.chance(70) ? damaged(bytes, prng_) : bytes;
    }

private:
    statemachine::Command command() {
        using namespace statemachine;  // NOLINT(google-build-using-namespace)
        const auto perhaps = [this] {
            return prng_.chance(50) ? std::optional(number()) : std::nullopt;
        };
        if (prng_.chance(33)) {
            PutKey put{text(key_name_bytes_max),
                       text(200),
                       text(label_bytes_max),
                       text(label_bytes_max),
                       {},
                       number(),
                       {},
                       text(label_bytes_max),
                       number()};
            if (prng_.chance(10)) put.precondition.kind = Precondition::Kind::absent;
            if (prng_.chance(10)) put.guard = Guard{.lock = "lock", .token = 1};
            return put;
        }
        if (prng_.chance(50)) {
            return AcquireLock{text(name_bytes_max),
                               number(),
                               {text(metadata_bytes_max)},
                               signed_number(),
                               prng_.chance(50) ? LockMode::shared : LockMode::exclusive,
                               number(),
                               signed_number(),
                               signed_number()};
        }
        return ReleaseLock{text(name_bytes_max),
                           perhaps(),
                           perhaps(),
                           prng_.chance(50),
                           text(label_bytes_max),
                           text(label_bytes_max),
                           prng_.chance(50)};
    }

    std::string text(std::size_t longest) {
        const std::uint64_t kind = prng_.below(32);
        const std::uint64_t size = kind < 2 ? longest + kind : kind < 10 ? 0 : prng_.below(9);
        std::string text(size, static_cast<char>(prng_.below(256)));
        return text;
    }
    std::uint64_t number() { return prng_.chance(25) ? 0 : prng_.next() >> prng_.below(64); }
    std::int64_t signed_number() { return static_cast<std::int64_t>(number()); }

    Prng prng_{1};
};

// Whether the shortcut took it.
bool is_written_alike(const auto& value) {
    const auto bytes = encode_by_shortcut(value);
    if (bytes) {
        EXPECT_EQ(*bytes, encode_by_schema(value));
    }
    return bytes.has_value();
}

TEST(Shortcuts, WriteTheBytesThatTheSchemaWrites) {
    constexpr int rounds = 5'000;
    CommonForms forms;
    int entries = 0, messages = 0, keys = 0, pasts = 0;
    for (int i = 0; i < rounds && !HasFailure(); ++i) {
        entries += is_written_alike(forms.entry()) ? 1 : 0;
        messages += is_written_alike(forms.message()) ? 1 : 0;
        keys += is_written_alike(statemachine::RowValue(forms.key())) ? 1 : 0;
        pasts += is_written_alike(forms.past()) ? 1 : 0;
    }
    for (const int taken : {entries, messages, keys, pasts}) EXPECT_GT(taken, rounds * 3 / 4);
}

TEST(Shortcuts, StampAnEntryAsTheSchemaDoes) {
    CommonForms forms;
    for (int i = 0; i < 5'000; ++i) {
        const statemachine::Entry stamped = forms.entry();
        statemachine::Entry bare = stamped;
        bare.stamp = 0;
        bare.spares_room = false;
        bare.reading.reset();
        ASSERT_EQ(
            with_stamp(encode_by_schema(bare), stamped.stamp, stamped.spares_room, stamped.reading),
            encode_by_schema(stamped))
            << i;
    }
}

TEST(Shortcuts, ReadOnlyEntriesThatTheSchemaReadsAlike) {
    CommonForms forms;
    int taken = 0;
    for (int i = 0; i < 100'000; ++i) {
        const std::string bytes = forms.perhaps_damaged(encode_by_schema(forms.entry()));
        const std::string_view hinted = key_put_by(bytes);
        statemachine::Entry entry;
        if (!decode_by_shortcut(bytes, entry)) continue;
        ++taken;
        const auto* put = std::get_if<statemachine::PutKey>(&entry.command);
        ASSERT_EQ(hinted, put != nullptr ? put->key : "") << i;
        const auto expected = decode_entry_by_schema(bytes);
        ASSERT_TRUE(expected && *expected == entry) << i;
    }
    EXPECT_GT(taken, 10'000);
}

TEST(Shortcuts, ReadOnlyMessagesThatTheSchemaReadsAlike) {
    CommonForms forms;
    int taken = 0;
    for (int i = 0; i < 100'000; ++i) {
        const std::string bytes = forms.perhaps_damaged(encode_by_schema(forms.message()));
        PeerMessage message;
        if (!decode_by_shortcut(bytes, message)) continue;
        ++taken;
        const auto expected = decode_peer_message_by_schema(bytes);
        ASSERT_TRUE(expected && *expected == message) << i;
    }
    EXPECT_GT(taken, 10'000);
}

TEST(Shortcuts, ReadOnlyLogEntriesThatTheSchemaReadsAlike) {
    CommonForms forms;
    int taken = 0;
    for (int i = 0; i < 100'000; ++i) {
        const std::string bytes = forms.perhaps_damaged(encode(forms.log_entry()));
        paxos::LogEntry entry;
        if (!decode_by_shortcut(bytes, entry)) continue;
        ++taken;
        const auto expected = decode_log_entry_by_schema(bytes);
        ASSERT_TRUE(expected && *expected == entry) << i;
    }
    EXPECT_GT(taken, 10'000);
}

TEST(Shortcuts, ReadOnlyOldValuesThatTheSchemaReadsAlike) {
    using statemachine::PastVersion;
    CommonForms forms;
    int taken = 0;
    for (int i = 0; i < 100'000; ++i) {
        const std::string bytes = forms.perhaps_damaged(encode_by_schema(forms.past()));
        PastVersion past;
        if (!decode_by_shortcut(bytes, past)) continue;
        ++taken;
        const auto expected = decode_row_by_schema(statemachine::Table::versions, bytes);
        ASSERT_TRUE(expected) << i;
        ASSERT_EQ(encode_by_schema(std::make_shared<const PastVersion>(past)),
                  encode_by_schema(*expected))
            << i;
    }
    EXPECT_GT(taken, 10'000);
}

TEST(Shortcuts, LeaveAValueBeyondTheLimitToTheSchema) {
    using statemachine::value_bytes_max;
    for (const std::size_t size : {value_bytes_max, value_bytes_max + 1}) {
        const std::string bytes = encode(statemachine::Entry{
            .command = statemachine::PutKey{.key = "k", .value = std::string(size, 'v')}});
        statemachine::Entry entry;
        EXPECT_EQ(decode_by_shortcut(bytes, entry), size == value_bytes_max);
    }
}

}  // namespace
}  // namespace gavel::proto
