// This file implements /v1/kv/. A PUT or a DELETE is a transaction with one operation.

#include <algorithm>

#include "api/access/authorisation.h"
#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_formats.h"
#include "api/consul/handlers.h"
#include "api/consul/messages.h"
#include "api/resources/resources.h"
#include "api/write/write.h"
#include "base/utf8.h"

namespace gavel::api::consul {
namespace {

using statemachine::ConsulOperation;
using statemachine::ConsulTransacted;
using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Ptr;
using statemachine::Revision;

// Consul's lists are not paginated, and one response must not exhaust a member's memory.
constexpr std::size_t tree_keys_max = 100'000;
constexpr std::uint64_t tree_bytes_max = 32U << 20U;
// A tree below these limits may be copied by all its waiting queries at once.
constexpr std::size_t small_tree_keys = 64;
constexpr std::uint64_t small_tree_bytes = 32U << 10U;

// `last` is the latest retained change of the requested keys.
Indexes indexes_from(const Machine& state, Revision last) {
    const auto& globals = state.globals();
    if (last != 0 && last >= globals.versions_floor) return {last, last};
    // A deletion at or below the floor may have been forgotten. The floor may rise continuously and
    // would then end every query immediately, so the client receives the latest index. An index
    // from before the current leader may belong to another cluster.
    const Revision settled = std::min(globals.leader_start, globals.keys_changed);
    return {globals.keys_changed, std::max(globals.versions_floor, last == 0 ? settled : 0)};
}

Response key_response(const Call& call, const Ptr<KeyValue>& key, bool is_raw) {
    if (key == nullptr) return {.status = 404};
    if (!is_raw) {
        JsonWriter json;
        write_entry(json.open('['), *key, true);
        return go_json_response(call, json.close(']').take());
    }
    Response response{.shared_body = key->value};
    response.add("Content-Type", "text/plain").add("X-Content-Type-Options", "nosniff");
    response.add("Content-Security-Policy", "sandbox");
    return response;
}

statemachine::Permission key_read_permission(statemachine::Permission::Kind extent,
                                             const std::string& name) {
    return {extent, statemachine::Realm::config, statemachine::verb::read, name};
}

BlockingQuery key_query(const std::string& name, bool is_raw) {
    const auto indexes = [name](const Machine& state) -> Indexes {
        const Revision last = state.last_change(name, false);
        if (state.key(name) != nullptr) return {last, last};
        return {state.globals().keys_changed, last != 0 ? last : indexes_from(state, 0).changed};
    };
    const auto read_result = [name, is_raw](const Machine& state) {
        const auto key = state.key(name);
        return make_responder(is_raw ? 0 : bytes_to_tell(key), [key, is_raw](const Call& call) {
            return key_response(call, key, is_raw);
        });
    };
    return {.needed_to_wait = key_read_permission(statemachine::Permission::Kind::name, name),
            .filter = {.keys = {name}},
            .is_list = false,
            .indexes = indexes,
            .read_result = read_result};
}

// The keys under a prefix that the caller may read in one state. It is used only on the core
// thread.
class VisibleTree {
public:
    VisibleTree(const Machine& state, const Call& call) : state_(state), prefix_(call.name) {
        const auto rights = rights_in(state, call.auth);
        scope_ = rights->scope(statemachine::Realm::config, statemachine::verb::read, prefix_);
        is_partial_ =
            !rights->allows_all(statemachine::Realm::config, statemachine::verb::read, prefix_);
    }

    Indexes indexes() const {
        if (prefix_.empty() && !is_partial_)
            return {state_.globals().keys_changed, state_.globals().keys_changed};
        Revision last = 0;
        for (const auto& range : scope_)
            last = std::max(last, state_.last_change(range.text, range.is_prefix));
        return indexes_from(state_, last);
    }

    Responder entries() const {
        std::vector<Ptr<KeyValue>> keys;
        std::uint64_t bytes = 0;
        for (const auto& range : scope_) {
            if (!range.is_prefix) {
                if (auto key = state_.key(range.text)) keys.push_back(std::move(key));
                continue;
            }
            bytes += state_.key_bytes(range.text);
            if (bytes > tree_bytes_max ||
                keys.size() + state_.key_count(range.text) > tree_keys_max)
                return reject_large_tree();
            std::ranges::move(state_.keys(range.text, {}, tree_keys_max), std::back_inserter(keys));
        }
        std::size_t size = bytes_to_tell(keys);
        for (const auto& key : keys) size += escaped_size(key->key) - key->key.size();
        if (size > 2 * tree_bytes_max) return reject_large_tree();
        return make_responder(
            size, [keys = std::move(keys), is_partial = is_partial_](const Call& call) {
                if (keys.empty()) return mark_filtered_if(is_partial, {.status = 404});
                JsonWriter json;
                json.open('[');
                for (const auto& key : keys) write_entry(json, *key, true);
                return mark_filtered_if(is_partial, go_json_response(call, json.close(']').take()));
            });
    }

    Responder names(const std::string& separator) const {
        std::vector<std::string> names;
        std::string after;
        std::size_t size = 0;
        for (const auto& range : scope_) {
            std::vector<Ptr<KeyValue>> ahead;  // The next key is the last one.
            const auto next_key = [&]() -> Ptr<KeyValue> {
                // Without a separator no key is skipped, so one search finds many.
                if (!separator.empty() || !range.is_prefix)
                    return first_key_in(state_, range, after);
                if (ahead.empty())
                    std::ranges::reverse(ahead = state_.keys(range.text, after, 256));
                if (ahead.empty()) return nullptr;
                auto key = std::move(ahead.back());
                ahead.pop_back();
                return key;
            };
            while (const auto key = next_key()) {
                std::string name = key->key;
                if (names.size() == tree_keys_max) return reject_large_tree();
                const auto cut =
                    separator.empty() ? std::string::npos : name.find(separator, prefix_.size());
                if (cut != std::string::npos) name.resize(cut + separator.size());
                // UTF-8 never contains 0xff, so this sorts after all names with the same prefix.
                after = cut != std::string::npos ? name + '\xff' : name;
                size += escaped_size(name) + item_bytes / 8;
                if (size > tree_bytes_max) return reject_large_tree();
                names.push_back(std::move(name));
            }
        }
        return make_responder(size, [names = std::move(names), is_partial = is_partial_,
                                     is_root = prefix_.empty()](const Call& call) {
            if (names.empty() && !is_partial && !is_root) return Response{.status = 404};
            JsonWriter json;
            json.open('[');
            for (const auto& name : names) json.text(name);
            return mark_filtered_if(is_partial, go_json_response(call, json.close(']').take()));
        });
    }

private:
    static Responder reject_large_tree() {
        return [](const CallPtr& call, const ResponseSink&) {
            send_error(
                call,
                {400, "the response would exceed 100000 keys or 32 MiB; use a longer prefix"});
        };
    }

    const Machine& state_;
    const std::string& prefix_;
    std::vector<statemachine::NameRange> scope_;
    bool is_partial_{};
};

// Consul still accepts its original misspelling.
std::string_view separator_parameter(const QueryString& params) {
    return params.value(params.has("separator") ? "separator" : "seperator");
}

// The analyzer does not see that a std::function frees its closure.
// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks)
BlockingQuery tree_query(const CallPtr& call, const QueryString& params) {
    const bool only_names = params.has("keys");
    BlockingQuery blocking{
        .needed_to_wait = key_read_permission(statemachine::Permission::Kind::some, call->name),
        .filter = {.prefixes = {call->name}}};
    blocking.is_large = [call, only_names](const Machine& state) {
        return state.name_count(call->name, small_tree_keys) == small_tree_keys ||
               (!only_names && state.key_bytes(call->name) > small_tree_bytes);
    };
    blocking.indexes = [call](const Machine& state) { return VisibleTree(state, *call).indexes(); };
    blocking.read_result = [call, only_names, separator = std::string(separator_parameter(params))](
                               const Machine& state) {
        const VisibleTree tree(state, *call);
        return only_names ? tree.names(separator) : tree.entries();
    };
    return blocking;
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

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

void read_keys(const CallPtr& call) {
    const auto read_params = read_parameters_or_fail(call);
    if (!read_params) return;
    const QueryString params(call->request.query());
    const bool is_tree = params.has("recurse") || params.has("keys");
    if (!is_tree && call->name.empty()) return send_error(call, {400, "Missing key name"});
    if (!valid_utf8(separator_parameter(params)))
        return send_error(call, {400, "the separator is not valid UTF-8"});
    if (const auto error = check_datacenter(*call)) return send_error(call, *error);

    if (is_tree) return run_blocking_query(call, *read_params, tree_query(call, params));
    require_rights(
        call, {key_read_permission(statemachine::Permission::Kind::name, call->name)},
        [read_params = *read_params, is_raw = params.has("raw")](const CallPtr& allowed) {
            run_blocking_query(allowed, read_params, key_query(allowed->name, is_raw));
        });
}

void write_key(const CallPtr& call) {
    if (read_parameters_or_fail(call))
        change_key(call, parse_key_write(*call, QueryString(call->request.query())));
}

void remove_keys(const CallPtr& call) {
    if (read_parameters_or_fail(call))
        change_key(call, parse_key_removal(*call, QueryString(call->request.query())));
}

}  // namespace gavel::api::consul
