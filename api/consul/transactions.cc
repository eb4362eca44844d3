// This file implements PUT /v1/txn.
#include <algorithm>

#include "api/access/authorisation.h"
#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_text.h"
#include "api/consul/handlers.h"
#include "api/consul/ids.h"
#include "api/consul/responses.h"
#include "api/consul/transaction_body.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "statemachine/access/required_permissions.h"

namespace gavel::api::consul {
namespace {

using statemachine::ConsulOperation;
using statemachine::ConsulTransacted;

// A transaction in flight. Its values have been dropped, because the response does not need them.
struct PendingTransaction {
    TransactionBody body{};
    bool is_read_only{};
    bool is_stale{};
};
using PendingTransactionPtr = std::shared_ptr<const PendingTransaction>;

std::string failure_message(const ConsulOperation& operation,
                            const TransactionBody::Spelling& spelling,
                            const ConsulTransacted::Judged& result) {
    using Verb = ConsulOperation::Verb;
    using Verdict = ConsulTransacted::Verdict;
    const std::string key = "key " + go_quoted(operation.key);
    const Verb verb = operation.verb;
    switch (result.verdict) {
        case Verdict::no_key:
            return "Must provide key";
        case Verdict::delayed:
            return "failed to lock " + key + " due to lock delay";
        case Verdict::stale:
            if (verb != Verb::check_index)
                return (verb == Verb::cas ? "failed to set " : "failed to delete ") + key +
                       ", index is stale";
            return "failed index check for " + key + ", current modify index " +
                   std::to_string(result.number) + " != " + std::to_string(operation.index);
        case Verdict::absent:
            if (verb == Verb::get) return key + " doesn't exist";
            return (verb == Verb::check_index ? "failed to check index, "
                                              : "failed to check session, ") +
                   key + " doesn't exist";
        case Verdict::present:
            return key + " exists";
        case Verdict::no_session:
            return missing_session_message(spelling.session);
        case Verdict::not_holder:
            if (verb == Verb::lock) return "failed to lock " + key + ", lock is already held";
            if (verb == Verb::check_session) {
                return "failed session check for " + key + ", current session " +
                       go_quoted(result.number != 0 ? uuid_of(result.number) : "") +
                       " != " + go_quoted(spelling.session);
            }
            if (spelling.session.empty()) return missing_session_message("");
            return "failed to unlock " + key + ", lock isn't held, or is held by another session";
        case Verdict::done:
        case Verdict::unknown_verb:
            break;
    }
    return "unknown KV verb " + go_quoted(spelling.verb);
}

// `json` must already contain the results and the errors.
Response finish_transaction_response(const Call& call, const PendingTransaction& pending,
                                     JsonWriter& json, unsigned status) {
    if (!pending.is_read_only) return go_json_response(call, json.close('}').take(), status);
    const LeaderContact contact = leader_contact(call, pending.is_stale);
    json.number("Index", 0).number("LastContact", contact.last_contact_ms * 1'000'000);
    json.flag("KnownLeader", contact.knows_leader).text("ConsistencyLevel", "");
    return with_contact(go_json_response(call, json.close('}').take(), status), contact);
}

// `message_of` returns an empty text for an operation that did not fail.
Response failed_transaction_response(const Call& call, const PendingTransaction& pending,
                                     const std::function<std::string(std::size_t)>& message_of) {
    JsonWriter json;
    json.open('{').key("Results").null().key("Errors").open('[');
    for (std::size_t i = 0; i < pending.body.spellings.size(); ++i) {
        if (const auto what = message_of(i); !what.empty())
            json.open('{').number("OpIndex", i).text("What", what).close('}');
    }
    return finish_transaction_response(call, pending, json.close(']'), 409);
}

Response transaction_response(const Call& call, const PendingTransaction& pending,
                              const ConsulTransacted& outcome,
                              std::span<const statemachine::Ptr<statemachine::KeyValue>> keys) {
    const auto& operations = pending.body.command.operations;
    if (!outcome.succeeded()) {
        return failed_transaction_response(call, pending, [&](std::size_t i) {
            const auto& result = outcome.operations.at(i);
            if (result.verdict == ConsulTransacted::Verdict::done) return std::string();
            return failure_message(operations.at(i), pending.body.spellings.at(i), result);
        });
    }
    const auto rights = identify(*call.services.gateway.access(), call.auth.credentials).rights;
    bool is_partial = false;
    JsonWriter json;
    json.open('{').key("Results").open('[');
    for (std::size_t i = 0; i < operations.size(); ++i) {
        const std::size_t count = outcome.operations.at(i).number;
        // Only the first execution of a command returns its keys.
        if (count > keys.size())
            return problem_to_response(
                to_problem(core::Failure{core::Failure::Kind::outcome_unknown}, false));
        const bool is_tree = operations[i].verb == ConsulOperation::Verb::get_tree;
        constexpr auto config = statemachine::Realm::config;
        constexpr statemachine::Verbs reads = statemachine::verb::read;
        for (const auto& key : keys.first(count)) {
            if (!rights || !rights->allows(config, reads, key->key)) {
                is_partial = true;
                continue;
            }
            write_entry(json.open('{').key("KV"), *key,
                        is_tree || operations[i].verb == ConsulOperation::Verb::get);
            json.close('}');
        }
        keys = keys.subspan(count);
    }
    return mark_filtered_if(
        is_partial,
        finish_transaction_response(call, pending, json.close(']').key("Errors").null(), 200));
}

void send_transaction_result(const CallPtr& call, const PendingTransactionPtr& pending,
                             const core::Executed& executed) {
    if (!std::holds_alternative<ConsulTransacted>(executed.outcome))
        return respond(call, refusal(*call, executed));
    const auto deadline = std::chrono::steady_clock::now() + call->services.options.request_timeout;
    answer_write_in_turn(
        call, bytes_to_tell(executed.got),
        [call, pending, executed] {
            return transaction_response(*call, *pending,
                                        std::get<ConsulTransacted>(executed.outcome), executed.got);
        },
        deadline);
}

// Consul reports the operations that lack a right. If none does, a session belongs to another
// identity.
Response denied_transaction_response(Call& call, const PendingTransaction& pending,
                                     const Problem& problem) {
    Response plain = denial_response(call, problem);
    const auto rights = identify(*call.services.gateway.access(), call.auth.credentials).rights;
    if (problem.code != ProblemCode::forbidden || rights == nullptr) return plain;
    const auto& operations = pending.body.command.operations;
    const auto lacks_right = [&](const ConsulOperation& operation) {
        return denial_of(statemachine::ConsulTransact{{operation}}, *rights, 0).has_value();
    };
    const bool any_lacks = std::ranges::any_of(operations, lacks_right);
    return failed_transaction_response(call, pending, [&](std::size_t i) {
        return (any_lacks ? lacks_right(operations.at(i)) : operations.at(i).session != 0)
                   ? "Permission denied"
                   : "";
    });
}

// A read-only transaction does not use a log slot.
void run_read_only(const CallPtr& call, const PendingTransactionPtr& pending) {
    const core::ReadOptions options{.stale = pending->is_stale,
                                    .timeout = call->services.options.request_timeout,
                                    .large = std::ranges::any_of(pending->body.command.operations,
                                                                 &ConsulOperation::names_a_tree)};
    query(
        call, options,
        [pending](const statemachine::Machine& state) -> std::optional<core::Executed> {
            if (state.globals().level < statemachine::consul_level) return std::nullopt;
            auto result = state.look(pending->body.command);
            return core::Executed{.outcome = std::move(result.outcome),
                                  .got = std::move(result.got)};
        },
        [pending](const CallPtr& current, const std::optional<core::Executed>& result,
                  std::uint64_t) {
            if (result) return send_transaction_result(current, pending, *result);
            respond(current, to_problem(core::Failure{core::Failure::Kind::needs_level}, false));
        });
}

}  // namespace

void run_transaction(const CallPtr& call) {
    auto body = parse_transaction_body(*call);
    if (!body) return send_error(call, body.error());
    const auto read_params = read_parameters_or_fail(call);
    if (!read_params) return;
    if (const auto error = check_datacenter(*call)) return send_error(call, *error);

    statemachine::ConsulTransact command = body->command;
    for (ConsulOperation& operation : body->command.operations) operation.value = {};
    const bool is_read_only = std::ranges::none_of(command.operations, &ConsulOperation::writes);
    const auto pending = std::make_shared<const PendingTransaction>(
        PendingTransaction{*std::move(body), is_read_only, read_params->is_stale});
    call->auth.on_denied = [raw_call = call.get(), pending](const Problem& problem) {
        raw_call->respond(denied_transaction_response(*raw_call, *pending, problem));
    };
    if (is_read_only)
        return require_rights(
            call, required_permissions(command),
            [pending](const CallPtr& allowed) { run_read_only(allowed, pending); });
    execute(call, std::move(command),
            [pending](const CallPtr& current, const core::Executed& executed) {
                send_transaction_result(current, pending, executed);
            });
}

}  // namespace gavel::api::consul
