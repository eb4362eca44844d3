#include <algorithm>
#include <memory>

#include "api/access/authorisation.h"
#include "api/json/json.h"
#include "api/resources/guard.h"
#include "api/resources/key_response.h"
#include "api/resources/resources.h"
#include "api/resources/transaction_request.h"
#include "api/write/validation.h"
#include "api/write/write.h"
#include "base/exhaustive.h"
#include "statemachine/rules/rules.h"

namespace gavel::api {
namespace {

using statemachine::KeyValue;
using statemachine::Ptr;
using statemachine::Transacted;

bool only_gets(const std::vector<statemachine::Operation>& branch) {
    return std::ranges::all_of(branch, [](const auto& one) {
        return std::holds_alternative<statemachine::GetOperation>(one);
    });
}

void write_got(JsonWriter& json, const std::string& key, std::uint64_t revision,
               const Ptr<KeyValue>& value, const ItemStyle& style) {
    json.open('{').flag("exists", revision != 0);
    if (value != nullptr) {
        write_item_members(json, *value, style);
    } else {
        json.text("key", key);
        // Of a repeat: there was a value, and another one has taken its place.
        if (revision != 0) json.number("revision", revision);
    }
    json.close('}');
}

Response transacted(const Call& call, const TransactionOutline& asked,
                    const core::Executed& executed) {
    static_assert(fields_of<Transacted> == 3);
    static_assert(fields_of<Transacted::Result> == 2);
    const auto* outcome = std::get_if<Transacted>(&executed.outcome);
    if (outcome == nullptr) return problem_response(call, refusal(call, executed));
    const auto& keys = outcome->succeeded ? asked.then_keys : asked.else_keys;
    // Two requests may have one fingerprint, however rarely.
    if (outcome->results.size() != keys.size() ||
        (!outcome->succeeded && outcome->failed >= asked.conditions.size())) {
        return problem_response(
            call, to_problem(statemachine::Outcome(statemachine::IdempotencyKeyReused{})));
    }
    JsonWriter json;
    json.open('{').flag("succeeded", outcome->succeeded).number("revision", executed.revision);
    if (!outcome->succeeded) json.number("failed", asked.conditions[outcome->failed]);
    json.key("results").open('[');
    auto got = executed.got.begin();
    for (std::size_t i = 0; i < outcome->results.size(); ++i) {
        const auto [kind, number] = outcome->results[i];
        json.open('{');
        switch (kind) {
            case Transacted::Result::Kind::put:
                json.key("put").open('{').text("key", keys[i]);
                json.number("revision", executed.revision).number("version", number).close('}');
                break;
            case Transacted::Result::Kind::deleted:
                json.key("delete").open('{').text("key", keys[i]);
                json.number("deleted", number).close('}');
                break;
            case Transacted::Result::Kind::got:
                json.key("get");
                write_got(json, keys[i], number, got != executed.got.end() ? *got++ : nullptr,
                          item_style(call));
                break;
        }
        json.close('}');
    }
    return json_response(200, json.close(']').close('}').take());
}

// A transaction that cannot write is a linearizable read. It takes neither a slot of the log nor a
// record for its idempotency key.
void read_transaction(const CallPtr& call,
                      const std::shared_ptr<const statemachine::Transact>& command,
                      const std::shared_ptr<const TransactionOutline>& asked) {
    query(
        call, core::ReadOptions{.timeout = call->services.options.request_timeout},
        [command](const statemachine::Machine& state) {
            auto result = state.look(*command);
            return core::Executed{.revision = state.revision(),
                                  .outcome = std::move(result.outcome),
                                  .applied = state.revision(),
                                  .got = std::move(result.got)};
        },
        [asked](const CallPtr& back, const core::Executed& executed, std::uint64_t) {
            answer_in_turn(back, bytes_to_tell(executed.got),
                           [asked, back, executed] { return transacted(*back, *asked, executed); });
        });
}

}  // namespace

void transact(const CallPtr& call) {
    RequestReader reader(*call);
    auto request =
        reader.take(parse_transaction(call->request.body, call->services.gateway.schemas()));
    request.command.guard = reader.take(guard_of(*call));
    Note note = reader.take(note_of(*call));
    if (reader.problem()) return respond(call, *reader.problem());
    request.command.author = std::move(note.author);
    request.command.reason = std::move(note.reason);
    if (call->services.gateway.level() < statemachine::one_holder_level) {
        using Kind = statemachine::Compare::Kind;
        for (auto& compare : request.command.compares) {
            if (compare.kind == Kind::string) compare.kind = Kind::value;
        }
    }
    auto asked = std::make_shared<const TransactionOutline>(std::move(request.outline));
    const bool only_reads = only_gets(request.command.then) && only_gets(request.command.otherwise);
    statemachine::Command parsed = std::move(request.command);
    if (const auto problem = set_value_forms(*call, parsed)) return respond(call, *problem);
    if (only_reads) {
        auto needs = statemachine::required_permissions(parsed);
        const auto command = std::make_shared<const statemachine::Transact>(
            std::get<statemachine::Transact>(std::move(parsed)));
        return require_rights(call, std::move(needs), [command, asked](const CallPtr& allowed) {
            read_transaction(allowed, command, asked);
        });
    }
    const auto late = std::chrono::steady_clock::now() + call->services.options.request_timeout;
    execute(call, std::move(parsed),
            [asked, late](const CallPtr& back, const core::Executed& executed) {
                const auto make = [asked, back, executed] {
                    Response response = transacted(*back, *asked, executed);
                    response.applied = executed.applied;
                    return response;
                };
                answer_write_in_turn(back, bytes_to_tell(executed.got), make, late);
            });
}

}  // namespace gavel::api
