#include "api/consul/transaction_body.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "api/consul/entries.h"
#include "api/consul/go_json.h"
#include "api/consul/request.h"
#include "base/base64.h"

namespace gavel::api::consul {
namespace {

using statemachine::ConsulOperation;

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
                                        TransactionBody& body) {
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
    TransactionBody::Spelling spelling{kv.text("Verb").value_or(""),
                                       kv.text("Session").value_or("")};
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

}  // namespace

Result<TransactionBody, ErrorReply> parse_transaction_body(const Call& call) {
    const std::string& text = call.request.body;
    if (auto error = check_body_size(call, "txn_max_req_len")) return *std::move(error);
    if (const auto error = go_json_error(text, '[', "api.TxnOps")) return body_parse_error(*error);
    TransactionBody body;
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

}  // namespace gavel::api::consul
