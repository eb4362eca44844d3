// This part of the World moves members to new addresses, as docs/membership.md describes. Once the
// cluster is healed, all members must find each other.

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/membership/roster.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {

Address World::fresh_address() { return MemberAddresses::address_of(++addresses_); }

// A joining member is given the current addresses of the others.
MemberAddresses World::initial_addresses_of(paxos::MemberId id) {
    const auto* recorded = core::find_member(observer_.machine().globals(), id.number);
    std::map<paxos::MemberId, Address> contacts;
    for (const auto& other : members_) {
        if (id.number > settings_.members && !other->has_ended()) {
            contacts[other->id()] = other->addresses().listen_address();
        }
    }
    return MemberAddresses(
        {.name = recorded != nullptr ? recorded->name : "gone" + std::to_string(id.number),
         .member = id.number,
         .peer_address = recorded != nullptr ? recorded->peer_address : to_string(fresh_address()),
         .contacts = core::contacts_text(contacts)});
}

void World::move_some() {
    if (!has_begun()) return;
    Member& one = member(moves_.next());
    const bool is_settled =
        settings_.reconfigure_every == 0 && std::ranges::all_of(members_, [&](const auto& other) {
            return one.addresses().has_stored(other->id().number,
                                              other->addresses().listen_address());
        });
    if (!is_settled || moves_.chance(30)) return move_several();
    trace_.line(schedule_.now(), one.id().number, "moves");
    reached_.count("member moved alone");
    one.crash();
    if (moves_.chance(50)) one.addresses().drop_list();
    one.addresses().move_alone(fresh_address(), moves_.chance(50));
    restart_later(one);
}

void World::move_several() {
    std::map<std::string, Address> everybody;
    std::vector<Member*> movers;
    for (const auto& one : members_) {
        if (one->has_ended()) continue;
        everybody[one->addresses().name()] = one->addresses().listen_address();
        if (one->directory().boot > 0 && moves_.chance(60)) movers.push_back(one.get());
    }
    const bool swap = movers.size() > 1 && moves_.chance(40);
    for (std::size_t i = 0; i < movers.size(); ++i) {
        everybody[movers[i]->addresses().name()] =
            swap ? movers[(i + 1) % movers.size()]->addresses().listen_address() : fresh_address();
    }
    trace_.line(schedule_.now(), "several move", movers.size());
    if (movers.size() > 1)
        reached_.count(swap ? "members swapped addresses" : "members moved together");
    for (Member* one : movers) {
        one->crash();
        one->addresses().move_with_others(everybody.at(one->addresses().name()), everybody);
        restart_later(*one);
    }
}

}  // namespace gavel::simulation
