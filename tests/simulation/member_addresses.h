#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/address.h"
#include "core/membership/address_book.h"
#include "statemachine/state.h"

namespace gavel::simulation {

// One member's own address and the addresses at which it looks for its peers. It drives the
// production AddressBook as the daemon does. Owned by the Member.
class MemberAddresses {
public:
    using Number = statemachine::MemberNumber;

    // Returns a different address for each serial number.
    static Address address_of(std::uint64_t serial);

    explicit MemberAddresses(core::AddressBook::Self identity);

    const std::string& name() const { return identity_.name; }
    const Address& listen_address() const { return configured_.listen; }

    // These are an operator's actions while the member is down.
    void move_alone(const Address& to, bool advertises);
    void move_with_others(const Address& to, std::map<std::string, Address> everybody);
    void drop_list() { configured_.by_name.clear(); }
    // Returns whether the manual guarantees that this address is stored. This does not consult the
    // AddressBook.
    bool has_stored(Number member, const Address& at) const;
    // Returns whether the other member has never moved, or this one has met it at its current
    // address. This does not consult the AddressBook either.
    bool has_seen_address_of(const MemberAddresses& other) const;
    bool was_given_address_of(const MemberAddresses& other) const;
    // The state forgets the address of a removed member. A member that never met it knows the
    // address only if it read the member list before the removal, and again after the removal but
    // before a crash.
    bool knows_address_of_removed(const MemberAddresses& other) const;
    bool has_moved() const { return has_moved_; }

    void start();
    void stop() { book_.reset(); }
    void on_hello(Number member, const Address& from);
    void update(const statemachine::Globals& globals, statemachine::TimeMs now);
    // Any member that responds at the address dials back, even if another member was expected.
    bool dials(const Address& address, const statemachine::Globals& globals) const;

private:
    core::AddressBook::Self identity_;
    core::ConfiguredAddresses configured_;
    bool has_moved_ = false;
    std::string stored_;  // This is the text on the member's disk.
    // This is what that text should contain, including the member's own address.
    std::map<Number, Address> expected_stored_;
    std::optional<core::AddressBook> book_;
    std::map<Number, Address> seen_;  // These addresses were seen since the last start.
    std::set<Number> listed_;         // These members were in the member list since the last start.
    std::set<Number> seen_removed_;   // These listed members were seen to be removed, in any run.
};

}  // namespace gavel::simulation
