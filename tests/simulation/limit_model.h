#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>

#include "statemachine/access/access_state.h"
#include "statemachine/machine.h"
#include "tests/simulation/failure.h"
#include "tests/simulation/reached.h"

namespace gavel::simulation {

// Checks the limits of identities from level 8 on: no command takes an identity beyond a limit, and
// only a limit that is set refuses a command. It is header-only, so that the state machine's
// property tests can use it too. Each check throws Failure.
class LimitModel {
public:
    // Both arguments must outlive the model.
    LimitModel(const statemachine::Machine& machine, Reached& reached)
        : machine_(machine), reached_(reached) {}

    // Call this right after the machine has applied the entry.
    void check(const statemachine::Entry& entry, const statemachine::Applied& applied) {
        if (level_ >= statemachine::tenant_level && access_->is_on()) {
            for (const auto& [id, rights] : access_->rights) check_growth(id, rights->allowance());
            if (!applied.repeated) check_refusal(entry, applied.outcome);
            count_cases(entry, applied);
        }
        level_ = machine_.globals().level;
        access_ = machine_.access();
        used_.clear();
        for (const auto& [id, rights] : access_->rights) used_[id] = machine_.usage_of(id);
    }

private:
    using Allowance = statemachine::Allowance;
    using What = statemachine::LimitReached::What;

    void check_growth(statemachine::IdentityId id, const Allowance& allowance) const {
        const auto fits = [](std::uint64_t limit, std::uint64_t before, std::uint64_t after) {
            return limit == 0 || after <= before || after <= limit;
        };
        const statemachine::IdentityUsage& was = used_.at(id);
        const statemachine::IdentityUsage is = machine_.usage_of(id);
        expect(fits(allowance.sessions, was.sessions, is.sessions), "the limit of sessions holds");
        expect(fits(allowance.waits, was.waits, is.waits), "the limit of waits holds");
        expect(fits(allowance.clients, was.clients, is.clients), "the limit of clients holds");
        // Other identities may fill the sessions of anonymous, within their own limits.
        if (id == statemachine::anonymous_id) return;
        expect(fits(allowance.locks, was.locks + was.waits, is.locks + is.waits),
               "the limit of locks holds");
        expect(fits(allowance.lock_bytes, was.lock_bytes, is.lock_bytes),
               "the limit of lock bytes holds");
        expect(fits(allowance.lock_delays, was.lock_delays, is.lock_delays),
               "the limit of lock-delays holds");
    }

    void check_refusal(const statemachine::Entry& entry, const statemachine::Outcome& outcome) {
        struct Limit {
            const char* name;
            std::uint64_t Allowance::* value;
        };
        static const std::map<What, Limit> limits{
            {What::own_sessions, {"sessions", &Allowance::sessions}},
            {What::own_waits, {"waits", &Allowance::waits}},
            {What::own_locks, {"locks", &Allowance::locks}},
            {What::own_lock_bytes, {"lock_bytes", &Allowance::lock_bytes}},
            {What::own_lock_delays, {"lock_delays", &Allowance::lock_delays}},
            {What::own_idempotency_keys, {"idempotency_keys", &Allowance::idempotency_keys}},
            {What::own_clients, {"clients", &Allowance::clients}}};
        const auto* refusal = std::get_if<statemachine::LimitReached>(&outcome);
        const auto limit = refusal != nullptr ? limits.find(refusal->what) : limits.end();
        if (limit == limits.end()) return;
        expect(access_->rights_of(entry.caller)->allowance().*limit->second.value != 0,
               "only a limit that is set refuses a command");
        reached_.count(std::string("identity at its limit of ") + limit->second.name);
    }

    void count_cases(const statemachine::Entry& entry, const statemachine::Applied& applied) {
        const auto* change = std::get_if<statemachine::ChangeAccess>(&entry.command);
        const auto* changed = std::get_if<statemachine::AccessChanged>(&applied.outcome);
        if (change != nullptr && !change->now && changed != nullptr && changed->sessions_ended > 0)
            reached_.count("session ended with its owner's last credential");
        if (change != nullptr && changed != nullptr) {
            if (std::holds_alternative<statemachine::SignIn>(change->change))
                reached_.count("workload signed in");
            if (std::holds_alternative<statemachine::RotateToken>(change->change))
                reached_.count("token rotated");
        }
        for (const auto& event : applied.events) {
            const auto* put = std::get_if<statemachine::KeyPutEvent>(&event.body);
            if (put != nullptr && put->value->key.size() > statemachine::name_bytes_max)
                reached_.count("key with a long name stored");
        }
    }

    const statemachine::Machine& machine_;
    Reached& reached_;
    // These three describe the state before the command.
    statemachine::FormatLevel level_ = statemachine::first_level;
    statemachine::Ptr<statemachine::AccessState> access_ = statemachine::disabled_access_state();
    std::map<statemachine::IdentityId, statemachine::IdentityUsage> used_;
};

}  // namespace gavel::simulation
