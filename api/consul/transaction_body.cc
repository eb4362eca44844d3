#include "api/consul/transaction_body.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "api/consul/entries.h"
#include "api/consul/go_json.h"
#include "api/consul/wishes.h"
#include "base/base64.h"

namespace gavel::api::consul {
namespace {

using statemachine::ConsulOperation;

// So many are still counted for the error.
constexpr std::size_t counted_operations_max = 16'384;

Refusal unparsed(const std::string& why) { return {400, "Failed to parse body: " + why}; }

ConsulOperation::Verb verb_named(std::string_view name) {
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
    const auto wrong = std::ranges::find_if(
        text, [](unsigned char c) { return std::isalnum(c) == 0 && c != '+' && c != '/'; });
    const auto at = static_cast<std::size_t>(wrong - text.begin());
    object.fail("illegal base64 data at input byte " +
                std::to_string(wrong != text.end() ? at : at / 4 * 4));
    return {};
}

std::optional<Refusal> add_operation(const Call& call, std::string_view json,
                                     TransactionBody& body) {
    GoObject outer(json, "api.TxnOp", "TxnOp");
    outer.allow_only({"KV", "Node", "Service", "Check"});
    const auto of_keys = outer.object("KV");
    for (const char* other : {"Node", "Service", "Check"}) {
        if (outer.find(other) != nullptr)
            outer.fail("Gavel supports only KV operations in transactions");
    }
    if (outer.fault()) return unparsed(*outer.fault());
    if (of_keys.empty()) return std::nullopt;

    GoObject given(of_keys, "api.KVTxnOp", "KVTxnOp.KV");
    given.allow_only({"Verb", "Key", "Value", "Flags", "Index", "Session", "Namespace"});
    TransactionBody::Spelling spelling{given.text("Verb").value_or(""),
                                       given.text("Session").value_or("")};
    ConsulOperation operation{.verb = verb_named(spelling.verb),
                              .key = given.text("Key").value_or(""),
                              .flags = given.number("Flags"),
                              .index = given.number("Index"),
                              .session = session_named(spelling.session)};
    std::string value = decoded_value(given);
    if (!given.text("Namespace").value_or("").empty())
        given.fail("Namespaces are a Consul Enterprise feature");
    if (given.fault()) return unparsed(*given.fault());
    if (auto refusal = unfit_key(operation.key)) return refusal;

    if (operation.puts()) set_value(call, operation, std::move(value));
    body.command.operations.push_back(std::move(operation));
    body.spellings.push_back(std::move(spelling));
    return std::nullopt;
}

}  // namespace

Result<TransactionBody, Refusal> read_transaction(const Call& call) {
    const std::string& text = call.request.body;
    if (auto refusal = too_large(call, "txn_max_req_len")) return *std::move(refusal);
    if (const auto fault = go_fault_of(text, '[', "api.TxnOps")) return unparsed(*fault);
    TransactionBody body;
    if (is_json_null(text)) return body;
    const auto operations = parse_json_array(text, counted_operations_max);
    if (!operations) return unparsed("the body " + operations.error().why);
    if (operations->size() > statemachine::consul_operations_max) {
        return Refusal{413, "Transaction contains too many operations (" +
                                std::to_string(operations->size()) + " > " +
                                std::to_string(statemachine::consul_operations_max) + ')'};
    }
    for (const JsonField& operation : *operations) {
        if (auto refusal = add_operation(call, operation.raw, body)) return *std::move(refusal);
    }
    return body;
}

}  // namespace gavel::api::consul
