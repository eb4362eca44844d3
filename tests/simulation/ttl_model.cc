#include "tests/simulation/ttl_model.h"

#include <algorithm>
#include <variant>

#include "tests/simulation/failure.h"

namespace gavel::simulation {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

namespace {

// No transaction here has a TTL in its else branch, or puts a key twice.
DurationMs requested_ttl(const Command& command, const std::string& key) {
    if (const auto* put = std::get_if<PutKey>(&command)) return put->ttl;
    const auto* transact = std::get_if<Transact>(&command);
    if (transact == nullptr) return 0;
    for (const Operation& operation : transact->then) {
        const auto* put = std::get_if<PutOperation>(&operation);
        if (put != nullptr && put->key == key) return put->ttl;
    }
    return 0;
}

}  // namespace

void TtlModel::check(const Entry& entry, const Applied& applied) {
    const bool expires = std::holds_alternative<ExpireKeys>(entry.command);
    for (const auto& event : applied.events) {
        if (const auto* put = std::get_if<KeyPutEvent>(&event.body)) {
            on_put(*put->value, entry.command);
        } else if (const auto* deleted = std::get_if<KeyDeletedEvent>(&event.body)) {
            expect(deleted->is_expiry == expires,
                   "an expiry is reported as such, and nothing else");
            if (expires) on_expired(deleted->key);
            keys_.erase(deleted->key);
        }
    }
    if (expires && !applied.repeated && !std::holds_alternative<RequestTooOld>(applied.outcome))
        check_step(applied);
    expect(machine_.expiring_key_count() == keys_.size(), "every key with a TTL awaits its expiry");
}

void TtlModel::on_put(const KeyValue& value, const Command& command) {
    expect(value.ttl == requested_ttl(command, value.key), "a key has the TTL of its latest put");
    if (keys_.erase(value.key) != 0)
        reached_.count(value.ttl != 0 ? "TTL of a key renewed" : "key made permanent");
    if (value.ttl == 0) return;
    const Key key{.ttl = value.ttl,
                  .due = machine_.globals().elapsed + value.ttl,
                  .sent = std::stoull(std::string(value.value.view())),
                  .leader_start = machine_.globals().leader_start};
    expect(value.expires_at == key.due, "a TTL begins with its put");
    keys_[value.key] = key;
}

void TtlModel::on_expired(const std::string& name) {
    expect(keys_.contains(name), "only a key with a TTL expires");
    const Key& key = keys_.at(name);
    expect(key.due <= machine_.globals().elapsed, "no key expires early by the age clock");
    // Each leader's clock counts whole milliseconds, and may run too fast.
    const Time lived = schedule_.now() - key.sent + 5 * millisecond;
    expect(lived + lived * settings_.speeds_permille / 1'000 >=
               static_cast<Time>(key.ttl) * millisecond,
           "no key expires before its TTL has passed in true time");
    expect(
        std::ranges::all_of(keys_, [&](const auto& other) { return other.second.due >= key.due; }),
        "the earliest key expires first");
    reached_.count("key expired");
    if (key.leader_start != machine_.globals().leader_start)
        reached_.count("key expired under another leader");
}

void TtlModel::check_step(const Applied& applied) const {
    const std::size_t most = machine_.limits().expired_per_command;
    expect(applied.events.size() <= most, "a command expires no more keys than it may");
    const auto is_due = [this](const auto& key) {
        return key.second.due <= machine_.globals().elapsed;
    };
    if (std::ranges::none_of(keys_, is_due)) return;
    expect(applied.events.size() == most, "a command expires all due keys that it may");
    reached_.count("due key left to the next command");
}

}  // namespace gavel::simulation
