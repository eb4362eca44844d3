#include "tests/simulation/histories.h"

#include "tests/simulation/failure.h"

namespace gavel::simulation {
namespace {

using linearizability::Verdict;
using statemachine::LockMode;
using statemachine::SessionId;
using statemachine::Token;

template <class M>
void check(const Log<M>& log, const std::string& kind, Reached& reached) {
    const auto report = log.check();
    reached.count("operations on a " + kind + " checked", log.size());
    if (report.verdict == Verdict::undecided) reached.count("history undecided");
    if (report.verdict != Verdict::broken) return;
    throw Failure("what clients saw of the " + kind + " " + report.key.value_or("?") +
                  " is not linearizable (" + std::to_string(report.order.size()) +
                  " operations can be explained)");
}

}  // namespace

void LockHistories::forget(Call call) { log_.forget(call); }

LockHistories::Call LockHistories::acquire(std::uint64_t client, Time now, const std::string& lock,
                                           SessionId session, LockMode mode) {
    const auto input = mode == LockMode::exclusive ? Lock::acquire_alone(session)
                                                   : Lock::acquire(session, limit_of(lock));
    return log_.call(client, now, input.of(lock));
}

LockHistories::Call LockHistories::release(std::uint64_t client, Time now, const std::string& lock,
                                           SessionId session, Token token) {
    return log_.call(client, now, Lock::release(session, token).of(lock));
}

LockHistories::Call LockHistories::take_away(std::uint64_t client, Time now,
                                             const std::string& lock) {
    return log_.call(client, now, Lock::take_away().of(lock));
}

LockHistories::Call LockHistories::inspect(std::uint64_t client, Time now,
                                           const std::string& lock) {
    return log_.call(client, now, Lock::inspect().of(lock));
}

LockHistories::Call LockHistories::end(std::uint64_t client, Time now, const std::string& lock,
                                       SessionId session, bool delays) {
    return log_.call(client, now, Lock::end(session, delays).of(lock));
}

void LockHistories::answer(Call call, Time now, const statemachine::Outcome& outcome) {
    using namespace statemachine;
    if (const auto* granted = std::get_if<LockGranted>(&outcome)) {
        log_.answer(call, now, Lock::granted(granted->token));
    } else if (const auto* held = std::get_if<LockHeld>(&outcome)) {
        // Free, but another one's turn: nothing that the model knows of.
        if (held->holder == 0 && held->token == 0) return forget(call);
        log_.answer(call, now, Lock::held(held->holder, held->token, held->others + 1));
    } else if (std::holds_alternative<LockReleased>(outcome)) {
        log_.answer(call, now, Lock::released());
    } else if (std::holds_alternative<LeftQueue>(outcome)) {
        log_.answer(call, now, Lock::left_queue());
    } else if (std::holds_alternative<NotHolder>(outcome)) {
        log_.answer(call, now, Lock::not_holder());
    } else if (std::holds_alternative<SessionNotFound>(outcome)) {
        log_.answer(call, now, Lock::no_session());
    } else if (std::holds_alternative<Deadlock>(outcome) ||
               std::holds_alternative<LockRefused>(outcome)) {
        forget(call);
    } else {
        throw Failure("a lock's command has an outcome of its kind");
    }
}

void LockHistories::answer_inspection(Call call, Time now,
                                      const std::optional<statemachine::LockView>& lock) {
    Lock::Output::Holders holders;
    if (lock) {
        for (const auto& holder : lock->holders) {
            holders.emplace_back(holder->session, holder->token);
        }
    }
    log_.answer(call, now, Lock::list(std::move(holders)));
}

void LockHistories::answer_end(Call call, Time now, bool ended) {
    log_.answer(call, now, ended ? Lock::ended() : Lock::no_session());
}

void LockHistories::check(Reached& reached) const { simulation::check(log_, "lock", reached); }

void Histories::check(Reached& reached) const {
    simulation::check(keys, "key", reached);
    locks.check(reached);
    simulation::check(sessions, "session", reached);
    simulation::check(stores, "store", reached);
}

}  // namespace gavel::simulation
