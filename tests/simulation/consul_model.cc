#include "tests/simulation/consul_model.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "tests/simulation/failure.h"

namespace gavel::simulation {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

void ConsulModel::check(const Entry& entry, const Applied& applied) {
    if (applied.repeated || std::holds_alternative<RequestTooOld>(applied.outcome)) return;
    if (const auto* transaction = std::get_if<ConsulTransact>(&entry.command)) {
        check_transaction(*transaction, applied);
    } else if (const auto* end = std::get_if<EndKeyDelays>(&entry.command)) {
        end_delays(*end);
    } else if (const auto* opened = std::get_if<SessionOpened>(&applied.outcome)) {
        const auto& command = std::get<OpenSession>(entry.command);
        if (command.consul) sessions_[opened->session] = command;
    } else {
        free_keys_of_ended_sessions(applied);
    }
    compare_with_state();
}

Revision ConsulModel::stored_at(std::string_view value) const {
    const auto found = stored_.find(std::string(value));
    return found == stored_.end() ? 0 : found->second;
}

Revision ConsulModel::deleted_at(const std::string& key) const {
    const auto found = deleted_.find(key);
    return found == deleted_.end() ? 0 : found->second;
}

void ConsulModel::check_transaction(const ConsulTransact& command, const Applied& applied) {
    // The Room class checks these rejections.
    if (lacks_room(applied.outcome)) return;
    const auto* outcome = std::get_if<ConsulTransacted>(&applied.outcome);
    expect(outcome != nullptr && outcome->operations.size() == command.operations.size(),
           "each Consul operation has a verdict");

    std::vector<Verdict> verdicts;
    verdicts.reserve(command.operations.size());
    for (const Operation& operation : command.operations) verdicts.push_back(predict(operation));
    const bool is_delayed = std::ranges::count(verdicts, Verdict::delayed) > 0;
    for (std::size_t i = 0; i < verdicts.size(); ++i) {
        // As in Consul, a lock-delay hides the failures of other operations.
        const bool is_hidden = is_delayed && verdicts[i] != Verdict::delayed;
        expect(outcome->operations[i].verdict == (is_hidden ? Verdict::done : verdicts[i]),
               "a Consul operation has the verdict that the model predicts");
        if (verdicts[i] != Verdict::done || outcome->succeeded()) {
            count(command.operations[i], verdicts[i]);
        }
    }
    if (!outcome->succeeded()) return;
    for (const Operation& operation : command.operations) apply(operation, applied.revision);
}

ConsulModel::Verdict ConsulModel::predict(const Operation& operation) {
    const Key& key = keys_[operation.key];
    const bool has_session = machine_.session(operation.session) != nullptr;
    const bool holds = key.marks.holder == operation.session;
    switch (operation.verb) {
        case Operation::Verb::set:
        case Operation::Verb::remove:
            return Verdict::done;
        case Operation::Verb::cas:
            return key.modified == operation.index ? Verdict::done : Verdict::stale;
        case Operation::Verb::remove_cas:
            return key.modified == operation.index || key.modified == 0 ? Verdict::done
                                                                        : Verdict::stale;
        case Operation::Verb::lock:
            if (delays_.contains(operation.key)) return Verdict::delayed;
            if (!has_session) return Verdict::no_session;
            return holds || key.marks.holder == 0 ? Verdict::done : Verdict::not_holder;
        case Operation::Verb::unlock:
            return holds && has_session ? Verdict::done : Verdict::not_holder;
        default:
            throw Failure("the model knows each Consul operation that a client sends");
    }
}

void ConsulModel::apply(const Operation& operation, Revision revision) {
    if (!operation.puts()) return remove(operation.key, revision);
    Key& key = keys_[operation.key];
    key.modified = revision;
    key.value = operation.value.view();
    expect(stored_.emplace(key.value, revision).second, "no Consul write is executed twice");
    if (operation.verb == Operation::Verb::unlock) {
        key.marks.holder = 0;
    } else if (operation.verb != Operation::Verb::lock) {
        key.marks.lock_index = 0;  // As in Consul, a plain write resets it.
    } else if (key.marks.holder == 0) {
        key.marks.holder = operation.session;
        ++key.marks.lock_index;
    }
}

void ConsulModel::remove(const std::string& key, Revision revision) {
    keys_[key] = {};
    deleted_[key] = revision;
}

void ConsulModel::count(const Operation& operation, Verdict verdict) const {
    const bool done = verdict == Verdict::done;
    if (operation.verb == Operation::Verb::cas) {
        reached_.count(done ? "Consul cas done" : "Consul cas refused");
    } else if (operation.verb == Operation::Verb::unlock) {
        reached_.count(done ? "Consul key unlocked" : "Consul unlock refused");
    } else if (operation.verb == Operation::Verb::lock) {
        if (done) reached_.count("Consul key locked");
        if (verdict == Verdict::not_holder) reached_.count("Consul lock refused: held");
        if (verdict == Verdict::delayed) reached_.count("Consul lock refused: lock-delay");
        if (verdict == Verdict::no_session) reached_.count("Consul lock refused: no session");
    }
}

// A session's keys may be freed over several commands, so the model follows the events.
void ConsulModel::free_keys_of_ended_sessions(const Applied& applied) {
    for (const Event& event : applied.events) {
        const auto* put = std::get_if<KeyPutEvent>(&event.body);
        const auto* deleted = std::get_if<KeyDeletedEvent>(&event.body);
        if (put == nullptr && deleted == nullptr) continue;
        const std::string& name = put != nullptr ? put->value->key : deleted->key;
        if (!name.starts_with(prefix)) continue;

        Key& key = keys_[name];
        expect(key.marks.holder != 0 && machine_.session(key.marks.holder) == nullptr,
               "a Consul key is freed only when its holder's session has ended");
        const OpenSession& session = sessions_.at(key.marks.holder);
        if (session.lock_delay > 0) {
            delays_[name] = {{applied.revision, session.lock_delay}, schedule_.now()};
        }
        if (session.consul && session.consul->deletes_keys) {
            reached_.count("Consul key deleted with its session");
            remove(name, applied.revision);
        } else {
            reached_.count("Consul key released with its session");
            key.modified = applied.revision;
            key.marks.holder = 0;
        }
    }
}

void ConsulModel::end_delays(const EndKeyDelays& command) {
    // The leader's clock may run too fast, and it counts whole milliseconds.
    const Time shortest = static_cast<Time>(command.delay) * (1'000 - settings_.speeds_permille);
    std::erase_if(delays_, [&](const auto& delay) {
        if (delay.second.end != command) return false;
        expect(schedule_.now() - delay.second.began + millisecond >= shortest,
               "a Consul lock-delay lasts its full time");
        reached_.count("Consul lock-delay ended");
        return true;
    });
}

void ConsulModel::compare_with_state() const {
    for (const auto& [name, key] : keys_) {
        const auto stored = machine_.key(name);
        expect(stored ? stored->modified == key.modified && stored->value.view() == key.value &&
                            stored->marks == key.marks
                      : key.modified == 0,
               "a Consul key has the value, revision and holder that the model predicts");
        const SessionId holder = key.marks.holder;
        expect(holder == 0 || machine_.session(holder) != nullptr ||
                   machine_.ending_sessions().contains(holder),
               "no Consul key stays held after its session");
    }
}

}  // namespace gavel::simulation
