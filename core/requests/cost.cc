#include "core/requests/cost.h"

#include <algorithm>
#include <string>
#include <variant>

#include "statemachine/access/access_state.h"

namespace gavel::core {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

// Counting stops here, because a command of this cost is admitted alone in any case.
constexpr std::uint64_t cost_max = value_bytes_max;
constexpr std::uint64_t name_cost = 512;
constexpr std::size_t names_counted = cost_max / name_cost;
// A single wait is cheap, but the waits for a contended lock arrive in bursts. If the session holds
// or awaits other locks, a deadlock search may follow.
constexpr std::size_t contention_min = 64;
constexpr std::uint64_t wait_cost = 8U << 10U;
constexpr std::uint64_t search_cost_min = 128U << 10U;
constexpr std::uint64_t search_cost_max = 512U << 10U;  // The search itself is bounded.

// Each lock stores a copy of the metadata, and each wait a copy of its caller. The copies for a
// single lock are never expensive.
std::uint64_t copies_cost(const AcquireLocks& several, std::size_t caller_bytes) {
    constexpr std::uint64_t expensive = 8U << 10U;
    const std::uint64_t bytes = several.locks.size() * (several.details.metadata.size() +
                                                        (several.wait > 0 ? caller_bytes : 0));
    return bytes >= expensive ? bytes : 0;
}

std::size_t contenders_for(const std::string& lock, const Machine& state) {
    const auto view = state.lock(lock, {.holders = 0, .waiters = 0});
    return view ? view->queue_length + view->holder_count : 0;
}

struct CostEstimator {
    const Machine& state;
    bool assumes_contention{};
    std::size_t caller_bytes{};

    std::uint64_t operator()(const PutKey& put) const { return put.value.size(); }
    std::uint64_t operator()(const SetSchema& schema) const { return schema.text.size(); }
    std::uint64_t operator()(const DeletePrefix& all) const { return below(all.key); }
    std::uint64_t operator()(const RollBack& back) const {
        if (!back.is_prefix) return size_of(state.key_at(back.target, back.to).value);
        const std::uint64_t names = name_cost * state.name_count(back.target, names_counted);
        if (names >= cost_max || back.to > state.applied()) return names;
        return names + sum(state.keys_at(back.target, {}, names_counted, back.to).keys, size_of);
    }
    std::uint64_t operator()(const AcquireLock& one) const {
        return one.wait > 0 ? waiting(one.name, one.session) : 0;
    }
    std::uint64_t operator()(const AcquireLocks& several) const {
        const std::uint64_t waits = sum(several.locks, [&](const auto& one) {
            return several.wait > 0 ? waiting(one.name, several.session) : 0;
        });
        return waits + copies_cost(several, caller_bytes);
    }
    std::uint64_t operator()(const Transact& all) const {
        return sum(all.compares, *this) + sum(all.then, *this) + sum(all.otherwise, *this);
    }
    std::uint64_t operator()(const Compare& compare) const {
        const bool reads_all = compare.kind == Compare::Kind::json;
        return compare.value.size() + (reads_all ? size_of(state.key(compare.name)) : 0);
    }
    std::uint64_t operator()(const Operation& one) const {
        return name_cost / 4 + std::visit(*this, one);
    }
    std::uint64_t operator()(const PutOperation& put) const { return put.value.size(); }
    std::uint64_t operator()(const DeleteOperation& one) const {
        return one.recursive ? below(one.key) : 0;
    }
    std::uint64_t operator()(const ConsulTransact& all) const { return sum(all.operations, *this); }
    std::uint64_t operator()(const ConsulOperation& one) const {
        return name_cost / 4 + one.value.size() + (one.names_a_tree() ? tree(one.key) : 0);
    }
    std::uint64_t operator()(const ChangeAccess& access) const {
        if (std::holds_alternative<SignIn>(access.change)) return 0;
        if (std::holds_alternative<RotateToken>(access.change)) return token_change();
        const auto* set = std::get_if<SetIssuer>(&access.change);
        return name_cost / 4 * access_entries() + (set != nullptr ? set->issuer.keys.size() : 0);
    }
    std::uint64_t operator()(const NoteTokenUses& uses) const {
        return token_change() + name_cost / 4 * uses.tokens.size();
    }
    // All other commands are cheap. That includes a get, whose value is shared and not copied.
    template <class Cheap>
    std::uint64_t operator()(const Cheap&) const {
        return 0;
    }

    static std::uint64_t size_of(const Ptr<KeyValue>& key) { return key ? key->value.size() : 0; }

    template <class Parts, class Estimate>
    static std::uint64_t sum(const Parts& parts, Estimate estimate) {
        std::uint64_t cost = 0;
        for (const auto& part : parts) {
            if (cost < cost_max) cost += estimate(part);
        }
        return cost;
    }

    std::uint64_t access_entries() const {
        const AccessState& access_state = *state.access();
        return access_state.policies.size() + 2 * access_state.identities.size() +
               access_state.tokens.size() + access_state.certificates.size() +
               access_state.issuers.size();
    }

    // This rebuilds no rights, but compares the states to find the waits that must end.
    std::uint64_t token_change() const { return 4 * access_entries(); }

    std::uint64_t below(const std::string& key) const { return tree(key + '/'); }

    std::uint64_t tree(const std::string& prefix) const {
        return sum(state.keys(prefix, {}, names_counted),
                   [](const auto& one) { return name_cost + one->key.size() + size_of(one); });
    }

    std::uint64_t waiting(const std::string& name, SessionId session) const {
        const std::size_t ahead = contenders_for(name, state);
        if (!assumes_contention && ahead < contention_min) return 0;
        const bool has_claims =
            state.held_count_of(session) + state.waited_for_count_of(session) > 0;
        if (!has_claims || state.place(name, session) != 0) return wait_cost;
        return std::clamp(ahead * name_cost, search_cost_min, search_cost_max);
    }
};

}  // namespace

bool is_contended(const std::string& lock, const Machine& state, std::size_t in_flight) {
    return in_flight + contenders_for(lock, state) >= contention_min;
}

bool is_bulky_acquire(const Command& command) {
    const auto* several = std::get_if<AcquireLocks>(&command);
    return several != nullptr && copies_cost(*several, 0) > 0;
}

std::uint64_t contended_cost_of(const Command& command, const Machine& state) {
    return std::min(std::visit(CostEstimator{state, true}, command), cost_max);
}

std::uint64_t cost_of(const Command& command, const Machine& state, const Caller& caller) {
    return std::min(std::visit(CostEstimator{state, false, caller.bytes()}, command), cost_max);
}

}  // namespace gavel::core
