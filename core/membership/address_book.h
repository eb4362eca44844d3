#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "persistence/identity.h"
#include "statemachine/state.h"

namespace gavel::daemon {

// What the options of one start say of where members are.
struct ConfiguredAddresses {
    Address listen{};
    std::optional<Address> advertise{};
    std::map<std::string, Address> by_name{};
    std::map<statemachine::MemberNumber, Address> founders{};
};

// Where members are now (docs/membership.md, "Move members to new addresses"). The replicated state
// has only where they were when they came, or when an operator said so. A wrong address costs time
// and nothing else, for the handshake shows who answers there. Pure; owned by the core thread.
class AddressBook {
public:
    using Number = statemachine::MemberNumber;

    // `kept`: text() of the last run.
    AddressBook(const persistence::Identity& self, ConfiguredAddresses given, const std::string& kept);
    std::string text() const;
    // Every address in such a text, by member.
    static std::multimap<Number, Address> addresses_in(const std::string& kept);

    const Address& own() const { return own_; }
    // Where to dial it, the most likely first.
    std::vector<Address> candidates(Number member, const statemachine::Globals& globals) const;
    // As it is shown to operators and told to newcomers.
    std::optional<Address> present(Number member, const statemachine::Globals& globals) const;

    // By the Hello of a member whose directory is known.
    void on_advertised(Number member, const Address& address) { notes_[member].told = address; }
    void on_reached(Number member, const Address& numeric) { notes_[member].reached = numeric; }

    // A member that was removed may have been away, and know nobody who is left. So it is called
    // on.
    void follow(const statemachine::Globals& globals, statemachine::TimeMs now);
    std::map<Number, Address> removed_to_notify(const statemachine::Globals& globals) const;
    // It has executed its own removal.
    void on_removal_acknowledged(Number member);
    // Members keep dialling a removed member's last and recorded addresses for this long.
    static constexpr statemachine::DurationMs notify_removed_ms = 7LL * 24 * 3'600'000;

private:
    struct Note {
        std::optional<Address> told{};
        std::optional<Address> reached{};  // Of this member itself: where it listens.
        statemachine::TimeMs left_at{};
    };
    // No member's number. Its note has this one's entries in --peer-addresses and
    // --initial-cluster.
    static constexpr Number of_lists = 0;

    static std::map<Number, Note> notes_in(const std::string& kept);
    Address find_own(const std::optional<Address>& named, const Address& first) const;
    bool is_in_use(const Address& address) const;
    std::optional<Address> recorded_of_removed(Number member,
                                               const statemachine::Globals& globals) const;
    bool has_left(Number member, const statemachine::Globals& globals) const;
    std::vector<Address> named_for(Number member, const statemachine::Globals& globals) const;

    Number self_;
    ConfiguredAddresses given_;
    std::map<Number, Note> notes_;
    Address own_;
    std::map<Number, Address> contacts_{};  // When this member joined.
    std::map<Number, Address> followed_{};  // The members at the last follow().
    statemachine::TimeMs followed_at_ = 1;
};

}  // namespace gavel::daemon
