// These are the hand-written scripts for the idempotency keys of level 8. Sizes are literals
// because they belong to the level: a record counts as 176 bytes.
#include <string>
#include <utility>

#include "script.h"

namespace gavel::levels {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

constexpr DurationMs minute_ms = 60'000;

// A script whose commands have idempotency keys and a running age clock.
class KeyedScript {
public:
    KeyedScript(const std::string& name, const Limits& limits, FormatLevel level)
        : script_(name, limits, 1, level) {}

    // Returns the command's slot.
    Revision run(const std::string& key, Command command, const Caller& caller = {}) {
        return run_entry({.request = {1, 1, ++requests_},
                          .idempotency = IdempotencyKey{key, 1},
                          .command = std::move(command),
                          .caller = caller});
    }
    Revision put(const std::string& key, const Caller& caller = {}) {
        return run(key, PutKey{.key = "k"}, caller);
    }
    Revision run_as_leader(Command command) { return run_entry({.command = std::move(command)}); }
    Revision run_entry(Entry entry) {
        entry.reading = Reading{1, ++clock_};
        script_.run(entry);
        return applied();
    }
    void wait(DurationMs duration) { clock_ += duration; }
    Revision applied() const { return script_.machine().revision(); }

private:
    Script script_;
    std::uint64_t requests_ = 0;
    DurationMs clock_ = 0;
};

std::string key_of(char client, std::uint64_t sequence, Revision revision = 0) {
    return "gavel-seq." + std::string(16, client) + '.' + std::to_string(sequence) + '.' +
           std::to_string(revision);
}

// The row shows whether a key counts as sequenced or as plain.
void print_key_syntax(FormatLevel level) {
    KeyedScript script("key-syntax", {}, level);
    std::cout << "sequence-limits\n";
    for (const std::size_t size : {15U, 16U, 64U, 65U}) {
        script.put("gavel-seq." + std::string(size, 'x') + ".1.0");
    }
    for (const char* rest :
         {"AZaz09-_.1.0", "+.1.0", ".0.0", ".01.00", ".2", ".2.", "..0", ".2.0.0", ".-2.0", ".2.0 ",
          ".18446744073709551615.0", ".18446744073709551616.0"}) {
        script.put("gavel-seq." + std::string(16, 'y') + rest);
    }
    script.put("GAVEL-SEQ." + std::string(16, 'z') + ".1.0");
    Script::restart();
}

void print_client_evictions(FormatLevel level) {
    KeyedScript script("evictions", {.client_bytes = 352}, level);
    script.put(key_of('a', 1));
    const Revision evicted = script.put(key_of('b', 1));
    for (const std::uint64_t sequence : {3U, 3U, 2U}) script.put(key_of('a', sequence));
    script.run_entry({.idempotency = {{key_of('a', 3), 2}}, .command = PutKey{.key = "other"}});
    script.wait(minute_ms);
    script.put(key_of('c', 1));
    Script::restart();
    script.put(key_of('b', 1));
    script.put(key_of('b', 2, evicted - 1));
    script.put(key_of('b', 3, script.applied() + 1));
    script.put(key_of('b', 4, evicted));
    script.put(key_of('b', 5, script.applied()));
    // An outcome with a list counts more, so it evicts both other clients.
    script.run(key_of('d', 1, script.applied()), Transact{.then = {PutOperation{.key = "k"}}});
    Script::restart();
}

void print_full_table_and_reserves(FormatLevel level) {
    KeyedScript script("reserves", {.idempotency_bytes = 352, .idempotency_reserve_bytes = 177},
                       level);
    for (const char* key : {"a", "b", "refused", "a"}) script.put(key);
    script.put(key_of('a', 1));
    for (const std::string number : {"1", "2", "3"}) {
        script.run("delete-" + number, DeleteKey{.key = "k"});
        script.run("break-" + number, ReleaseLock{.name = "l", .force = true, .reason = "r"});
        script.run("acquire-" + number, AcquireLock{.name = number, .ttl = 1'000});
        Script::restart();
    }
    script.run("enable", ChangeAccess{EnableAccess{}}, {Caller::By::socket});
    // The keys of a small table last for a day.
    for (const DurationMs minutes : {1'439, 1}) {
        script.wait(minutes * minute_ms);
        script.put("later");
    }
    Script::restart();
}

void print_reserves_under_low_storage(FormatLevel level) {
    KeyedScript script("low-storage", {.idempotency_keys = 1, .idempotency_reserve_bytes = 2'832},
                       level);
    for (const char* key : {"a", "b", "c", "refused"})
        script.run_entry({.idempotency = {{key, 1, true}}, .command = DeleteKey{.key = "k"}});
}

void print_expiry_of_many_keys(FormatLevel level) {
    KeyedScript script("expiry", {.request_window = 4, .idempotency_keys = 4}, level);
    for (int i = 0; i < 1'040; ++i) script.run(std::to_string(i), DeleteKey{.key = "k"});
    script.run_entry(
        {.idempotency = {{"no space", 1}}, .command = PutKey{.key = "k"}, .spares_room = true});
    script.run_entry({.idempotency = {{"low", 1, true}}, .command = PutKey{.key = "k"}});
    script.wait(9 * minute_ms);
    script.run("0", DeleteKey{.key = "k"});
    script.wait(minute_ms);
    script.run("0", DeleteKey{.key = "k"});
    for (int i = 0; i < 2; ++i) script.run_as_leader(NoteTokenUses{});
    Script::restart();
}

void print_waits_with_keys(FormatLevel level) {
    KeyedScript script("keyed-waits", {}, level);
    const AcquireLock acquire{.name = "l", .wait = 9'000, .ttl = 1'000};
    SessionId holder = script.run("holder", acquire);
    for (const std::string& key : {std::string("plain"), key_of('a', 1)}) {
        const SessionId waiter = script.run(key, acquire);
        Script::restart();
        script.run(key, acquire);
        script.run_as_leader(EndSession{std::exchange(holder, waiter)});
        script.run(key, acquire);
    }
}

void print_keys_of_identities(FormatLevel level) {
    KeyedScript script("keys-of-identities", {}, level);
    for (const AccessChange& change : std::initializer_list<AccessChange>{
             EnableAccess{}, SetIdentity{{"i", {"everything"}, {}, {.idempotency_keys = 1}}},
             AddToken{1, std::string(32, 'd'), "i"}}) {
        script.run_entry({.command = ChangeAccess{change}, .caller = {Caller::By::socket}});
    }
    const Caller identity{.by = Caller::By::token, .token = 1};
    for (const std::string& key : {std::string("plain"), key_of('a', 1)}) {
        script.put(key);
        script.put(key, identity);
    }
    for (const char* key : {"first", "beyond the allowance"}) script.put(key, identity);
    script.put(key_of('a', 2), identity);
    for (const char* key : {"recorded", "not recorded"}) script.run(key, EndSession{1}, identity);
    script.wait(10 * minute_ms);
    script.put("replaces the first", identity);
    Script::restart();
}

void print_retries_across_the_upgrade(FormatLevel level) {
    KeyedScript script("upgrade", {}, files_level);
    const auto put_all = [&script] {
        script.put("plain");
        script.put(key_of('a', 1));
    };
    put_all();
    script.run_as_leader(RaiseLevel{level, 1});
    put_all();
    script.put(key_of('a', 2));
    Script::restart();
    put_all();
    script.wait(1'440 * minute_ms);
    put_all();
}

}  // namespace

void print_deduplication_scripts(FormatLevel level) {
    print_key_syntax(level);
    print_client_evictions(level);
    print_full_table_and_reserves(level);
    print_reserves_under_low_storage(level);
    print_expiry_of_many_keys(level);
    print_waits_with_keys(level);
    print_keys_of_identities(level);
    print_retries_across_the_upgrade(level);
}

}  // namespace gavel::levels
