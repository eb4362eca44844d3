#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "statemachine/machine.h"
#include "tests/simulation/reached.h"

namespace gavel::simulation {

// A model of access control, written from docs/access.md. It keeps its own tables, updated from the
// executed changes of access, and shares no code with statemachine/access/. It checks that no
// caller changes, waits for or is granted what the policies of that revision forbid, and that no
// other caller is denied. Owned by StateRules. Each check throws Failure.
class AccessModel {
public:
    // Both arguments must outlive the model.
    AccessModel(const statemachine::Machine& machine, Reached& reached)
        : machine_(machine), reached_(reached) {}

    // Call this right after the machine has applied the entry.
    void check(const statemachine::Entry& entry, const statemachine::Applied& applied);

    // Call this after check(), once may_wait() is no longer needed for the waits that have ended.
    void forget_ended_waits();

    bool may_wait(const std::string& lock, statemachine::SessionId session) const;
    bool may_read(const statemachine::Caller& caller, const std::string& key,
                  statemachine::Revision at) const;
    bool may_keep_alive(const statemachine::Caller& caller, statemachine::SessionId session,
                        statemachine::Revision at) const;

private:
    // An identity's name and the revision that created it. A recreated identity is a different one.
    using Principal = std::pair<std::string, statemachine::Revision>;
    struct Actor {
        Principal who{};
        std::vector<statemachine::Rule> rules{};
        bool is_operator{};

        // If `is_prefix` is set, the permission must cover all names that start with `name`.
        bool may(statemachine::Realm realm, statemachine::Verbs any, std::string_view name,
                 bool is_prefix = false) const;
        bool may_have_sessions() const;
    };
    struct TokenRecord {
        statemachine::AddToken made{};
        statemachine::TimeMs ends_at{};  // This is 0 if the token never expires.
        std::uint64_t used_by{};
        std::string issuer{};  // Only a sign-in token has this.
        std::optional<statemachine::TokenId> replaces{};
    };
    struct PersonRecord {
        std::string issuer{};
        std::string subject{};
        std::vector<statemachine::PolicyGrant> grants{};
        statemachine::TimeMs issued_at{};
    };
    struct Tables {
        std::map<std::string, statemachine::Policy> policies{};
        // This is empty while access control is disabled.
        std::map<std::string, statemachine::Identity> identities{};
        std::map<statemachine::TokenId, TokenRecord> tokens{};
        std::map<std::string, statemachine::Issuer> issuers{};
        std::map<std::string, PersonRecord> people{};

        std::optional<Actor> actor(const statemachine::Caller& caller) const;
        std::optional<Actor> actor(const std::string& identity) const;
        bool has_credentials(const std::string& identity) const;
        void set_person(const std::string& name, const PersonRecord& person);
        void remove_identity(const std::string& name);
    };
    struct Wait {
        statemachine::Caller caller{};
        Principal who{};
        statemachine::Revision attempt{};
    };
    struct Authoriser;

    const Tables& tables_at(statemachine::Revision at) const;
    const Tables& tables() const { return tables_.rbegin()->second; }
    Tables& amend() { return tables_.try_emplace(machine_.revision(), tables()).first->second; }
    bool is_allowed(const statemachine::Entry& entry) const;
    std::optional<Principal> owner_of(statemachine::SessionId session) const;
    void record_change(const statemachine::Entry& entry,
                       const statemachine::AccessChanged& outcome);
    void record_issuer(const std::string& name, const statemachine::Issuer* issuer);
    void withdraw_grants(const statemachine::Issuer& before, const statemachine::Issuer* after);
    void record_person(const statemachine::SignIn& change);
    void record_withdrawal(const statemachine::WithdrawPerson& change);
    void record_sign_in(const statemachine::SignIn& change,
                        const statemachine::AccessChanged& outcome);
    void record_revocation(statemachine::TokenId id, const statemachine::AccessChanged& outcome);
    void record_rotation(const statemachine::RotateToken& change, statemachine::TokenId presented);
    void revoke_sign_ins_of_new_operators();
    void expire_tokens();
    void record_ownership(const statemachine::Entry& entry, const statemachine::Outcome& outcome);
    void record_retry(const statemachine::Entry& entry, const statemachine::Outcome& outcome);
    void drop_used_invitations();
    void follow_keys(const statemachine::Applied& applied);
    void follow_locks(const statemachine::Applied& applied);
    void check_sessions_ended(const statemachine::ChangeAccess& command);

    const statemachine::Machine& machine_;
    Reached& reached_;
    std::map<statemachine::Revision, Tables> tables_{{0, {}}};
    std::map<statemachine::SessionId, Principal> owners_;  // Entries are never removed.
    // This holds the sessions that existed before the command: true if live, false if ending.
    std::map<statemachine::SessionId, bool> present_;
    std::set<statemachine::SessionId> without_ttl_;  // Entries are never removed.
    std::map<std::pair<std::string, statemachine::SessionId>, Wait> waits_;
    std::map<std::pair<std::string, statemachine::SessionId>, statemachine::Token> held_;
    std::map<std::string, statemachine::SessionId> ephemeral_;
    // This holds the requests that had an idempotency key.
    std::set<std::tuple<std::uint64_t, std::uint64_t, std::uint64_t>> requests_;
    statemachine::Revision history_floor_{};
};

}  // namespace gavel::simulation
