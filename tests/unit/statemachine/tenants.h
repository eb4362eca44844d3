#pragma once

#include <gmock/gmock.h>

#include <string>
#include <utility>

#include "statemachine/access/access_state.h"
#include "tests/unit/statemachine/driver.h"

namespace gavel::statemachine {

// Provides a state with access control, in which anonymous and all tenants may do everything except
// administration. Every command also checks the counted use against a recount.
class Tenants : public testing::Test {
protected:
    using What = LimitReached::What;

    Tenants() { start({}); }

    void start(const Limits& limits, FormatLevel level = tenant_level) {
        driver = Driver(limits);
        raise_to(level);
        change(EnableAccess{});
    }
    void raise_to(FormatLevel level) {
        as({}, RaiseLevel{level, driver.machine().globals().epochs.back().number});
    }

    Applied run(const Caller& caller, Command command, const std::string& key = {}) {
        Entry entry{.stamp = date,
                    .command = std::move(command),
                    .reading = Reading{1, clock},
                    .caller = caller};
        if (!key.empty()) entry.idempotency = IdempotencyKey{key, 1};
        return driver.run(entry);
    }
    Outcome as(const Caller& caller, Command command, const std::string& key = {}) {
        return run(caller, std::move(command), key).outcome;
    }
    Outcome change(AccessChange what) { return as(socket, ChangeAccess{std::move(what)}); }

    Caller token_for(const std::string& identity, DurationMs ttl = 0) {
        change(AddToken{++tokens, std::string(token_digest_bytes, 'd'), identity, "", "", ttl});
        return {.by = Caller::By::token, .token = tokens};
    }
    void set_limits(const std::string& name, const Allowance& allowance) {
        change(SetIdentity{{name, {"everything"}, {}, allowance}});
    }
    Caller tenant(const std::string& name, const Allowance& allowance = {}) {
        set_limits(name, allowance);
        return token_for(name);
    }
    IdentityUsage usage(const std::string& name) const {
        return driver.machine().usage_of(driver.machine().access()->rights_of_name(name)->id());
    }

    SessionId open(const Caller& caller, DurationMs lock_delay = 0) {
        const OpenSession command{.ttl = 1'000, .lock_delay = lock_delay};
        return std::get<SessionOpened>(as(caller, command)).session;
    }
    // The session has no TTL.
    SessionId open_consul(const Caller& caller, DurationMs lock_delay = 0) {
        const OpenSession command{.lock_delay = lock_delay, .consul = ConsulTerms{}};
        return std::get<SessionOpened>(as(caller, command)).session;
    }
    void expire(SessionId session) { as({}, ExpireSessions{{session}}); }

    static AcquireLock acquire(const std::string& name, SessionId session,
                               const std::string& metadata = {}) {
        return {.name = name, .session = session, .details = {metadata}, .wait = 1'000};
    }
    static ConsulTransact consul_lock(const std::string& key, SessionId session) {
        return {{{.verb = ConsulOperation::Verb::lock, .key = key, .session = session}}};
    }

    static Outcome over(What what) { return LimitReached{what}; }
    static bool is_granted(const Outcome& outcome) {
        const auto* consul = std::get_if<ConsulTransacted>(&outcome);
        return consul != nullptr ? consul->succeeded()
                                 : std::holds_alternative<LockGranted>(outcome);
    }
    static bool is_queued(const Outcome& outcome) {
        return std::holds_alternative<LockQueued>(outcome);
    }

    const Caller socket{.by = Caller::By::socket};
    Driver driver;
    TimeMs date = 1;
    DurationMs clock = 1;
    TokenId tokens = 0;
};

}  // namespace gavel::statemachine
