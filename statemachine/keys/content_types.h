#pragma once

#include <optional>
#include <string_view>
#include <variant>

#include "statemachine/commands.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// Returns `json` for application/json and any type that ends in +json, `text` for a type with
// charset=utf-8, and otherwise `bytes`.
ValueForm form_required_by(std::string_view content_type);

// Returns the content type that `put` stores over `old`, which may be null. A value without a
// stated type keeps the key's type, and the result is empty if it is invalid for that type, or if
// a schema validated it in another syntax.
std::optional<std::string_view> stored_type(const KeyValue* old, const PutOperation& put);

// Calls `visit` with each put of a Command in order, including both branches of a transaction.
void for_each_put(auto& command, const auto& visit) {
    if (auto* put = std::get_if<PutKey>(&command)) visit(*put);
    if (auto* consul = std::get_if<ConsulTransact>(&command)) {
        for (auto& operation : consul->operations) {
            if (operation.puts()) visit(operation);
        }
    }
    if (auto* tree = std::get_if<ApplyTree>(&command)) {
        for (auto& put : tree->puts) visit(put);
    }
    if (auto* transact = std::get_if<Transact>(&command)) {
        for (auto* branch : {&transact->then, &transact->otherwise}) {
            for (auto& operation : *branch) {
                if (auto* put = std::get_if<PutOperation>(&operation)) visit(*put);
            }
        }
    }
}

}  // namespace gavel::statemachine
