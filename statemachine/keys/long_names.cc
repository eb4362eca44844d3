#include "statemachine/keys/long_names.h"

#include <algorithm>
#include <string>
#include <variant>
#include <vector>

#include "base/exhaustive.h"
#include "statemachine/limits.h"

namespace gavel::statemachine {
namespace {

struct HasLongKeyName {
    static bool is_long(const std::string& name) { return name.size() > name_bytes_max; }
    template <class T>
    bool any_in(const std::vector<T>& parts) const {
        return std::ranges::any_of(parts, *this);
    }

    template <OneOf<PutKey, DeleteKey, DeletePrefix, ErasePast, PutOperation, DeleteOperation,
                    GetOperation, ConsulOperation>
                  OnKey>
    bool operator()(const OnKey& part) const {
        return is_long(part.key);
    }
    template <OneOf<SetQuota, SetSchema> OnPrefix>
    bool operator()(const OnPrefix& command) const {
        return is_long(command.prefix);
    }
    bool operator()(const Compare& compare) const { return is_long(compare.name); }
    bool operator()(const Rule& rule) const { return is_long(rule.name); }
    bool operator()(const Operation& operation) const { return std::visit(*this, operation); }
    bool operator()(const RollBack& command) const { return is_long(command.target); }
    bool operator()(const Transact& command) const {
        return any_in(command.compares) || any_in(command.then) || any_in(command.otherwise);
    }
    bool operator()(const ConsulTransact& command) const { return any_in(command.operations); }
    bool operator()(const ChangeAccess& command) const {
        const auto* change = std::get_if<SetPolicy>(&command.change);
        return change != nullptr && any_in(change->policy.rules);
    }

    template <OneOf<LeaderStart, OpenSession, EndSession, ExpireSession, ExpireSessions,
                    AcquireLock, AcquireLocks, ReleaseLock, LeaveQueue, EndLockDelay, EndKeyDelays,
                    ChangeMembers, PinMembers, RaiseLevel, NoteTokenUses>
                  WithoutKeys>
    bool operator()(const WithoutKeys&) const {
        return false;
    }
};

}  // namespace

bool has_long_key_name(const Command& command) { return std::visit(HasLongKeyName{}, command); }

std::size_t deletion_weight(std::string_view key) {
    return std::max<std::size_t>(1, (key.size() + name_bytes_max - 1) / name_bytes_max);
}

}  // namespace gavel::statemachine
