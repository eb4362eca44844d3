#include "api/access/redaction.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "api/json/json.h"

namespace gavel::api {
namespace {

// Keeps only the code of the problem, and replaces everything else.
Problem with_detail(const Problem& problem, std::string detail, std::string members = {}) {
    return {problem.code, std::move(detail), std::move(members), std::string(partial_field)};
}

}  // namespace

statemachine::Ptr<statemachine::Rights> current_rights(const Call& call) {
    return identify(*call.services.gateway.access(), call.auth.credentials).rights;
}

Problem redact(const Call& call, const statemachine::Outcome& outcome, Problem problem) {
    using namespace statemachine;  // NOLINT(google-build-using-namespace)
    const auto access_state = call.services.gateway.access();
    if (!access_state->is_on()) return problem;
    const auto rights = identify(*access_state, call.auth.credentials).rights;
    const auto may_read = [&](std::string_view lock) {
        return rights != nullptr && rights->allows(Realm::locks, verb::read, lock);
    };
    // The outcome does not name the lock of a guard, so it is taken from the required rights.
    const auto may_read_its_locks = [&] {
        const Permissions& needs = call.auth.needs;
        const auto is_lock_need = [](const Permission& need) { return need.realm == Realm::locks; };
        if (std::ranges::none_of(needs, is_lock_need))
            return rights != nullptr && rights->allows_all(Realm::locks, verb::read, {});
        return std::ranges::all_of(needs, [&](const Permission& need) {
            return !is_lock_need(need) || may_read(need.name);
        });
    };

    if (const auto* held = std::get_if<LockHeld>(&outcome)) {
        if (held->lock.empty() ? may_read_its_locks() : may_read(held->lock)) return problem;
        JsonWriter json;
        json.key("holders").open('[').close(']');
        if (!held->lock.empty()) json.text("lock", held->lock);
        return with_detail(problem, "another session holds the lock or is ahead in the queue",
                           ',' + json.take());
    }
    const auto* run = std::get_if<RunRefused>(&outcome);
    if (run != nullptr && run->reason == RunRefused::Reason::already_run && !may_read(call.name)) {
        return with_detail(problem, "the label '" + run->label + "' can have no further run",
                           ',' + JsonWriter().text("label", run->label).take());
    }
    if (std::holds_alternative<NotHolder>(outcome) && !may_read(call.name)) {
        return with_detail(
            problem,
            "the session and fencing token do not identify exactly one holder of the lock");
    }
    if (std::holds_alternative<StaleToken>(outcome) && !may_read_its_locks()) {
        return with_detail(problem,
                           "the fencing token does not belong to a current holder of the lock");
    }
    if (const auto* deadlock = std::get_if<Deadlock>(&outcome)) {
        const auto is_readable = [&](const Deadlock::Wait& wait) { return may_read(wait.lock); };
        if (std::ranges::all_of(deadlock->cycle, is_readable)) return problem;
        return with_detail(problem,
                           "the session would wait for another session that is waiting for it");
    }
    if (const auto* exceeded = std::get_if<QuotaExceeded>(&outcome)) {
        const bool may_see =
            rights != nullptr &&
            rights->allows_all(Realm::config, verb::read | verb::quota, exceeded->prefix);
        if (!may_see) return with_detail(problem, "the write would exceed a quota");
    }
    return problem;
}

bool may_see_schema_of(const Call& call, std::string_view key) {
    using namespace statemachine;  // NOLINT(google-build-using-namespace)
    const auto rights = current_rights(call);
    return rights != nullptr && rights->allows(Realm::config, verb::read | verb::schema, key);
}

bool may_list_own_sessions(const statemachine::Rights& rights) {
    return rights.id() != statemachine::anonymous_id ||
           rights.allows({.kind = statemachine::Permission::Kind::sessions});
}

Response mark_partial_if(bool is_partial, Response response) {
    if (is_partial) response.fields += partial_field;
    return response;
}

}  // namespace gavel::api
