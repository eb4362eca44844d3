#include "proto/levels.h"

#include <algorithm>
#include <charconv>
#include <variant>

#include "base/exhaustive.h"
#include "statemachine/keys/long_names.h"

namespace gavel::proto {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

constexpr std::string_view levels_begin = " (levels ";

// The field counts stop the build when a field is added, because it needs its level here.
struct LevelOfAccessChange {
    FormatLevel operator()(const SetPolicy& change) const {
        static_assert(fields_of<Policy> == 5 && fields_of<Rule> == 4);
        const Policy& policy = change.policy;
        const bool is_new = policy.allowance != Allowance{} ||
                            std::ranges::any_of(policy.rules, &Rule::is_template);
        return is_new ? tenant_level : access_level;
    }
    FormatLevel operator()(const SetIdentity& change) const {
        static_assert(fields_of<Identity> == 6 && fields_of<Allowance> == 11);
        const Allowance& all = change.identity.allowance;
        const Allowance older{all.sessions, all.idempotency_keys, all.waits, all.streams, all.rate};
        return all != older ? tenant_level : access_level;
    }
    template <OneOf<SetIssuer, RemoveIssuer, SignIn, RotateToken> Level8Change>
    FormatLevel operator()(const Level8Change&) const {
        static_assert(fields_of<Issuer> + fields_of<RemoveIssuer> + fields_of<SignIn> +
                          fields_of<RotateToken> ==
                      17);
        return tenant_level;
    }
    template <OneOf<EnableAccess, RemovePolicy, RemoveIdentity, AddToken, RemoveToken> Level3Change>
    FormatLevel operator()(const Level3Change&) const {
        static_assert(fields_of<EnableAccess> + fields_of<RemovePolicy> +
                          fields_of<RemoveIdentity> + fields_of<AddToken> +
                          fields_of<RemoveToken> ==
                      11);
        return access_level;
    }
};

struct LevelOfCommand {
    FormatLevel operator()(const RaiseLevel& command) const {
        static_assert(fields_of<RaiseLevel> == 2);
        return std::max<FormatLevel>(command.level, 2);
    }
    FormatLevel operator()(const SetSchema& command) const {
        static_assert(fields_of<SetSchema> == 4);
        return command.only_replaces ? 2 : 1;
    }
    FormatLevel operator()(const SetQuota& command) const {
        static_assert(fields_of<SetQuota> == 3 && fields_of<QuotaBounds> == 3);
        return command.only_replaces ? 2 : 1;
    }
    FormatLevel operator()(const ChangeMembers& command) const {
        static_assert(fields_of<ChangeMembers> == 4);
        const bool is_signed = !command.author.empty() || !command.reason.empty();
        FormatLevel level = is_signed ? signature_level : first_level;
        for (const MemberChange& change : command.changes) {
            level = std::max(level, std::visit(*this, change));
        }
        return level;
    }
    FormatLevel operator()(const RollBack& command) const {
        static_assert(fields_of<RollBack> == 8);
        return command.if_as_at ? signature_level : first_level;
    }
    template <OneOf<AcquireLock, AcquireLocks> Acquire>
    FormatLevel operator()(const Acquire& command) const {
        static_assert(fields_of<AcquireLock> == 10 && fields_of<AcquireLocks> == 8);
        if (!command.session_name.empty() || command.lock_delay != 0) return sequence_level;
        return command.leave_after != 0 ? graceful_locks_level : first_level;
    }
    FormatLevel operator()(const ReleaseLock& command) const {
        static_assert(fields_of<ReleaseLock> == 7);
        return command.asks_first ? graceful_locks_level : first_level;
    }
    FormatLevel operator()(const LeaveQueue& command) const {
        static_assert(fields_of<LeaveQueue> == 4);
        return command.member != 0 ? graceful_locks_level : first_level;
    }
    FormatLevel operator()(const OpenSession& command) const {
        static_assert(fields_of<OpenSession> == 6 && fields_of<ConsulTerms> == 5);
        return command.consul ? consul_level : first_level;
    }
    FormatLevel operator()(const EndKeyDelays&) const {
        static_assert(fields_of<EndKeyDelays> == 2);
        return consul_level;
    }
    FormatLevel operator()(const ConsulTransact&) const {
        static_assert(fields_of<ConsulTransact> + fields_of<ConsulOperation> == 9);
        return consul_level;
    }
    FormatLevel operator()(const AddMember& change) const {
        static_assert(fields_of<AddMember> == 5);
        return change.newest_level != 0 ? 2 : 1;
    }
    FormatLevel operator()(const SetAddress&) const {
        static_assert(fields_of<SetAddress> == 2);
        return 2;
    }

    FormatLevel operator()(const ChangeAccess& command) const {
        static_assert(fields_of<ChangeAccess> == 3);
        return std::visit(LevelOfAccessChange{}, command.change);
    }
    template <OneOf<NoteTokenUses, ErasePast> AccessCommand>
    FormatLevel operator()(const AccessCommand&) const {
        static_assert(fields_of<NoteTokenUses> + fields_of<ErasePast> == 2);
        return access_level;
    }

    template <OneOf<LeaderStart, EndSession, ExpireSession, EndLockDelay, PutKey, DeleteKey,
                    PinMembers, Transact, DeletePrefix, ExpireSessions, SetRole, RemoveMember>
                  Level1Command>
    FormatLevel operator()(const Level1Command&) const {
        static_assert(fields_of<LeaderStart> + fields_of<EndSession> + fields_of<ExpireSession> +
                          fields_of<LockDetails> + fields_of<EndLockDelay> + fields_of<PutKey> +
                          fields_of<Precondition> + fields_of<Guard> + fields_of<DeleteKey> +
                          fields_of<PinMembers> + fields_of<PinMembers::Pin> +
                          fields_of<AcquireLocks::Wanted> + fields_of<Transact> +
                          fields_of<Compare> + fields_of<PutOperation> +
                          fields_of<DeleteOperation> + fields_of<GetOperation> +
                          fields_of<DeletePrefix> + fields_of<ExpireSessions> + fields_of<SetRole> +
                          fields_of<RemoveMember> ==
                      60);
        return first_level;
    }
};

}  // namespace

std::string with_levels(std::string_view version, FormatLevel newest) {
    std::string text(version);
    if (newest == first_level) return text;
    return text.append(levels_begin).append("1-").append(std::to_string(newest)).append(")");
}

std::string_view without_levels(std::string_view version) {
    return version.substr(0, version.rfind(levels_begin));
}

FormatLevel newest_level_in(std::string_view version) {
    // A later version may no longer support the first levels.
    const auto dash = version.find('-', version.rfind(levels_begin));
    if (dash == std::string_view::npos) return first_level;
    version.remove_prefix(dash + 1);
    FormatLevel newest = first_level;
    std::from_chars(version.data(), version.data() + version.size(), newest);
    return std::max(newest, first_level);
}

FormatLevel level_of(const Entry& entry) {
    static_assert(fields_of<Entry> == 7 && fields_of<IdempotencyKey> == 3);
    const FormatLevel reading_level = entry.reading ? 2 : 1;
    const bool storage_is_low = entry.idempotency && entry.idempotency->storage_is_low;
    return std::max({entry.caller != Caller{} ? access_level : reading_level,
                     storage_is_low ? sequence_level : first_level,
                     has_long_key_name(entry.command) ? long_names_level : first_level,
                     std::visit(LevelOfCommand{}, entry.command)});
}

FormatLevel level_of(const PeerMessage& message) {
    static_assert(std::variant_size_v<PeerMessage> == 13);
    static_assert(std::variant_size_v<paxos::Message> == 15);
    static_assert(fields_of<MemberReport> == 9 && fields_of<Standing> == 4);
    if (std::holds_alternative<Condition>(message)) return signature_level;
    const auto* request = std::get_if<KeepAlive>(&message);
    const auto* response = std::get_if<KeepAliveAnswer>(&message);
    if ((request != nullptr && request->caller != Caller{}) ||
        (response != nullptr && response->verdict > KeepAliveAnswer::Verdict::not_leader)) {
        return access_level;
    }
    return std::holds_alternative<Standing>(message) ? 2 : 1;
}

}  // namespace gavel::proto
