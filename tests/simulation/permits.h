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

// Who may do what, written from docs/access.md. It keeps books of its own, by the changes of
// access that were executed, and shares no code with statemachine/access/. Nobody changes, waits
// for or is granted what the policies of that revision forbid, and nobody else is refused.
class Permits {
public:
    // Both must outlive it.
    Permits(const statemachine::Machine& machine, Reached& reached)
        : machine_(machine), reached_(reached) {}

    // The machine has just executed the entry.
    void check(const statemachine::Entry& entry, const statemachine::Applied& applied);

    // After check(), once nobody asks may_wait() about those any more.
    void forget_ended_waits();

    bool may_wait(const std::string& lock, statemachine::SessionId session) const;
    bool may_read(const statemachine::Caller& caller, const std::string& key,
                  statemachine::Revision at) const;
    bool may_keep_alive(const statemachine::Caller& caller, statemachine::SessionId session,
                        statemachine::Revision at) const;

private:
    // An identity that is made again is somebody else.
    using Somebody = std::pair<std::string, statemachine::Revision>;
    struct Actor {
        Somebody who{};
        std::vector<statemachine::Rule> rules{};
        bool is_operator{};

        // `name` stands for all names that begin so, if `is_prefix`.
        bool may(statemachine::Realm realm, statemachine::Verbs any, std::string_view name,
                 bool is_prefix = false) const;
        bool may_have_sessions() const;
    };
    struct Proof {
        statemachine::AddToken made{};
        statemachine::TimeMs ends_at{};  // 0: never.
        std::uint64_t used_by{};
    };
    struct Books {
        std::map<std::string, statemachine::Policy> policies{};
        std::map<std::string, statemachine::Identity> identities{};  // Empty: it is off.
        std::map<statemachine::TokenId, Proof> tokens{};

        std::optional<Actor> actor(const statemachine::Caller& caller) const;
        std::optional<Actor> actor(const std::string& identity) const;
    };
    struct Wait {
        statemachine::Caller caller{};
        Somebody who{};
        statemachine::Revision attempt{};
    };
    struct Asking;

    const Books& books_at(statemachine::Revision at) const;
    const Books& books() const { return books_.rbegin()->second; }
    Books& amend() { return books_[machine_.applied()] = Books(books()); }
    bool is_allowed(const statemachine::Entry& entry) const;
    std::optional<Somebody> owner_of(statemachine::SessionId session) const;
    void note(const statemachine::ChangeAccess& command);
    void note_the_time();
    void note_what_is_owned(const statemachine::Entry& entry, const statemachine::Outcome& outcome);
    void note_repeat(const statemachine::Entry& entry, const statemachine::Outcome& outcome);
    void note_members();
    void follow_keys(const statemachine::Applied& applied);
    void follow_locks(const statemachine::Applied& applied);
    void check_sessions_ended(const statemachine::ChangeAccess& command);

    const statemachine::Machine& machine_;
    Reached& reached_;
    std::map<statemachine::Revision, Books> books_{{0, {}}};
    std::map<statemachine::SessionId, Somebody> owners_;  // For ever.
    std::map<statemachine::SessionId, bool> present_;     // Before the command; true: it lived.
    std::map<std::pair<std::string, statemachine::SessionId>, Wait> waits_;
    std::map<std::pair<std::string, statemachine::SessionId>, statemachine::Token> held_;
    std::map<std::string, statemachine::SessionId> ephemeral_;
    std::set<std::tuple<std::uint64_t, std::uint64_t, std::uint64_t>> requests_;  // With a key.
    statemachine::Revision history_floor_{};
};

}  // namespace gavel::simulation
