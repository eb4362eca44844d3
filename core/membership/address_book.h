#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "statemachine/state.h"

namespace gavel::core {

// The peer addresses in the options of one start.
struct ConfiguredAddresses {
    Address listen{};
    std::optional<Address> advertise{};
    std::map<std::string, Address> by_name{};
    std::map<statemachine::MemberNumber, Address> initial_members{};
};

// Tracks the current addresses of the members (docs/membership.md, "Move members to new
// addresses"). The replicated state has only the address with which a member joined, or one that an
// operator has set. A wrong address only costs time, because the handshake identifies the peer. It
// is pure. The driver of the core owns it and uses it only on the core thread.
class AddressBook {
public:
    using Number = statemachine::MemberNumber;

    // This member, as its data directory recorded it at its creation.
    struct Self {
        std::string name{};
        Number member{};
        std::string peer_address{};
        std::string contacts{};  // A joining member has these, in the form of contacts_text().
    };

    // `saved` is the result of text() in the previous run.
    AddressBook(const Self& self, ConfiguredAddresses configured, const std::string& saved);
    std::string text() const;
    // Returns every address in a result of text(), by member.
    static std::multimap<Number, Address> addresses_in(const std::string& saved);

    const Address& own() const { return own_; }
    // Returns the addresses to dial, the most likely first.
    std::vector<Address> candidates(Number member, const statemachine::Globals& globals) const;
    // Returns the address that operators and joining members are given.
    std::optional<Address> current_address(Number member,
                                           const statemachine::Globals& globals) const;

    // Records the address in the Hello of a member whose data directory is known.
    void on_advertised(Number member, const Address& address) {
        records_[member].advertised = address;
    }
    void on_reached(Number member, const Address& numeric) { records_[member].reached = numeric; }

    // Applies the current membership. A removed member may have been down and may know none of the
    // remaining members, so they dial it to notify it.
    void follow(const statemachine::Globals& globals, statemachine::TimeMs now);
    std::map<Number, Address> removed_to_notify(const statemachine::Globals& globals) const;
    // The member has applied its own removal, and needs no further notice.
    void on_removal_acknowledged(Number member);
    // Members keep dialling a removed member's last and recorded addresses for this long.
    static constexpr statemachine::DurationMs notify_removed_ms = 7LL * 24 * 3'600'000;

private:
    struct Record {
        std::optional<Address> advertised{};
        // For this member itself, this is the address on which it listens.
        std::optional<Address> reached{};
        statemachine::TimeMs left_at{};
    };
    // No member has this number. Its record holds this member's entries in --peer-addresses and
    // --initial-cluster.
    static constexpr Number lists_key = 0;

    static std::map<Number, Record> parse_records(const std::string& saved);
    Address find_own(const std::optional<Address>& named, const Address& first) const;
    bool is_in_use(const Address& address) const;
    std::optional<Address> recorded_of_removed(Number member,
                                               const statemachine::Globals& globals) const;
    bool has_left(Number member, const statemachine::Globals& globals) const;
    std::vector<Address> known_addresses(Number member, const statemachine::Globals& globals) const;

    Number self_;
    ConfiguredAddresses configured_;
    std::map<Number, Record> records_;
    Address own_;
    std::map<Number, Address> contacts_{};  // These were the addresses when this member joined.
    std::map<Number, Address> followed_{};  // These were the members at the last follow().
    statemachine::TimeMs followed_at_ = 1;
};

}  // namespace gavel::core
