// PUT /v1/txn
#include <algorithm>

#include "api/access/gate.h"
#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_text.h"
#include "api/consul/handlers.h"
#include "api/consul/ids.h"
#include "api/consul/transaction_body.h"
#include "api/resources/resources.h"
#include "statemachine/access/needs.h"

namespace gavel::api::consul {
namespace {

using statemachine::ConsulOperation;
using statemachine::ConsulTransacted;

// A transaction on its way. Its command has no values: only their errors and results are to come.
struct Asked {
    TransactionBody body{};
    bool only_reads{};
    bool is_stale{};
};
using AskedPtr = std::shared_ptr<const Asked>;

std::string why_failed(const ConsulOperation& operation, const TransactionBody::Spelling& spelling,
                       const ConsulTransacted::Judged& judged) {
    using Verb = ConsulOperation::Verb;
    using Verdict = ConsulTransacted::Verdict;
    const std::string key = "key " + go_quoted(operation.key);
    const Verb verb = operation.verb;
    switch (judged.verdict) {
        case Verdict::no_key:
            return "Must provide key";
        case Verdict::delayed:
            return "failed to lock " + key + " due to lock delay";
        case Verdict::stale:
            if (verb != Verb::check_index)
                return (verb == Verb::cas ? "failed to set " : "failed to delete ") + key +
                       ", index is stale";
            return "failed index check for " + key + ", current modify index " +
                   std::to_string(judged.number) + " != " + std::to_string(operation.index);
        case Verdict::absent:
            if (verb == Verb::get) return key + " doesn't exist";
            return (verb == Verb::check_index ? "failed to check index, "
                                              : "failed to check session, ") +
                   key + " doesn't exist";
        case Verdict::present:
            return key + " exists";
        case Verdict::no_session:
            return why_no_session(spelling.session);
        case Verdict::not_holder:
            if (verb == Verb::lock) return "failed to lock " + key + ", lock is already held";
            if (verb == Verb::check_session) {
                return "failed session check for " + key + ", current session " +
                       go_quoted(judged.number != 0 ? uuid_of(judged.number) : "") +
                       " != " + go_quoted(spelling.session);
            }
            if (spelling.session.empty()) return why_no_session("");
            return "failed to unlock " + key + ", lock isn't held, or is held by another session";
        case Verdict::done:
        case Verdict::unknown_verb:
            break;
    }
    return "unknown KV verb " + go_quoted(spelling.verb);
}

// `json` has the results and the errors.
Response ended(const Call& call, const Asked& asked, JsonWriter& json, unsigned status) {
    if (!asked.only_reads) return json_answer(call, json.close('}').take(), status);
    const Contact contact = contact_of(call, asked.is_stale);
    json.number("Index", 0).number("LastContact", contact.silent_ms * 1'000'000);
    json.flag("KnownLeader", contact.knows_leader).text("ConsistencyLevel", "");
    return with_contact(json_answer(call, json.close('}').take(), status), contact);
}

// `why` gives nothing for an operation that did not fail.
Response failed(const Call& call, const Asked& asked,
                const std::function<std::string(std::size_t)>& why) {
    JsonWriter json;
    json.open('{').key("Results").null().key("Errors").open('[');
    for (std::size_t i = 0; i < asked.body.spellings.size(); ++i) {
        if (const auto what = why(i); !what.empty())
            json.open('{').number("OpIndex", i).text("What", what).close('}');
    }
    return ended(call, asked, json.close(']'), 409);
}

Response transacted(const Call& call, const Asked& asked, const ConsulTransacted& outcome,
                    std::span<const statemachine::Ptr<statemachine::KeyValue>> told) {
    const auto& operations = asked.body.command.operations;
    if (!outcome.succeeded()) {
        return failed(call, asked, [&](std::size_t i) {
            const auto& judged = outcome.operations.at(i);
            if (judged.verdict == ConsulTransacted::Verdict::done) return std::string();
            return why_failed(operations.at(i), asked.body.spellings.at(i), judged);
        });
    }
    const auto rights = identify(*call.services.gateway.access(), call.pass.shown).rights;
    bool is_partial = false;
    JsonWriter json;
    json.open('{').key("Results").open('[');
    for (std::size_t i = 0; i < operations.size(); ++i) {
        const std::size_t count = outcome.operations.at(i).number;
        // Only the first execution of a command tells its keys.
        if (count > told.size())
            return answer_to(
                to_problem(core::Failure{core::Failure::Kind::outcome_unknown}, false));
        const bool is_tree = operations[i].verb == ConsulOperation::Verb::get_tree;
        constexpr auto config = statemachine::Realm::config;
        constexpr statemachine::Verbs reads = statemachine::verb::read;
        for (const auto& key : told.first(count)) {
            if (!rights || !rights->allows(config, reads, key->key)) {
                is_partial = true;
                continue;
            }
            write_entry(json.open('{').key("KV"), *key,
                        is_tree || operations[i].verb == ConsulOperation::Verb::get);
            json.close('}');
        }
        told = told.subspan(count);
    }
    return filtered_if(is_partial, ended(call, asked, json.close(']').key("Errors").null(), 200));
}

void answer_transacted(const CallPtr& call, const AskedPtr& asked, const core::Executed& executed) {
    if (!std::holds_alternative<ConsulTransacted>(executed.outcome))
        return respond(call, refusal(*call, executed));
    const auto late = std::chrono::steady_clock::now() + call->services.options.request_timeout;
    answer_write_in_turn(
        call, bytes_to_tell(executed.got),
        [call, asked, executed] {
            return transacted(*call, *asked, std::get<ConsulTransacted>(executed.outcome),
                              executed.got);
        },
        late);
}

// Consul names the operations that lack a right. If none does, a session is another's.
Response denied(Call& call, const Asked& asked, const Problem& problem) {
    Response plain = refusal_of_caller(call, problem);
    const auto rights = identify(*call.services.gateway.access(), call.pass.shown).rights;
    if (problem.code != ProblemCode::forbidden || rights == nullptr) return plain;
    const auto& operations = asked.body.command.operations;
    const auto lacks_right = [&](const ConsulOperation& operation) {
        return denial_of(statemachine::ConsulTransact{{operation}}, *rights, 0).has_value();
    };
    const bool any_lacks = std::ranges::any_of(operations, lacks_right);
    return failed(call, asked, [&](std::size_t i) {
        return (any_lacks ? lacks_right(operations.at(i)) : operations.at(i).session != 0)
                   ? "Permission denied"
                   : "";
    });
}

// It takes no slot.
void look_only(const CallPtr& call, const AskedPtr& asked) {
    const core::ReadOptions options{.stale = asked->is_stale,
                                    .timeout = call->services.options.request_timeout,
                                    .large = std::ranges::any_of(asked->body.command.operations,
                                                                 &ConsulOperation::names_a_tree)};
    query(
        call, options,
        [asked](const statemachine::Machine& state) -> std::optional<core::Executed> {
            if (state.globals().level < statemachine::consul_level) return std::nullopt;
            auto seen = state.look(asked->body.command);
            return core::Executed{.outcome = std::move(seen.outcome), .got = std::move(seen.got)};
        },
        [asked](const CallPtr& back, const std::optional<core::Executed>& seen, std::uint64_t) {
            if (seen) return answer_transacted(back, asked, *seen);
            respond(back, to_problem(core::Failure{core::Failure::Kind::needs_level}, false));
        },
        [](const CallPtr& back, core::Failure failure) {
            respond(back, to_problem(failure, false));
        });
}

}  // namespace

void run_transaction(const CallPtr& call) {
    auto body = read_transaction(*call);
    if (!body) return refuse(call, body.error());
    const auto wish = wish_or_refuse(call);
    if (!wish) return;
    if (const auto refusal = other_datacenter(*call)) return refuse(call, *refusal);

    statemachine::ConsulTransact command = body->command;
    for (ConsulOperation& operation : body->command.operations) operation.value = {};
    const bool only_reads = std::ranges::none_of(command.operations, &ConsulOperation::writes);
    const auto asked =
        std::make_shared<const Asked>(Asked{*std::move(body), only_reads, wish->is_stale});
    call->pass.on_refused = [own = call.get(), asked](const Problem& problem) {
        own->respond(denied(*own, *asked, problem));
    };
    if (only_reads)
        return require(call, needs_of(command),
                       [asked](const CallPtr& allowed) { look_only(allowed, asked); });
    execute(call, std::move(command), [asked](const CallPtr& back, const core::Executed& executed) {
        answer_transacted(back, asked, executed);
    });
}

}  // namespace gavel::api::consul
