// This file implements PUT /v1/txn.

#include <algorithm>
#include <array>
#include <cctype>
#include <string>
#include <vector>

#include "api/access/authorisation.h"
#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_formats.h"
#include "api/consul/handlers.h"
#include "api/consul/messages.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "base/base64.h"
#include "base/result.h"
#include "statemachine/commands.h"
#include "statemachine/rules/rules.h"

namespace gavel::api::consul {
namespace {

using statemachine::ConsulOperation;
using statemachine::ConsulTransacted;

// The request of PUT /v1/txn. Its values are dropped once it is in flight, because the response
// does not need them.
struct KvTransaction {
    // The original texts of an operation, which error messages quote.
    struct Spelling {
        std::string verb{};
        std::string session{};
    };
    statemachine::ConsulTransact command{};
    std::vector<Spelling> spellings{};
    bool is_read_only{};
    bool is_stale{};
};
using KvTransactionPtr = std::shared_ptr<const KvTransaction>;

// The error message reports the number of operations up to this limit.
constexpr std::size_t counted_operations_max = 16'384;

ErrorReply body_parse_error(const std::string& why) {
    return {400, "Failed to parse body: " + why};
}

ConsulOperation::Verb parse_kv_verb(std::string_view name) {
    using Verb = ConsulOperation::Verb;
    constexpr auto verbs = std::to_array<std::pair<std::string_view, Verb>>(
        {{"set", Verb::set},
         {"cas", Verb::cas},
         {"lock", Verb::lock},
         {"unlock", Verb::unlock},
         {"delete", Verb::remove},
         {"delete-cas", Verb::remove_cas},
         {"delete-tree", Verb::remove_tree},
         {"get", Verb::get},
         {"get-tree", Verb::get_tree},
         {"check-index", Verb::check_index},
         {"check-session", Verb::check_session},
         {"check-not-exists", Verb::check_absent}});
    for (const auto& [spelling, verb] : verbs) {
        if (spelling == name) return verb;
    }
    return Verb::unknown;
}

// Ansible and base64(1) break the text into lines.
std::string decoded_value(GoObject& object) {
    std::string text = object.text("Value").value_or("");
    std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
    if (auto value = decode_base64(text)) return *std::move(value);
    const auto invalid = std::ranges::find_if(
        text, [](unsigned char c) { return std::isalnum(c) == 0 && c != '+' && c != '/'; });
    const auto at = static_cast<std::size_t>(invalid - text.begin());
    object.fail("illegal base64 data at input byte " +
                std::to_string(invalid != text.end() ? at : at / 4 * 4));
    return {};
}

std::optional<ErrorReply> add_operation(const Call& call, std::string_view json,
                                        KvTransaction& body) {
    GoObject outer(json, "api.TxnOp", "TxnOp");
    outer.allow_only({"KV", "Node", "Service", "Check"});
    const auto kv_json = outer.object("KV");
    for (const char* other : {"Node", "Service", "Check"}) {
        if (outer.find(other) != nullptr)
            outer.fail("Gavel supports only KV operations in transactions");
    }
    if (outer.error()) return body_parse_error(*outer.error());
    if (kv_json.empty()) return std::nullopt;

    GoObject kv(kv_json, "api.KVTxnOp", "KVTxnOp.KV");
    kv.allow_only({"Verb", "Key", "Value", "Flags", "Index", "Session", "Namespace"});
    KvTransaction::Spelling spelling{kv.text("Verb").value_or(""), kv.text("Session").value_or("")};
    ConsulOperation operation{.verb = parse_kv_verb(spelling.verb),
                              .key = kv.text("Key").value_or(""),
                              .flags = kv.number("Flags"),
                              .index = kv.number("Index"),
                              .session = session_id_or_unknown(spelling.session)};
    std::string value = decoded_value(kv);
    if (!kv.text("Namespace").value_or("").empty())
        kv.fail("Namespaces are a Consul Enterprise feature");
    if (kv.error()) return body_parse_error(*kv.error());
    if (auto error = validate_key(operation.key)) return error;

    if (operation.puts()) set_value(call, operation, std::move(value));
    body.command.operations.push_back(std::move(operation));
    body.spellings.push_back(std::move(spelling));
    return std::nullopt;
}

Result<KvTransaction, ErrorReply> parse_transaction_body(const Call& call) {
    const std::string& text = call.request.body;
    if (auto error = check_body_size(call, "txn_max_req_len")) return *std::move(error);
    if (const auto error = go_json_error(text, '[', "api.TxnOps")) return body_parse_error(*error);
    KvTransaction body;
    if (is_json_null(text)) return body;
    const auto operations = parse_json_array(text, counted_operations_max);
    if (!operations) return body_parse_error("the body " + operations.error().why);
    if (operations->size() > statemachine::consul_operations_max) {
        return ErrorReply{413, "Transaction contains too many operations (" +
                                   std::to_string(operations->size()) + " > " +
                                   std::to_string(statemachine::consul_operations_max) + ')'};
    }
    for (const JsonField& operation : *operations) {
        if (auto error = add_operation(call, operation.raw, body)) return *std::move(error);
    }
    return body;
}

std::string failure_message(const ConsulOperation& operation,
                            const KvTransaction::Spelling& spelling,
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
Response finish_transaction_response(const Call& call, const KvTransaction& pending,
                                     JsonWriter& json, unsigned status) {
    if (!pending.is_read_only) return go_json_response(call, json.close('}').take(), status);
    const LeaderContact contact = leader_contact(call, pending.is_stale);
    json.number("Index", 0).number("LastContact", contact.last_contact_ms * 1'000'000);
    json.flag("KnownLeader", contact.knows_leader).text("ConsistencyLevel", "");
    return with_contact(go_json_response(call, json.close('}').take(), status), contact);
}

// `message_of` returns an empty text for an operation that did not fail.
Response failed_transaction_response(const Call& call, const KvTransaction& pending,
                                     const std::function<std::string(std::size_t)>& message_of) {
    JsonWriter json;
    json.open('{').key("Results").null().key("Errors").open('[');
    for (std::size_t i = 0; i < pending.spellings.size(); ++i) {
        if (const auto what = message_of(i); !what.empty())
            json.open('{').number("OpIndex", i).text("What", what).close('}');
    }
    return finish_transaction_response(call, pending, json.close(']'), 409);
}

Response transaction_response(const Call& call, const KvTransaction& pending,
                              const ConsulTransacted& outcome,
                              std::span<const statemachine::Ptr<statemachine::KeyValue>> keys) {
    const auto& operations = pending.command.operations;
    if (!outcome.succeeded()) {
        return failed_transaction_response(call, pending, [&](std::size_t i) {
            const auto& result = outcome.operations.at(i);
            if (result.verdict == ConsulTransacted::Verdict::done) return std::string();
            return failure_message(operations.at(i), pending.spellings.at(i), result);
        });
    }
    const auto rights = current_rights(call);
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

void send_transaction_result(const CallPtr& call, const KvTransactionPtr& pending,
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
Response denied_transaction_response(Call& call, const KvTransaction& pending,
                                     const Problem& problem) {
    Response plain = denial_response(call, problem);
    const auto rights = current_rights(call);
    if (problem.code != ProblemCode::forbidden || rights == nullptr) return plain;
    const auto& operations = pending.command.operations;
    const auto lacks_right = [&](const ConsulOperation& operation) {
        return denial_of(statemachine::ConsulTransact{{operation}}, *rights).has_value();
    };
    const bool any_lacks = std::ranges::any_of(operations, lacks_right);
    return failed_transaction_response(call, pending, [&](std::size_t i) {
        return (any_lacks ? lacks_right(operations.at(i)) : operations.at(i).session != 0)
                   ? "Permission denied"
                   : "";
    });
}

// A read-only transaction does not use a log slot.
void run_read_only(const CallPtr& call, const KvTransactionPtr& pending) {
    const core::ReadOptions options{
        .stale = pending->is_stale,
        .timeout = call->services.options.request_timeout,
        .large = std::ranges::any_of(pending->command.operations, &ConsulOperation::names_a_tree)};
    query(
        call, options,
        [pending](const statemachine::Machine& state) {
            auto result = state.look(pending->command);
            return core::Executed{.outcome = std::move(result.outcome),
                                  .got = std::move(result.got)};
        },
        [pending](const CallPtr& current, const core::Executed& result, std::uint64_t) {
            send_transaction_result(current, pending, result);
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
    body->is_read_only = std::ranges::none_of(command.operations, &ConsulOperation::writes);
    body->is_stale = read_params->is_stale;
    const auto pending = std::make_shared<const KvTransaction>(*std::move(body));
    call->auth.on_denied = [raw_call = call.get(), pending](const Problem& problem) {
        raw_call->respond(denied_transaction_response(*raw_call, *pending, problem));
    };
    if (pending->is_read_only)
        return require_rights(
            call, required_permissions(command),
            [pending](const CallPtr& allowed) { run_read_only(allowed, pending); });
    execute(call, std::move(command),
            [pending](const CallPtr& current, const core::Executed& executed) {
                send_transaction_result(current, pending, executed);
            });
}

}  // namespace gavel::api::consul
