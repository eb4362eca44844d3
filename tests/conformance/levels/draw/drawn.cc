#include <array>
#include <type_traits>

#include "base/prng.h"
#include "script.h"
#include "statemachine/keys/schemas.h"
#include "tests/unit/statemachine/chance.h"

namespace gavel::levels {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

constexpr int commands_per_script = 500;
constexpr DurationMs hour_ms = 3'600'000;

// Adds what Chance leaves out: text fields, JSON with whitespace, and several membership changes in
// one command.
class CommandDecorator {
public:
    CommandDecorator(std::uint64_t seed, const Machine& machine) : prng_(seed), machine_(machine) {}

    template <class Kind>
    void operator()(Kind& command) {
        // Chance itself sets the author and reason of membership changes, at the level that allows
        // it.
        if constexpr (!std::is_same_v<Kind, ChangeMembers>) {
            if constexpr (requires { command.author; }) maybe(command.author, "ann");
            if constexpr (requires { command.reason; }) maybe(command.reason, "für dich");
        }
        if constexpr (requires { command.content_type; }) maybe(command.content_type, "a/b");
        if constexpr (requires { command.guard; }) {
            if (command.guard) command.guard->session = holder_of(command.guard->lock);
        }
        decorate(command);
    }

private:
    void maybe(std::string& text, const char* other) {
        if (prng_.chance(30)) text = other;
    }
    void maybe_json(Bytes& value, std::uint64_t percent) {
        if (prng_.chance(percent)) value = json_texts.at(prng_.below(json_texts.size()));
    }
    SessionId holder_of(const std::string& lock) {
        const auto view = machine_.lock(lock);
        if (!view || view->holders.empty() || prng_.chance(50)) return 0;
        return view->holders.back()->session + prng_.below(2);
    }
    Revision governing(std::string_view key) const {
        Revision found = 0;
        // Schemas are ordered by prefix, so the longest match comes last.
        for (const auto& schema : machine_.schemas()) {
            if (key.starts_with(schema->prefix)) found = schema->revision;
        }
        return found;
    }

    void decorate(auto&) {}
    void decorate(OpenSession& command) {
        maybe(command.metadata, "{}");
        command.ends_with_locks = prng_.chance(15);
    }
    void decorate(PutKey& command) { maybe_json(command.value, 40); }
    void decorate(PutOperation& operation) { maybe_json(operation.value, 40); }
    void decorate(Transact& command) {
        for (Compare& compare : command.compares) {
            if (compare.kind == Compare::Kind::json) maybe_json(compare.value, 60);
            if (compare.kind == Compare::Kind::token) compare.session = holder_of(compare.name);
        }
        for (Operation& operation : command.then) std::visit(*this, operation);
        for (Operation& operation : command.otherwise) std::visit(*this, operation);
    }
    void decorate(RollBack& command) {
        if (prng_.chance(40)) return;
        command.judged =
            digest_of_restored(machine_.plan(command), [this](auto key) { return governing(key); });
    }
    void decorate(ChangeMembers& command) {
        if (prng_.chance(15)) command.based_on = 0;
        while (prng_.chance(35)) {
            const std::string name = "n" + std::to_string(prng_.below(9));
            const std::string address = prng_.chance(70) ? name : "n1";
            command.changes.emplace_back(
                AddMember{name, address, prng_.below(9), prng_.chance(50)});
        }
    }

    Prng prng_;
    const Machine& machine_;
};

Limits limits_of(std::uint64_t seed) {
    if (seed % 4 == 0) return {};
    Limits limits = tight;
    if (seed % 4 == 1) return limits;
    limits.deadlock_steps = 2 + seed % 5;
    limits.compared_at_once = 12;
    limits.idempotency_least_ms = 400;
    limits.voters = 3;
    limits.members = 4;
    limits.pending_epochs = 1;
    limits.removed_members = 1;
    limits.history_gaps = 12;
    limits.retained_history_ms = 60'000;
    if (seed % 4 == 2) return limits;
    limits.sessions = 9;
    limits.locks_held = 12;
    limits.waiters = 16;
    limits.locks_per_session = 5;
    limits.grants_per_command = 1;
    limits.keys = 8;
    limits.key_bytes = 400;
    limits.keys_per_session = 4;
    return limits;
}

}  // namespace

void print_drawn_script(FormatLevel level, std::uint64_t seed) {
    constexpr std::array<std::uint64_t, 3> alphas{1, 8, 64};
    Limits limits = limits_of(seed);
    const auto reset = [&](std::string_view, auto field) { limits.*field = Limits{}.*field; };
    if (level < access_level) for_each_access_limit(reset);
    if (level < sequence_level) for_each_sequence_limit(reset);
    if (level < statemachine::change_log_level) for_each_log_limit(reset);
    Script script("seed-" + std::to_string(seed), limits, alphas.at(seed % alphas.size()));
    Chance chance(seed, level);
    CommandDecorator decorator(~seed, script.machine());
    // Under the product's limits, nothing expires unless days pass.
    const DurationMs leap = limits.version_ms == Limits{}.version_ms ? 23 * hour_ms : 0;
    constexpr TimeMs first_stamp = 1'700'000'000'000;
    TimeMs ahead = first_stamp;
    for (int i = 0; i < commands_per_script; ++i) {
        if (chance.percent(3)) script.noop();
        if (chance.percent(3)) Script::restart();
        if (chance.percent(10)) ahead += leap;
        Entry entry = chance.entry(script.machine());
        if (entry.stamp != 0) entry.stamp += ahead;
        if (entry.reading) entry.reading->at += ahead - first_stamp;
        std::visit(decorator, entry.command);
        script.run(entry);
    }
    Script::restart();
}

}  // namespace gavel::levels
