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

TEST(CodecAtLevelEight, TakesKeyNamesOfUpTo2048Bytes) {
    for (const Command& command : commands_with_a_key_name_of(2'048))
        EXPECT_TRUE(decode_entry(encode(Entry{.command = command}), 8)) << command.index();
    for (const Command& command : commands_with_a_key_name_of(2'049))
        EXPECT_FALSE(decode_entry(encode(Entry{.command = command}), 8)) << command.index();
}

TEST(CodecAtLevelEight, RejectsTheAdditionsOfLevelNine) {
    const std::string digest(token_digest_bytes, 'd');
    const Guard of_two{.lock = "l", .token = 1, .locks_held = 2};
    const std::vector<Command> commands{
        ResumeLocks{},
        StagePuts{},
        DiscardPuts{},
        ApplyTree{},
        SetTag{},
        RemoveTag{},
        AcquireLock{.name = "l", .details = {.run = RunTerms{.label = "v1", .attempts = 1}}},
        ReleaseLock{.name = "l", .exit_code = 0},
        ReleaseLock{.name = "l", .was_not_started = true},
        ForgetJob{"l"},
        PutKey{.key = "k", .ttl = 1'000},
        Transact{.otherwise = {PutOperation{.key = "k", .ttl = 1'000}}},
        ExpireKeys{},
        ChangeAccess{WithdrawPerson{{"ci", "job", digest}, 1, 2}},
        EndSession{1, Intervention{}},
        ChangeAccess{.change = RemoveIdentity{"i"}, .intervention = {.author = "ann"}},
        ChangeAccess{SignIn{1, digest, "i", {"ci", "job", digest}, 1, false, true}},
        ChangeAccess{SignIn{1, digest, "ci:job", {"ci", "job", digest}, 1, false, false, {0}}},
        ChangeAccess{SetIssuer{{.name = "ci", .grants = {{.policy = "p"}}}}},
        ChangeAccess{SetIssuer{{.name = "ci", .name_claim = "email"}}},
        ChangeAccess{RemoveOwnToken{1}},
        PutKey{.key = "k", .guard = of_two},
        PutKey{.key = "k", .form = ValueForm::json},
        Transact{.otherwise = {PutOperation{.key = "k", .form = ValueForm::bytes}}},
        ConsulTransact{{{.key = "k", .form = ValueForm::text}}},
        DeleteKey{.key = "k", .guard = of_two},
        DeletePrefix{.key = "k", .guard = of_two},
        DeletePrefix{.key = "k/"},
        DeletePrefix{.key = "k", .in_steps = true},
        SetSchema{.prefix = "k", .text = "{}", .is_extended = true},
        Transact{.otherwise = {DeleteOperation{"k/", true}}},
        RollBack{.target = "k/", .is_prefix = true, .except = {"k/a", "k/b/"}},
        Transact{.guard = of_two},
        RollBack{.target = "k", .guard = of_two}};
    for (const Command& command : commands) {
        const Entry entry{.command = command};
        EXPECT_FALSE(encode_at(8, entry));
        const std::string bytes = encode_at(9, entry).value();
        EXPECT_FALSE(decode_entry(bytes, 8));
        EXPECT_EQ(decode_entry(bytes, 9).value(), entry);
    }
}

TEST(CodecAtLevelNine, RejectsInvalidRunsAndTtls) {
    const auto run = [](RunTerms terms, LockMode mode = LockMode::exclusive) {
        return AcquireLock{.name = "l", .details = {.run = std::move(terms)}, .mode = mode};
    };
    const auto is_decoded = [](const Command& command) {
        return decode_entry(encode(Entry{.command = command}), 9).has_value();
    };
    const std::string longest(run_label_bytes_max, 'v');
    EXPECT_TRUE(
        is_decoded(run({longest, job_period_ms_max, job_period_ms_max - 1, run_attempts_max})));
    const std::vector<Command> commands{
        run({"", 0, 0, 1}),
        run({longest + 'v', 0, 0, 1}),
        run({"v", 0, 0, 0}),
        run({"v", 0, 0, run_attempts_max + 1}),
        run({"v", 0, 1'000, 1}),
        run({"", job_period_ms_min - 1, 0, 1}),
        run({"", job_period_ms_max + 1, 0, 1}),
        run({"", 1'000, 1'000, 1}),
        run({"v", 0, 0, 1}, LockMode::shared),
        ReleaseLock{.name = "l", .exit_code = exit_code_max + 1},
        PutKey{.key = "k", .ttl = key_ttl_ms_max + 1},
        PutKey{.key = "k", .session = 1, .ttl = 1'000},
        Transact{.then = {PutOperation{.key = "k", .session = 1, .ttl = 1'000}}},
        StagePuts{"k/", {{.key = "k/a", .ttl = 1'000}}},
        ApplyTree{.prefix = "k/", .puts = {{.key = "k/a", .ttl = 1'000}}}};
    for (std::size_t i = 0; i < commands.size(); ++i) EXPECT_FALSE(is_decoded(commands[i])) << i;
}

TEST(Codec, RejectsAnUnsupportedLevel) {
    EXPECT_FALSE(decode_entry(encode(Entry{.command = RaiseLevel{newest_level + 1, 1}})));
    EXPECT_FALSE(decode_globals(encode(Globals{.level = newest_level + 1})));
}

TEST(Codec, StampsAnEntryToTheBytesThatItWouldEncode) {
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
