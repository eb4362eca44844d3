#include <functional>

#include "script.h"

namespace gavel::levels {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

using Text = const std::string&;

// The numbers are literals because they belong to the level, even if limits.h changes.
void print_texts_at_their_limits(FormatLevel level) {
    Script script("texts", {}, 8, level);
    const SessionId session = script.run(OpenSession{.ttl = 1'000});
    const auto up_to = [&](std::size_t bound, const std::function<Command(Text)>& command_with) {
        script.run(command_with(std::string(bound, 'x')));
        script.run(command_with(std::string(bound + 1, 'x')));
    };
    up_to(256, [](Text text) { return OpenSession{.name = text}; });
    up_to(4'096, [](Text text) { return OpenSession{.metadata = text}; });
    up_to(400, [&](Text text) { return AcquireLock{.name = text, .session = session}; });
    up_to(4'096, [](Text text) { return AcquireLock{.name = "l", .details = {text}, .ttl = 1}; });
    up_to(256, [](Text text) {
        return ReleaseLock{.name = "l", .force = true, .reason = text, .author = text};
    });
    up_to(400, [](Text text) { return PutKey{.key = text}; });
    up_to(256, [](Text text) { return PutKey{.key = "k", .content_type = text}; });
    up_to(256, [](Text text) { return PutKey{.key = "k", .author = text}; });
    up_to(256, [](Text text) { return DeleteKey{.key = "k", .reason = text}; });
    up_to(1 << 20, [](Text text) { return PutKey{.key = "k", .value = text}; });
    up_to(400, [](Text text) { return SetQuota{.prefix = text, .bounds = {.keys = 1}}; });
    up_to(64 << 10, [](Text text) { return SetSchema{.prefix = "s/", .text = text}; });
    up_to(256, [](Text text) { return ChangeMembers{.changes = {AddMember{text, "a"}}}; });
    up_to(256, [](Text text) { return ChangeMembers{.changes = {AddMember{"b", text}}}; });
    for (const std::size_t size : {255U, 256U}) {
        script.run({.request = {1, 1, size},
                    .idempotency = IdempotencyKey{std::string(size, 'x'), 1},
                    .command = PutKey{.key = "once"}});
    }
    script.run(PutKey{.key = std::string("\0\xff", 2), .value = std::string("\0\xff", 2)});
    Script::restart();
}

void print_lists_at_their_limits(FormatLevel level) {
    Script script("lists", {}, 8, level);
    for (const std::size_t beyond : {0U, 1U}) {
        script.run(Transact{.compares = std::vector<Compare>(64 + beyond, {.name = "k"}),
                            .otherwise = std::vector<Operation>(64, PutOperation{.key = "k"})});
        AcquireLocks several{.ttl = 1'000};
        while (several.locks.size() < 64 + beyond) {
            several.locks.push_back({.name = std::to_string(several.locks.size())});
        }
        script.run(several);
        script.run(ChangeMembers{
            .changes = std::vector<MemberChange>(64 + beyond, AddMember{"n4", "n4", 4})});
        script.run(PinMembers{std::vector<PinMembers::Pin>(64 + beyond, {1, 7})});
        script.run(ExpireSessions{.sessions = std::vector<SessionId>(256 + beyond, 2)});
    }
    Script::restart();
}

// Each session holds a lock and waits for the next session's. The cycle is longer than an outcome
// can report.
void print_a_long_deadlock(FormatLevel level) {
    constexpr std::size_t length = 18;
    Script script("deadlock", {}, 8, level);
    std::vector<SessionId> sessions;
    for (std::size_t i = 0; i < length; ++i) {
        sessions.push_back(script.run(OpenSession{.ttl = 1'000}));
        script.run(AcquireLock{.name = std::to_string(i), .session = sessions.back()});
    }
    for (std::size_t i = 0; i < length; ++i) {
        const std::string next = std::to_string((i + 1) % length);
        script.run(AcquireLock{.name = next, .session = sessions[i], .wait = 1'000});
    }
    Script::restart();
}

void print_small_limits_met(FormatLevel level) {
    Script script("small", {.locks_per_session = 1, .keys_per_session = 1, .removed_members = 1}, 1,
                  level);
    const SessionId session = script.run(OpenSession{.ttl = 1'000});
    for (const char* name : {"a", "b"}) {
        script.run(AcquireLock{.name = name, .session = session});
        script.run(PutKey{.key = name, .session = session});
    }
    for (const MemberNumber member : {MemberNumber{3}, MemberNumber{2}}) {
        script.run(ChangeMembers{.based_on = script.machine().globals().epochs.back().number,
                                 .changes = {RemoveMember{member}}});
        script.noop();
    }
    Script::restart();
}

void print_too_much_of_keys(FormatLevel level) {
    Script script("too-much",
                  {.keys = 3,
                   .key_bytes = 2'000,
                   .got_at_once = 10,
                   .compared_at_once = 10,
                   .rolled_back_looked_at = 1,
                   .rolled_back_bytes = 10},
                  8, level);
    const std::string value(20, '1');
    const Revision first = script.run(PutKey{.key = "k/a", .value = value});
    script.run(Transact{.then = {GetOperation{"k/a"}}});
    script.run(Transact{.compares = {{Compare::Kind::json, "k/a", 0, value}}});
    script.run(PutKey{.key = "k/a", .value = std::string(2'000, 'x')});
    for (const char* key : {"k/a", "l/a", "l/b", "l/c"}) script.run(PutKey{.key = key});
    script.run(RollBack{.target = "k/", .is_prefix = true, .to = first});
    script.run(RollBack{.target = "l/", .is_prefix = true, .to = first});
}

void print_members_refused(FormatLevel level) {
    Script script("members", {.members = 5, .pending_epochs = 2}, 64, level);
    const auto change = [&](std::vector<MemberChange> changes) {
        script.run(
            ChangeMembers{script.machine().globals().epochs.back().number, std::move(changes)});
    };
    const FormatLevel knows = level == first_level ? 0 : level;
    change({RemoveMember{1}, RemoveMember{2}, RemoveMember{3}});
    change({AddMember{"a", "a"}});
    change({AddMember{"b", "b", 9, false, knows}});
    change({AddMember{"a", "a", 9, false, knows}});
    change({AddMember{"c", "c"}});
    change({RemoveMember{1}});
}

void print_a_release_by_a_shared_token(FormatLevel level) {
    Script script("sharers", {}, 8, level);
    const Token first = script.run(AcquireLock{.name = "l", .ttl = 1'000});
    for (int i = 0; i < 2; ++i) {
        script.run(AcquireLock{.name = "l", .wait = 1'000, .mode = LockMode::shared, .ttl = 1'000});
    }
    const Token shared = script.run(ReleaseLock{.name = "l", .token = first});
    script.run(ReleaseLock{.name = "l", .token = shared});
}

void print_writes_under_a_lost_lock(FormatLevel level) {
    Script script("fenced", {}, 8, level);
    const Token lost = script.run(AcquireLock{.name = "l", .ttl = 1'000});
    script.run(ReleaseLock{.name = "l", .token = lost});
    const Token live = script.run(AcquireLock{.name = "l", .ttl = 1'000});
    for (const Token token : {lost, live}) {
        const Guard guard{"l", token};
        const Revision put = script.run(PutKey{.key = "k"});
        script.run(PutKey{.key = "k", .value = "v", .guard = guard});
        script.run(DeleteKey{.key = "k", .guard = guard});
        script.run(RollBack{.target = "k", .to = put, .guard = guard});
        script.run(Transact{.then = {PutOperation{.key = "k/1"}}, .guard = guard});
        script.run(DeletePrefix{.key = "k", .guard = guard});
    }
    Script::restart();
}

void print_json_compared(FormatLevel level) {
    Script script("json", {}, 8, level);
    for (const char* stored : json_texts) {
        script.run(PutKey{.key = "k", .value = stored});
        for (const char* other : json_texts) {
            script.run(Transact{.compares = {{Compare::Kind::json, "k", 0, other}}});
        }
    }
    if (level < one_holder_level) return;
    for (const char* stored : {"a", R"("a")", R"( "\u0061" )", R"("a"x)", R"(["a"])"}) {
        for (const char* type : {"text/plain", "application/json"}) {
            script.run(PutKey{.key = "k", .value = stored, .content_type = type});
            script.run(Transact{.compares = {{Compare::Kind::string, "k", 0, "a"}}});
        }
    }
}

// Prints the shortest sequences that show what level 2 corrected.
void print_what_level_2_changed(FormatLevel level) {
    Script script("level-2", {.versions_per_key = 2}, 8, level);
    for (const std::size_t size : {256U, 257U}) {
        script.run(ChangeMembers{1, {SetAddress{1, std::string(size, 'x')}}});
    }
    script.run(ChangeMembers{1, {AddMember{"n2", "n2", 9, false, level}}});
    script.run(ChangeMembers{1, {SetRole{3, Role::learner}, SetAddress{3, "elsewhere"}}});
    const SessionId session = script.run(OpenSession{.ttl = 1'000});
    for (int i = 0; i < 4; ++i) script.run(PutKey{.key = "app/busy", .session = session});
    script.run(RollBack{.target = "app/", .is_prefix = true, .to = session + 1});
    std::vector<SessionId> holders;
    for (const DurationMs delay : {60'000, 1'000}) {
        holders.push_back(script.run(OpenSession{.ttl = 1'000, .lock_delay = delay}));
        script.run(AcquireLock{.name = "l", .session = holders.back(), .mode = LockMode::shared});
    }
    script.run({.command = ExpireSession{holders[0], 0}, .reading = Reading{1, 1}});
    script.run({.command = ExpireSession{holders[1], 0}, .reading = Reading{1, 50'001}});
    Script::restart();
}

void print_what_level_4_changed(FormatLevel level) {
    Script script("level-4", {}, 1, level);
    const SessionId session = script.run(OpenSession{.name = std::string(256, 'n'), .ttl = 1'000});
    script.run(AcquireLock{.name = "l", .session = session});
    script.run(EndSession{session});
    const Revision first = script.run(PutKey{.key = "app/a", .value = "1"});
    const Revision seen = script.run(PutKey{.key = "app/a", .value = "2"});
    script.run(PutKey{.key = "app/b"});
    for (const Revision as_at : {seen, seen + 9, seen + 1})
        script.run(RollBack{.target = "app/", .is_prefix = true, .to = first, .if_as_at = as_at});
    script.run({.request = {3, 1, 1}, .command = DeletePrefix{.key = "app", .reason = "why"}});
    for (const std::size_t size : {257U, 256U}) {
        script.run(
            ChangeMembers{1, {RemoveMember{3}}, std::string(size, 'a'), std::string(size, 'r')});
    }
    script.run(PutKey{.key = "after it"});
    Script::restart();
}

void print_what_level_5_changed(FormatLevel level) {
    Script script("level-5", {}, 1, level);
    const SessionId holder = script.run(OpenSession{.ttl = 1'000});
    script.run(AcquireLock{.name = "l", .session = holder});
    const AcquireLock wait{.name = "l", .wait = 9'000, .ttl = 1'000, .leave_after = 5'000};
    for (const MemberNumber member : {MemberNumber{1}, MemberNumber{2}})
        script.run({.request = {member, 1, 1}, .idempotency = {{"key", 7}}, .command = wait});
    for (const char* reason : {"first", "second"})
        script.run(ReleaseLock{.name = "l", .force = true, .reason = reason, .asks_first = true});
    Script::restart();
    script.run(AcquireLock{.name = "l", .session = holder});
    script.run(ReleaseLock{.name = "l", .session = holder});
}

void print_what_level_6_changed(FormatLevel level) {
    using Verb = ConsulOperation::Verb;
    Script script("level-6", {.locks_held = 1, .deleted_at_once = 2}, 1, level);
    const auto run = [&script](const ConsulOperation& one) {
        return script.run(ConsulTransact{{one}});
    };
    const auto open = [&script](bool deletes_keys) {
        return script.run(
            OpenSession{.lock_delay = 900, .consul = ConsulTerms{.deletes_keys = deletes_keys}});
    };
    for (const std::size_t more : {0U, 1U}) {
        script.run(ConsulTransact{std::vector<ConsulOperation>(64 + more, {.key = "k"})});
        run({.key = std::string(400 + more, 'x')});
        run({.key = "k", .content_type = std::string(256 + more, 'x')});
        script.run(OpenSession{.consul = ConsulTerms{.node = std::string(256 + more, 'x')}});
        script.run(OpenSession{.consul = ConsulTerms{.ttl = std::string(256 + more, 'x')}});
    }
    for (const bool deletes_keys : {false, true}) {
        const Revision before = run({.key = "a/held", .value = "0", .flags = 5});
        const SessionId holder = open(deletes_keys);
        run({.verb = Verb::lock, .key = "a/held", .value = "1", .flags = ~0ULL, .session = holder});
        script.run(PutKey{.key = "a/held", .value = "2"});
        script.run(RollBack{.target = "a/", .is_prefix = true, .to = before});
        const Revision ended = script.run(EndSession{holder});
        Script::restart();
        const SessionId next = open(false);
        for (const char* key : {"a/held", "other"})
            run({.verb = Verb::lock, .key = key, .session = next});
        script.run(EndKeyDelays{ended, 900});
        script.run(RollBack{.target = "a/", .is_prefix = true, .to = before});
    }
    const SessionId heavy = open(false);
    script.run(AcquireLock{.name = "l", .session = heavy});
    for (const char* key : {"h1", "h2", "h3"})
        run({.verb = Verb::lock,
             .key = key,
             .value = std::string(1U << 20U, 'x'),
             .session = heavy});
    script.run(EndSession{heavy});
    for (const Verb verb : {Verb::check_session, Verb::unlock})
        run({.verb = verb, .key = "h3", .session = heavy});
    for (const char* key : {"a/", "a//b", "ab"}) run({.key = key});
    for (const Verb verb : {Verb::get_tree, Verb::remove_tree, Verb::prune, Verb::prune})
        run({.verb = verb, .key = "a"});
    Script::restart();
}

// Starts at level 6 and repeats one rollback at each later level.
void print_what_level_7_changed(FormatLevel level) {
    Script script("level-7", {}, 1, consul_level);
    const auto run_at_socket = [&script](Command command) {
        script.run({.command = std::move(command), .caller = {Caller::By::socket}});
    };
    run_at_socket(ChangeAccess{EnableAccess{}});
    run_at_socket(ChangeAccess{SetPolicy{{"p", {{Realm::config, "", verb::read | verb::write}}}}});
    run_at_socket(ChangeAccess{SetIdentity{{"i", {"p"}}}});
    run_at_socket(ChangeAccess{AddToken{1, std::string(32, 'd'), "i"}});
    const Revision old = script.machine().revision();
    for (const char* value : {"one", "two"}) run_at_socket(PutKey{.key = "k", .value = value});
    run_at_socket(ErasePast{"k"});
    const RollBack back{.target = "a", .to = script.machine().revision(), .if_as_at = old};
    for (FormatLevel at = consul_level; at <= level; ++at) {
        if (at > consul_level) script.run(RaiseLevel{at, 1});
        script.run({.command = back, .caller = {.by = Caller::By::token, .token = 1}});
    }
}

void print_sessions_opened_by_acquires(FormatLevel level) {
    Script script("own-sessions", {}, 1, level);
    for (const std::size_t size : {257U, 256U}) {
        const std::string name(size, 'n');
        script.run(AcquireLock{.name = "a", .ttl = 1'000, .session_name = name, .lock_delay = 900});
        script.run(AcquireLocks{
            .locks = {{"b"}, {"c"}}, .ttl = 1'000, .session_name = name, .lock_delay = 800});
    }
    Script::restart();
    const Revision last = script.machine().revision();
    script.run(ExpireSessions{{last - 1, last}, 0});
    for (const char* lock : {"a", "b"}) script.run(AcquireLock{.name = lock, .ttl = 1'000});
}

void print_access_at_its_limits(FormatLevel level) {
    Script script("access", {}, 8, level);
    std::cout << "access-limits\n";
    const auto change = [&script](AccessChange what) {
        script.run({.command = ChangeAccess{std::move(what)}, .caller = {Caller::By::socket}});
    };
    const std::string digest(32, 'd');
    change(SetPolicy{{.name = "too early"}});
    change(EnableAccess{});
    for (const std::size_t more : {0U, 1U}) {
        const auto text = [more](std::size_t bound) { return std::string(bound + more, 'x'); };
        change(SetPolicy{{.name = text(63)}});
        change(SetPolicy{{.name = "p", .rules = {{Realm::config, text(400), verb::read}}}});
        change(SetPolicy{{.name = "p", .rules = std::vector<Rule>(64 + more)}});
        change(SetIdentity{{.name = text(63)}});
        change(SetIdentity{{.name = "i", .policies = std::vector<std::string>(16 + more, "p")}});
        change(SetIdentity{{.name = "i", .certificates = {text(256)}}});
        change(AddToken{1 + more, digest, "i", "", text(256)});
        change(AddToken{3 + more, text(32), "i"});
        const auto ten_years = static_cast<DurationMs>(316'224'000'000 + more);
        change(AddToken{5 + more, digest, "i", "", "", ten_years});
        script.run(NoteTokenUses{std::vector<TokenId>(1'024 + more, 1)});
    }
    for (const char* value : {"old", "secret", "new"}) {
        script.run(PutKey{.key = "k", .value = value});
    }
    script.run({.command = ErasePast{"k"}, .caller = {Caller::By::socket}});
    Script::restart();
}

}  // namespace

void print_written_scripts(FormatLevel level) {
    print_texts_at_their_limits(level);
    print_lists_at_their_limits(level);
    print_a_long_deadlock(level);
    print_small_limits_met(level);
    print_too_much_of_keys(level);
    print_members_refused(level);
    print_a_release_by_a_shared_token(level);
    print_writes_under_a_lost_lock(level);
    print_json_compared(level);
    if (level > first_level) print_what_level_2_changed(level);
    if (level >= access_level) print_access_at_its_limits(level);
    if (level >= signature_level) print_what_level_4_changed(level);
    if (level >= graceful_locks_level) print_what_level_5_changed(level);
    if (level >= consul_level) print_what_level_6_changed(level);
    if (level >= sequence_level) {
        // The recording of level 7 was frozen without this script.
        print_what_level_7_changed(level);
        print_sessions_opened_by_acquires(level);
        print_deduplication_scripts(level);
        print_long_name_scripts(level);
        print_tenant_scripts(level);
    }
    if (level >= change_log_level) print_change_log_script(level);
    if (level >= stepwise_delete_level) print_stepwise_delete_script(level);
}

}  // namespace gavel::levels
