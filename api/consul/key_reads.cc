// GET /v1/kv/
#include <algorithm>

#include "api/access/gate.h"
#include "api/consul/blocking.h"
#include "api/consul/entries.h"
#include "api/consul/go_json.h"
#include "api/consul/handlers.h"
#include "api/resources/resources.h"
#include "base/utf8.h"

namespace gavel::api::consul {
namespace {

using statemachine::KeyValue;
using statemachine::Machine;
using statemachine::Ptr;
using statemachine::Revision;

// Consul's lists have no pages, and one answer must not take a member's memory.
constexpr std::size_t tree_keys_max = 100'000;
constexpr std::uint64_t tree_bytes_max = 32U << 20U;
// All who wait for a tree below these may copy it at once.
constexpr std::size_t small_tree_keys = 64;
constexpr std::uint64_t small_tree_bytes = 32U << 10U;

// `last`: the latest change that is remembered of what was asked for.
Indexes indexes_from(const Machine& state, Revision last) {
    const auto& globals = state.globals();
    if (last != 0 && last >= globals.versions_floor) return {last, last};
    // A deletion up to the floor may be forgotten. The floor itself may rise all the time, and
    // would end each next query at once, so the client is told the latest index. One from before
    // this leader may be another cluster's.
    const Revision settled = std::min(globals.leader_start, globals.keys_changed);
    return {globals.keys_changed, std::max(globals.versions_floor, last == 0 ? settled : 0)};
}

Response key_answer(const Call& call, const Ptr<KeyValue>& key, bool is_raw) {
    if (key == nullptr) return {.status = 404};
    if (!is_raw) {
        JsonWriter json;
        write_entry(json.open('['), *key, true);
        return json_answer(call, json.close(']').take());
    }
    Response response{.shared_body = key->value};
    response.add("Content-Type", "text/plain").add("X-Content-Type-Options", "nosniff");
    response.add("Content-Security-Policy", "sandbox");
    return response;
}

Question question_of_key(const std::string& name, bool is_raw) {
    const auto indexes = [name](const Machine& state) -> Indexes {
        const Revision last = state.last_change(name, false);
        if (state.key(name) != nullptr) return {last, last};
        return {state.globals().keys_changed, last != 0 ? last : indexes_from(state, 0).changed};
    };
    const auto take = [name, is_raw](const Machine& state) {
        const auto key = state.key(name);
        return rendered(is_raw ? 0 : bytes_to_tell(key),
                        [key, is_raw](const Call& call) { return key_answer(call, key, is_raw); });
    };
    return {.filter = {.keys = {name}}, .is_a_list = false, .indexes = indexes, .take = take};
}

// The part of the keys with a prefix that the caller may read, in one state.
class VisibleTree {
public:
    VisibleTree(const Machine& state, const Call& call) : state_(state), prefix_(call.name) {
        const auto rights = rights_in(state, call.pass);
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

    Answering entries() const {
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
                return too_many();
            std::ranges::move(state_.keys(range.text, {}, tree_keys_max), std::back_inserter(keys));
        }
        std::size_t size = bytes_to_tell(keys);
        for (const auto& key : keys) size += written_bytes(key->key) - key->key.size();
        if (size > 2 * tree_bytes_max) return too_many();
        return rendered(size, [keys = std::move(keys), is_partial = is_partial_](const Call& call) {
            if (keys.empty()) return filtered_if(is_partial, {.status = 404});
            JsonWriter json;
            json.open('[');
            for (const auto& key : keys) write_entry(json, *key, true);
            return filtered_if(is_partial, json_answer(call, json.close(']').take()));
        });
    }

    Answering names(const std::string& separator) const {
        std::vector<std::string> names;
        std::string after;
        std::size_t size = 0;
        for (const auto& range : scope_) {
            while (auto name = next_name(range, after)) {
                if (names.size() == tree_keys_max) return too_many();
                const auto cut =
                    separator.empty() ? std::string::npos : name->find(separator, prefix_.size());
                if (cut != std::string::npos) name->resize(cut + separator.size());
                // No byte of UTF-8 is 0xff, so all names with the same beginning stand before it.
                after = cut != std::string::npos ? *name + '\xff' : *name;
                size += written_bytes(*name) + item_bytes / 8;
                if (size > tree_bytes_max) return too_many();
                names.push_back(*std::move(name));
            }
        }
        return rendered(size, [names = std::move(names), is_partial = is_partial_,
                               is_root = prefix_.empty()](const Call& call) {
            if (names.empty() && !is_partial && !is_root) return Response{.status = 404};
            JsonWriter json;
            json.open('[');
            for (const auto& name : names) json.text(name);
            return filtered_if(is_partial, json_answer(call, json.close(']').take()));
        });
    }

private:
    std::optional<std::string> next_name(const statemachine::NameRange& range,
                                         const std::string& after) const {
        if (!range.is_prefix)
            return range.text > after && state_.key(range.text) ? std::optional(range.text)
                                                                : std::nullopt;
        const auto next = state_.keys(range.text, after, 1);
        return next.empty() ? std::nullopt : std::optional(next.front()->key);
    }

    static Answering too_many() {
        return [](const CallPtr& call, const Done&) {
            refuse(call,
                   {400, "the response would exceed 100000 keys or 32 MiB; use a longer prefix"});
        };
    }

    const Machine& state_;
    const std::string& prefix_;
    std::vector<statemachine::NameRange> scope_;
    bool is_partial_{};
};

// Consul still takes its first spelling.
std::string_view separator_in(const Wishes& wishes) {
    return wishes.value(wishes.has("separator") ? "separator" : "seperator");
}

// The analyzer does not see that a std::function frees its closure.
// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks)
Question question_of_tree(const CallPtr& call, const Wishes& wishes) {
    const bool only_names = wishes.has("keys");
    Question question{.filter = {.prefixes = {call->name}}};
    question.is_large = [call, only_names](const Machine& state) {
        return state.name_count(call->name, small_tree_keys) == small_tree_keys ||
               (!only_names && state.key_bytes(call->name) > small_tree_bytes);
    };
    question.indexes = [call](const Machine& state) { return VisibleTree(state, *call).indexes(); };
    question.take = [call, only_names,
                     separator = std::string(separator_in(wishes))](const Machine& state) {
        const VisibleTree tree(state, *call);
        return only_names ? tree.names(separator) : tree.entries();
    };
    return question;
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

}  // namespace

void read_keys(const CallPtr& call) {
    const auto wish = wish_or_refuse(call);
    if (!wish) return;
    const Wishes wishes(call->request.query());
    const bool is_tree = wishes.has("recurse") || wishes.has("keys");
    if (!is_tree && call->name.empty()) return refuse(call, {400, "Missing key name"});
    if (!valid_utf8(separator_in(wishes)))
        return refuse(call, {400, "the separator is not valid UTF-8"});
    if (const auto refusal = other_datacenter(*call)) return refuse(call, *refusal);

    if (is_tree) return answer_blocking(call, *wish, question_of_tree(call, wishes));
    require(call,
            {{statemachine::Need::Kind::name, statemachine::Realm::config, statemachine::verb::read,
              call->name}},
            [wish = *wish, is_raw = wishes.has("raw")](const CallPtr& allowed) {
                answer_blocking(allowed, wish, question_of_key(allowed->name, is_raw));
            });
}

}  // namespace gavel::api::consul
