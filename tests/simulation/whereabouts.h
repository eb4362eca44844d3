#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/address.h"
#include "core/membership/address_book.h"
#include "statemachine/state.h"

namespace gavel::simulation {

// Where one member is, and where it looks for the others: the production AddressBook, driven as
// daemon/node/node_addresses.cc does.
class Whereabouts {
public:
    using Number = statemachine::MemberNumber;

    // No two serial numbers have the same one.
    static Address address_of(std::uint64_t serial);

    explicit Whereabouts(core::AddressBook::Self identity);

    const std::string& name() const { return identity_.name; }
    const Address& place() const { return given_.listen; }

    // What an operator does while the member is down.
    void move_alone(const Address& to, bool advertises);
    void move_with_others(const Address& to, std::map<std::string, Address> everybody);
    void drop_list() { given_.by_name.clear(); }
    // What the pages let an operator rely on, counted without the book.
    bool has_kept(Number member, const Address& at) const;
    // The other has never moved, or this one has met it in its present place. Without the book,
    // too.
    bool has_seen_the_place_of(const Whereabouts& other) const;
    bool was_given_the_place_of(const Whereabouts& other) const;
    // The state forgets the address of a removed member. Who never met it has that only by having
    // looked at its members while it was one, and again before a crash.
    bool has_the_place_of_removed(const Whereabouts& other) const;
    bool has_moved() const { return has_moved_; }

    void start();
    void stop() { book_.reset(); }
    void on_hello(Number member, const Address& from);
    void tend(const statemachine::Globals& globals, statemachine::TimeMs now);
    // Whoever answers there dials back, also if it is another one than was meant.
    bool dials(const Address& address, const statemachine::Globals& globals) const;

private:
    core::AddressBook::Self identity_;
    core::ConfiguredAddresses given_;
    bool has_moved_ = false;
    std::string kept_;                     // On its disk.
    std::map<Number, Address> kept_seen_;  // What that ought to say, of itself too.
    std::optional<core::AddressBook> book_;
    std::map<Number, Address> seen_;  // In this run.
    std::set<Number> looked_at_;      // Members, in this run.
    std::set<Number> seen_leaving_;   // Of those, in any run.
};

}  // namespace gavel::simulation
