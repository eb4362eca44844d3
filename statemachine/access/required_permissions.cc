#include "statemachine/access/required_permissions.h"

#include <utility>
#include <variant>

#include "base/exhaustive.h"

namespace gavel::statemachine {
namespace {

// Lists every command by name, so a new one does not compile before it says what it needs.
template <class Take>
struct NeedsOfCommand {
    using Kind = Need::Kind;
    Take take;

    void need(const NeedView& one) const { take(one); }
    void key(Verbs verbs, std::string_view name, Kind kind = Kind::name) const {
        need({kind, Realm::config, verbs, name});
    }
    void lock(Verbs verbs, std::string_view name) const {
        need({Kind::name, Realm::locks, verbs, name});
    }
    // Whether a token is live tells who holds the lock.
    void token_of(const std::string& name) const { lock(verb::read | verb::acquire, name); }
    void rests_on(const std::optional<Guard>& guard) const {
        if (guard) token_of(guard->lock);
    }
    template <class Write>
    void writes_one(const Write& command) const {
        key(verb::write, command.key);
        if (command.precondition.kind != Precondition::Kind::none) key(verb::read, command.key);
        rests_on(command.guard);
    }
    void deletes_all(const std::string& name) const {
        key(verb::write, name + '/', Kind::prefix);
        key(verb::write, name);
    }

    void operator()(const PutKey& command) const { writes_one(command); }
    void operator()(const DeleteKey& command) const { writes_one(command); }
    void operator()(const DeletePrefix& command) const {
        deletes_all(command.key);
        rests_on(command.guard);
    }
    void operator()(const Transact& command) const {
        for (const Compare& compare : command.compares) {
            compare.kind == Compare::Kind::token ? token_of(compare.name)
                                                 : key(verb::read, compare.name);
        }
        for (const auto* branch : {&command.then, &command.otherwise}) {
            for (const Operation& operation : *branch) std::visit(*this, operation);
        }
        rests_on(command.guard);
    }
    // A put that fits no schema is never done. A member sends it to look for a repeat, and judges
    // the request itself before it tells what it found.
    void operator()(const PutOperation& put) const {
        if (put.schema != no_schema) key(verb::write, put.key);
    }
    void operator()(const DeleteOperation& operation) const {
        operation.recursive ? deletes_all(operation.key) : key(verb::write, operation.key);
    }
    void operator()(const GetOperation& get) const { key(verb::read, get.key); }
    void operator()(const ConsulTransact& command) const {
        for (const ConsulOperation& operation : command.operations) (*this)(operation);
    }
    void operator()(const ConsulOperation& operation) const {
        using Verb = ConsulOperation::Verb;
        const bool is_tree = operation.names_a_tree();
        if (!operation.writes())
            return key(verb::read, operation.key, is_tree ? Kind::prefix : Kind::name);
        key(verb::write, operation.key, is_tree ? Kind::prefix : Kind::name);
        if (operation.verb == Verb::cas || operation.verb == Verb::remove_cas)
            key(verb::read, operation.key);
    }
    void operator()(const RollBack& command) const {
        const Kind kind = command.is_prefix ? Kind::prefix : Kind::name;
        key(verb::write, command.target, kind);
        key(verb::read, command.target, kind);
        need({kind, Realm::config, verb::history, command.target, command.to});
        rests_on(command.guard);
    }
    void operator()(const SetQuota& command) const {
        key(verb::quota, command.prefix, Kind::prefix);
    }
    void operator()(const SetSchema& command) const {
        key(verb::schema, command.prefix, Kind::prefix);
    }

    void operator()(const AcquireLock& command) const { lock(verb::acquire, command.name); }
    void operator()(const AcquireLocks& command) const {
        for (const auto& wanted : command.locks) lock(verb::acquire, wanted.name);
    }
    void operator()(const ReleaseLock& command) const {
        lock(command.force ? verb::break_lock : verb::acquire, command.name);
    }
    template <OneOf<OpenSession, EndSession> OfSession>
    void operator()(const OfSession&) const {
        need({.kind = Kind::sessions});
    }

    void operator()(const ChangeMembers&) const { need({.kind = Kind::joining}); }
    void operator()(const ChangeAccess& command) const {
        const auto* token = std::get_if<AddToken>(&command.change);
        const bool invites = token != nullptr && !token->invites.empty();
        need(invites ? NeedView{Kind::name, Realm::members, verb::write} : NeedView{});
    }
    void operator()(const ErasePast&) const { need({.kind = Kind::operators}); }

    // The cluster does these by itself, and no route leads to them.
    template <OneOf<LeaderStart, ExpireSession, ExpireSessions, LeaveQueue, EndLockDelay,
                    EndKeyDelays, PinMembers, RaiseLevel, NoteTokenUses>
                  Own>
    void operator()(const Own&) const {}
};

}  // namespace

Needs needs_of(const Command& command) {
    Needs needs;
    const auto keep = [&](const NeedView& need) {
        needs.push_back({need.kind, need.realm, need.verbs, std::string(need.name), need.to_reach});
    };
    std::visit(NeedsOfCommand<decltype(keep)>{keep}, command);
    return needs;
}

std::optional<Denied> denial_of(const Command& command, const Rights& rights,
                                Revision history_floor) {
    std::optional<Denied> first;
    const auto judge = [&](const NeedView& need) {
        if (!first) first = rights.denial(need, history_floor);
    };
    std::visit(NeedsOfCommand<decltype(judge)>{judge}, command);
    return first;
}

Needs needs_of_condition(const RollBack& command) {
    if (!command.if_as_at) return {};
    const auto kind = command.is_prefix ? Need::Kind::prefix : Need::Kind::name;
    return {need_of_history(command.target, kind, *command.if_as_at)};
}

Need need_of_history(std::string name, Need::Kind kind, Revision revision) {
    return {kind, Realm::config, verb::history, std::move(name), revision};
}

}  // namespace gavel::statemachine
