#include "api/resources/judged.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "api/json/json.h"
#include "api/json/schema_book.h"
#include "api/resources/resources.h"
#include "statemachine/keys/schemas.h"

namespace gavel::api {
namespace {

Problem violation(const Call& call, const PutOfCommand& put, const SchemaBook::Verdict& verdict) {
    JsonWriter key;
    key.text(put.key);
    if (!may_see_schema_of(call, put.key)) {
        return {ProblemCode::schema_violation,
                "the value of '" + std::string(put.key) + "' violates its schema",
                ",\"key\":" + key.take(), std::string(partial_field)};
    }
    JsonWriter json;
    json.open('{').text("prefix", verdict.schema->prefix);
    json.number("revision", verdict.schema->revision).close('}');
    JsonWriter violations;
    write_violations(violations, verdict.reasons);
    const auto& first = verdict.reasons.front();
    // Every reason is a predicate whose subject is the value at the reason's pointer.
    const std::string subject =
        first.pointer.empty() ? "the value " : "the value at " + first.pointer + ' ';
    return {ProblemCode::schema_violation,
            "the value of '" + std::string(put.key) + "' violates the schema for '" +
                verdict.schema->prefix + "': " + subject + first.text,
            ",\"key\":" + key.take() + ",\"schema\":" + json.take() +
                ",\"violations\":" + violations.take()};
}

using statemachine::PutOperation;

// Without conditions, `then` is what would be done, and a put that nothing in it undoes keeps it
// from that: no other operation has an empty key. All else stays at its place, for a repetition
// finds there what it got, and whether that was written over.
void make_unfit(statemachine::Transact& command) {
    // It has no more parts than before: where no put is in `then`, one was in `otherwise`, which
    // without conditions is never done.
    if (command.compares.empty()) command.otherwise.clear();
    command.compares.clear();
    for (auto* branch : {&command.then, &command.otherwise}) {
        for (auto& operation : *branch) {
            if (auto* put = std::get_if<PutOperation>(&operation)) *put = {.key = put->key};
        }
    }
    const auto is_put = [](const auto& one) { return std::holds_alternative<PutOperation>(one); };
    auto first = std::ranges::find_if(command.then, is_put);
    if (first == command.then.end()) first = command.then.emplace(first);
    *first = PutOperation{.schema = statemachine::no_schema};
}

}  // namespace

std::vector<PutOfCommand> puts_of(statemachine::Command& command) {
    if (auto* put = std::get_if<statemachine::PutKey>(&command)) {
        return {{put->key, put->content_type, put->value.view(), &put->schema}};
    }
    std::vector<PutOfCommand> puts;
    if (auto* consul = std::get_if<statemachine::ConsulTransact>(&command)) {
        for (auto& one : consul->operations) {
            if (one.puts())
                puts.push_back({one.key, one.content_type, one.value.view(), &one.schema});
        }
    }
    auto* transact = std::get_if<statemachine::Transact>(&command);
    if (transact == nullptr) return puts;
    for (auto* branch : {&transact->then, &transact->otherwise}) {
        for (auto& operation : *branch) {
            auto* put = std::get_if<statemachine::PutOperation>(&operation);
            if (put == nullptr) continue;
            puts.push_back({put->key, put->content_type, put->value.view(), &put->schema});
        }
    }
    return puts;
}

void make_unfit(statemachine::Command& command) {
    using statemachine::no_schema;
    if (auto* put = std::get_if<statemachine::PutKey>(&command)) put->schema = no_schema;
    if (auto* transact = std::get_if<statemachine::Transact>(&command)) make_unfit(*transact);
    if (auto* back = std::get_if<statemachine::RollBack>(&command)) back->judged = no_schema;
}

namespace {

// A command whose values are being judged.
struct Putting {
    std::vector<PutOfCommand> puts{};
    core::Gateway::Schemas schemas{};
    Deadline deadline{};
    std::function<void(const CallPtr&, std::optional<Problem>)> then{};
    std::size_t next{};
    Effort effort{};  // For all of them.
};

void judge_further(const CallPtr& call, Putting putting) {
    Effort turn{.left = effort_per_turn};
    while (putting.next < putting.puts.size() && turn.left > 0) {
        const PutOfCommand& put = putting.puts[putting.next++];
        const std::uint64_t before = putting.effort.left;
        const auto verdict = call->services.schemas.judge(
            putting.schemas, put.key, put.content_type, put.value, putting.effort);
        if (!verdict.reasons.empty()) return putting.then(call, violation(*call, put, verdict));
        *put.schema = verdict.revision();
        turn.spend(before - putting.effort.left + verdict.reading);
    }
    if (putting.next == putting.puts.size()) return putting.then(call, std::nullopt);
    if (std::chrono::steady_clock::now() >= putting.deadline) {
        return respond(call, to_problem(core::Failure{core::Failure::Kind::overloaded}, false));
    }
    call->services.mailbox.in_turn(effort_per_turn, [call, putting = std::move(putting)]() mutable {
        if (!call->is_gone()) judge_further(call, std::move(putting));
    });
}

// A rollback whose values are being judged.
struct Restoring {
    statemachine::RollBackPlan plan{};
    core::Gateway::Schemas schemas{};
    Deadline deadline{};
    std::function<void(const CallPtr&, const RestoredVerdict&)> then{};
    std::size_t next{};
    Effort effort{.left = 10 * Effort::most};  // For all of it.

    // The next value, if there is one. What it took is taken from `turn`.
    std::optional<Problem> judge_next(const Call& call, Effort& turn) {
        const auto& past = plan.changes[next++].past;
        if (past == nullptr) return std::nullopt;
        Effort own{.left = std::min(Effort::most, effort.left)};
        const std::uint64_t before = own.left;
        const auto verdict = call.services.schemas.judge(schemas, past->key, past->content_type,
                                                         past->value.view(), own);
        effort.spend(before - own.left);
        turn.spend(before - own.left + verdict.reading + 100);
        if (verdict.reasons.empty()) return std::nullopt;
        return violation(call, {past->key, past->content_type, past->value.view(), nullptr},
                         verdict);
    }
    RestoredVerdict good() const {
        return {.problem = std::nullopt,
                .judged = statemachine::digest_of_restored(plan, [&](std::string_view key) {
                    const auto schema = SchemaBook::governing(schemas, key);
                    return schema == nullptr ? statemachine::Revision{0} : schema->revision;
                })};
    }
};

void judge_further(const CallPtr& call, const std::shared_ptr<Restoring>& restoring) {
    Effort turn{.left = effort_per_turn};
    while (restoring->next < restoring->plan.changes.size() && turn.left > 0) {
        if (auto problem = restoring->judge_next(*call, turn)) {
            return restoring->then(call, {.problem = std::move(problem)});
        }
    }
    if (restoring->next == restoring->plan.changes.size()) {
        return restoring->then(call, restoring->good());
    }
    if (std::chrono::steady_clock::now() >= restoring->deadline) {
        return respond(call, to_problem(core::Failure{core::Failure::Kind::timed_out}, false));
    }
    call->services.mailbox.in_turn(effort_per_turn, [call, restoring] {
        if (!call->is_gone()) judge_further(call, restoring);
    });
}

}  // namespace

void judge(const CallPtr& call, statemachine::Command& command, Deadline deadline,
           std::function<void(const CallPtr& call, std::optional<Problem> problem)> then) {
    judge_further(call, Putting{puts_of(command), call->services.gateway.schemas(), deadline,
                                std::move(then)});
}

void judge(const CallPtr& call, const statemachine::RollBackPlan& plan, Deadline deadline,
           std::function<void(const CallPtr& call, const RestoredVerdict& verdict)> then) {
    auto schemas = call->services.gateway.schemas();
    if (schemas == nullptr) return then(call, {});
    judge_further(call, std::make_shared<Restoring>(
                            Restoring{plan, std::move(schemas), deadline, std::move(then)}));
}

void write_violations(JsonWriter& json, const std::vector<JsonSchema::Reason>& reasons) {
    json.open('[');
    for (const auto& reason : reasons) {
        json.open('{').text("pointer", reason.pointer).text("reason", reason.text).close('}');
    }
    json.close(']');
}

}  // namespace gavel::api
