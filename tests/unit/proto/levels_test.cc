#include "proto/levels.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "proto/codec.h"

namespace gavel::proto {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

TEST(LevelsInAVersion, AreReadAsTheyWereWrittenAndAreOneWithoutThem) {
    EXPECT_EQ(with_levels("0.2.0", 2), "0.2.0 (levels 1-2)");
    EXPECT_EQ(newest_level_in("9.0 (levels 1-12)"), 12U);
    EXPECT_EQ(without_levels("9.0 (levels 1-12)"), "9.0");
    for (const char* text : {"0.1.0", "", " (levels 1-", " (levels 1-0)", " (levels 1--2)"}) {
        EXPECT_EQ(newest_level_in(text), 1U) << text;
    }
}

TEST(CodecAtLevelOne, RejectsTheAdditionsOfLevelTwo) {
    for (const Entry& entry : {Entry{.command = RaiseLevel{2, 1}},
                               Entry{.command = ChangeMembers{1, {SetRole{}, SetAddress{1, "a"}}}},
                               Entry{.command = ChangeMembers{1, {AddMember{.newest_level = 2}}}},
                               Entry{.command = SetSchema{.only_replaces = true}},
                               Entry{.command = SetQuota{.only_replaces = true}},
                               Entry{.command = PutKey{}, .reading = Reading{}}}) {
        EXPECT_FALSE(encode_at(1, entry));
        const std::string bytes = encode_at(2, entry).value();
        EXPECT_FALSE(decode_entry(bytes, 1));
        EXPECT_EQ(decode_entry(bytes, 2).value(), entry);
    }
}

TEST(CodecAtLevelTwo, RejectsTheAdditionsOfLevelThree) {
    for (const Entry& entry : {Entry{.command = ChangeAccess{}}, Entry{.command = NoteTokenUses{}},
                               Entry{.command = ErasePast{"k"}},
                               Entry{.command = PutKey{}, .caller = {Caller::By::socket}}}) {
        EXPECT_FALSE(encode_at(2, entry));
        const std::string bytes = encode_at(3, entry).value();
        EXPECT_FALSE(decode_entry(bytes, 2));
        EXPECT_EQ(decode_entry(bytes, 3).value(), entry);
    }
}

TEST(CodecAtLevelThree, RejectsTheAdditionsOfLevelFour) {
    for (const Entry& entry : {Entry{.command = ChangeMembers{.author = "ann"}},
                               Entry{.command = ChangeMembers{.reason = "why"}},
                               Entry{.command = RollBack{.if_as_at = 0}}}) {
        EXPECT_FALSE(encode_at(3, entry));
        const std::string bytes = encode_at(4, entry).value();
        EXPECT_FALSE(decode_entry(bytes, 3));
        EXPECT_EQ(decode_entry(bytes, 4).value(), entry);
    }
    EXPECT_EQ(level_of(PeerMessage(Condition{})), 4U);
}

TEST(CodecAtLevelSeven, RejectsTheAdditionsOfLevelEight) {
    for (const Entry& entry :
         {Entry{.idempotency = IdempotencyKey{"k", 1, true}, .command = PutKey{.key = "k"}},
          Entry{.command = AcquireLock{.session_name = "s"}},
          Entry{.command = AcquireLocks{.locks = {{.name = "a"}}, .lock_delay = 1}}}) {
        EXPECT_FALSE(encode_at(7, entry));
        const std::string bytes = encode_at(8, entry).value();
        EXPECT_FALSE(decode_entry(bytes, 7));
        EXPECT_EQ(decode_entry(bytes, 8).value(), entry);
    }
}

void expect_needs_level_8(const Command& command) {
    const Entry entry{.command = command};
    EXPECT_FALSE(encode_at(7, entry)) << command.index();
    const std::string bytes = encode_at(8, entry).value();
    EXPECT_FALSE(decode_entry(bytes, 7)) << command.index();
    EXPECT_EQ(decode_entry(bytes, 8).value(), entry) << command.index();
}

std::vector<Command> commands_with_a_key_name_of(std::size_t size) {
    const std::string name(size, 'k');
    return {PutKey{.key = name},
            DeleteKey{.key = name},
            DeletePrefix{.key = name},
            ErasePast{name},
            RollBack{.target = name},
            SetQuota{.prefix = name},
            SetSchema{.prefix = name},
            Transact{.compares = {{.name = "k"}, {.name = name}}},
            Transact{.then = {GetOperation{"k"}, PutOperation{.key = name}}},
            Transact{.then = {DeleteOperation{.key = name}}},
            Transact{.otherwise = {GetOperation{name}}},
            ConsulTransact{{{.key = "k"}, {.key = name}}},
            ChangeAccess{SetPolicy{{"p", {{Realm::config, name, verb::read}}}}}};
}

TEST(CodecAtLevelSeven, TakesKeyNamesOf400BytesAndLevelEightOf2048) {
    for (const Command& command : commands_with_a_key_name_of(400))
        EXPECT_TRUE(decode_entry(encode(Entry{.command = command}), 7)) << command.index();
    for (const std::size_t size : {401U, 2'048U}) {
        for (const Command& command : commands_with_a_key_name_of(size))
            expect_needs_level_8(command);
    }
    for (const Command& command : commands_with_a_key_name_of(2'049))
        EXPECT_FALSE(decode_entry(encode(Entry{.command = command}), 8)) << command.index();
}

TEST(CodecAtLevelSeven, RejectsSignInTemplatesAndTheLimitsOfLevelEight) {
    const std::string digest(token_digest_bytes, 'd');
    std::vector<AccessChange> changes{
        SetIssuer{{.name = "n"}},
        RemoveIssuer{"n"},
        SignIn{1, digest, "i", {"n", "s", digest}},
        RotateToken{1, digest},
        SetPolicy{{"p", {{Realm::config, "${identity}", verb::read, true}}}},
        SetPolicy{{.name = "p", .allowance = {.sessions = 1}}}};
    for (const Allowance& allowance :
         {Allowance{.locks = 1}, Allowance{.lock_bytes = 1}, Allowance{.lock_delays = 1},
          Allowance{.clients = 1}, Allowance{.tokens = 1}, Allowance{.registrations = 1}})
        changes.emplace_back(SetIdentity{{.name = "i", .allowance = allowance}});

    for (const AccessChange& change : changes) expect_needs_level_8(ChangeAccess{change});
    const SetIdentity older{{.name = "i", .allowance = {1, 2, 3, 4, 5}}};
    EXPECT_EQ(level_of(Entry{.command = ChangeAccess{older}}), access_level);
}

TEST(CodecAtLevelFour, RejectsTheAdditionsOfLevelFive) {
    for (const Entry& entry :
         {Entry{.command = AcquireLock{.leave_after = 1}},
          Entry{.command = AcquireLocks{.locks = {{.name = "a"}}, .leave_after = 1}},
          Entry{.command = LeaveQueue{.member = 1}},
          Entry{.command = ReleaseLock{.force = true, .asks_first = true}}}) {
        EXPECT_FALSE(encode_at(4, entry));
        const std::string bytes = encode_at(5, entry).value();
        EXPECT_FALSE(decode_entry(bytes, 4));
        EXPECT_EQ(decode_entry(bytes, 5).value(), entry);
    }
}

TEST(CodecAtLevelFive, RejectsTheAdditionsOfLevelSix) {
    for (const Entry& entry : {Entry{.command = ConsulTransact{}}, Entry{.command = EndKeyDelays{}},
                               Entry{.command = OpenSession{.consul = ConsulTerms{}}}}) {
        EXPECT_FALSE(encode_at(5, entry));
        const std::string bytes = encode_at(6, entry).value();
        EXPECT_FALSE(decode_entry(bytes, 5));
        EXPECT_EQ(decode_entry(bytes, 6).value(), entry);
    }
}

TEST(CodecAtLevelTwo, RejectsAnUnsupportedLevel) {
    EXPECT_FALSE(decode_entry(encode(Entry{.command = RaiseLevel{newest_level + 1, 1}})));
    EXPECT_FALSE(decode_globals(encode(Globals{.level = newest_level + 1})));
}

TEST(CodecAtLevelTwo, StampsAnEntryToTheBytesThatItWouldEncode) {
    Entry entry{.request = {1, 2, 3}, .command = PutKey{.key = "k"}};
    const std::string stamped = with_stamp(encode(entry), 7, true, Reading{65'537, 9});
    entry.stamp = 7;
    entry.spares_room = true;
    entry.reading = Reading{65'537, 9};
    EXPECT_EQ(stamped, encode(entry));
}

TEST(LevelsInAVersion, MayBeginAboveTheFirst) {
    EXPECT_EQ(newest_level_in("1.0-rc3 (levels 2-7)"), 7U);
    EXPECT_EQ(newest_level_in("1.0-3"), 1U);
    EXPECT_EQ(without_levels("1.0-rc3 (levels 2-7)"), "1.0-rc3");
}

}  // namespace
}  // namespace gavel::proto
