#include "statemachine/access/required_permissions.h"

#include <utility>
#include <variant>

#include "base/exhaustive.h"

namespace gavel::statemachine {
namespace {

// Passes each permission that a command requires to `visit`. Every command is listed by name, so a
// new one does not compile until its permissions are defined.
template <class Visit>
struct PermissionVisitor {
    using Kind = Permission::Kind;
    Visit visit;

    void require(const PermissionView& permission) const { visit(permission); }
    void key(Verbs verbs, std::string_view name, Kind kind = Kind::name) const {
        require({kind, Realm::config, verbs, name});
    }
    void lock(Verbs verbs, std::string_view name) const {
        require({Kind::name, Realm::locks, verbs, name});
    }
    // Checking a fencing token reveals who holds the lock.
    void read_fencing_token(const std::string& name) const {
        lock(verb::read | verb::acquire, name);
    }
    void read_guard(const std::optional<Guard>& guard) const {
        if (guard) read_fencing_token(guard->lock);
    }
    template <class Write>
    void write_key(const Write& command) const {
        key(verb::write, command.key);
        if (command.precondition.kind != Precondition::Kind::none) key(verb::read, command.key);
        read_guard(command.guard);
    }
    void delete_tree(const std::string& name) const {
        key(verb::write, name + '/', Kind::prefix);
        key(verb::write, name);
    }

    void operator()(const PutKey& command) const { write_key(command); }
    void operator()(const DeleteKey& command) const { write_key(command); }
    void operator()(const DeletePrefix& command) const {
        delete_tree(command.key);
        read_guard(command.guard);
    }
    void operator()(const Transact& command) const {
        for (const Compare& compare : command.compares) {
            compare.kind == Compare::Kind::token ? read_fencing_token(compare.name)
                                                 : key(verb::read, compare.name);
        }
        for (const auto* branch : {&command.then, &command.otherwise}) {
            for (const Operation& operation : *branch) std::visit(*this, operation);
        }
        read_guard(command.guard);
    }
    // A put that failed schema validation is never executed. A member proposes it only to detect a
    // retry, and authorises the request itself before it responds with the result.
    void operator()(const PutOperation& put) const {
        if (put.schema != no_schema) key(verb::write, put.key);
    }
    void operator()(const DeleteOperation& operation) const {
        operation.recursive ? delete_tree(operation.key) : key(verb::write, operation.key);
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
        require({kind, Realm::config, verb::history, command.target, command.to});
        read_guard(command.guard);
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
    template <OneOf<OpenSession, EndSession> SessionCommand>
    void operator()(const SessionCommand&) const {
        require({.kind = Kind::sessions});
    }

    void operator()(const ChangeMembers&) const { require({.kind = Kind::joining}); }
    void operator()(const ChangeAccess& command) const {
        // The JWT or the rotated token is the caller's authority for these two.
        if (std::holds_alternative<SignIn>(command.change) ||
            std::holds_alternative<RotateToken>(command.change)) {
            return;
        }
        const auto* token = std::get_if<AddToken>(&command.change);
        const bool invites = token != nullptr && !token->invites.empty();
        require(invites ? PermissionView{Kind::name, Realm::members, verb::write}
                        : PermissionView{});
    }
    void operator()(const ErasePast&) const { require({.kind = Kind::operators}); }

    // Only the cluster itself proposes these commands; no route leads to them.
    template <OneOf<LeaderStart, ExpireSession, ExpireSessions, LeaveQueue, EndLockDelay,
                    EndKeyDelays, PinMembers, RaiseLevel, NoteTokenUses>
                  InternalCommand>
    void operator()(const InternalCommand&) const {}
};

}  // namespace

Permissions required_permissions(const Command& command) {
    Permissions permissions;
    const auto collect = [&](const PermissionView& view) {
        permissions.push_back(
            {view.kind, view.realm, view.verbs, std::string(view.name), view.history_revision});
    };
    std::visit(PermissionVisitor<decltype(collect)>{collect}, command);
    return permissions;
}

std::optional<Denied> denial_of(const Command& command, const Rights& rights,
                                Revision history_floor) {
    std::optional<Denied> first;
    const auto check = [&](const PermissionView& view) {
        if (!first) first = rights.denial(view, history_floor);
    };
    std::visit(PermissionVisitor<decltype(check)>{check}, command);
    return first;
}

Permissions condition_permissions(const RollBack& command) {
    if (!command.if_as_at) return {};
    const auto kind = command.is_prefix ? Permission::Kind::prefix : Permission::Kind::name;
    return {history_permission(command.target, kind, *command.if_as_at)};
}

Permission history_permission(std::string name, Permission::Kind kind, Revision revision) {
    return {kind, Realm::config, verb::history, std::move(name), revision};
}

}  // namespace gavel::statemachine
