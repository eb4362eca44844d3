// This file implements PUT and DELETE /v1/kv/. Each is a transaction with one operation.
#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_text.h"
#include "api/consul/handlers.h"
#include "api/consul/responses.h"
#include "api/resources/resources.h"
#include "api/write/write.h"

namespace gavel::api::consul {
namespace {

using statemachine::ConsulOperation;
using statemachine::ConsulTransacted;

std::optional<ErrorReply> parse_number_parameter(const QueryString& params, std::string_view name,
                                                 std::uint64_t& result) {
    if (!params.has(name)) return std::nullopt;
    const auto number = parse_go_number(params.value(name));
    if (!number) return ErrorReply{500, number.error().why};
    result = *number;
    return std::nullopt;
}

Result<ConsulOperation, ErrorReply> parse_key_write(const Call& call, const QueryString& params) {
    using Verb = ConsulOperation::Verb;
    if (call.name.empty()) return ErrorReply{400, "Missing key name"};
    if (auto error = params.conflict({"cas", "acquire", "release"})) return *std::move(error);
    ConsulOperation operation{.verb = params.has("cas") ? Verb::cas : Verb::set, .key = call.name};
    if (auto error = parse_number_parameter(params, "flags", operation.flags))
        return *std::move(error);
    if (auto error = parse_number_parameter(params, "cas", operation.index))
        return *std::move(error);
    if (auto error = check_body_size(call, "kv_max_value_size")) return *std::move(error);
    if (params.has("acquire")) {
        operation.verb = Verb::lock;
        operation.session = session_id_or_unknown(params.value("acquire"));
    } else if (params.has("release")) {
        if (params.value("release").empty()) return ErrorReply{500, missing_session_message("")};
        operation.verb = Verb::unlock;
        operation.session = session_id_or_unknown(params.value("release"));
    }
    return operation;
}

Result<ConsulOperation, ErrorReply> parse_key_removal(const Call& call, const QueryString& params) {
    using Verb = ConsulOperation::Verb;
    if (auto error = params.conflict({"recurse", "cas"})) return *std::move(error);
    if (params.has("recurse")) return ConsulOperation{.verb = Verb::prune, .key = call.name};
    if (call.name.empty()) return ErrorReply{400, "Missing key name"};
    ConsulOperation operation{.verb = params.has("cas") ? Verb::remove_cas : Verb::remove,
                              .key = call.name};
    if (auto error = parse_number_parameter(params, "cas", operation.index))
        return *std::move(error);
    return operation;
}

void execute_one(const CallPtr& call, ConsulOperation operation) {
    const bool prunes = operation.verb == ConsulOperation::Verb::prune;
    execute(
        call, statemachine::ConsulTransact{{std::move(operation)}},
        [prunes](const CallPtr& current, const core::Executed& executed) {
            const auto* outcome = std::get_if<ConsulTransacted>(&executed.outcome);
            if (outcome == nullptr) return respond(current, refusal(*current, executed));
            const auto [verdict, number] = outcome->operations.at(0);
            if (prunes && number != 0)
                return execute_one(current,
                                   {.verb = ConsulOperation::Verb::prune, .key = current->name});
            if (verdict == ConsulTransacted::Verdict::no_session)
                return send_error(
                    current, {500, missing_session_message(
                                       QueryString(current->request.query()).value("acquire"))});
            current->respond(go_json_response(*current, outcome->succeeded() ? "true" : "false"));
        });
}

void change_key(const CallPtr& call, Result<ConsulOperation, ErrorReply> operation) {
    if (!operation) {
        Response response = text_response(operation.error());
        response.close = response.status == 413;
        return call->respond(std::move(response));
    }
    if (const auto error = validate_key(operation->key)) return send_error(call, *error);
    if (const auto error = check_datacenter(*call)) return send_error(call, *error);
    if (operation->puts()) set_value(*call, *operation, std::exchange(call->request.body, {}));
    execute_one(call, *std::move(operation));
}

}  // namespace

void write_key(const CallPtr& call) {
    if (read_parameters_or_fail(call))
        change_key(call, parse_key_write(*call, QueryString(call->request.query())));
}

void remove_keys(const CallPtr& call) {
    if (read_parameters_or_fail(call))
        change_key(call, parse_key_removal(*call, QueryString(call->request.query())));
}

}  // namespace gavel::api::consul
