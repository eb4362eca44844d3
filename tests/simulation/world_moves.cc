// World: operators move members, as docs/membership.md says. Healed, all must find each other.

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/membership/roster.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {

Address World::fresh_address() { return Whereabouts::address_of(++addresses_); }

// A newcomer is told where the others are at that time.
Whereabouts World::whereabouts_of(paxos::MemberId id) {
    const auto* recorded = core::find_member(observer_.machine().globals(), id.number);
    std::map<paxos::MemberId, Address> contacts;
    for (const auto& other : members_) {
        if (id.number > settings_.members && !other->has_ended()) {
            contacts[other->id()] = other->whereabouts().place();
        }
    }
    return Whereabouts(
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
            return one.whereabouts().has_kept(other->id().number, other->whereabouts().place());
        });
    if (!is_settled || moves_.chance(30)) return move_several();
    trace_.line(schedule_.now(), one.id().number, "moves");
    reached_.count("member moved alone");
    one.crash();
    if (moves_.chance(50)) one.whereabouts().drop_list();
    one.whereabouts().move_alone(fresh_address(), moves_.chance(50));
    restart_later(one);
}

void World::move_several() {
    std::map<std::string, Address> everybody;
    std::vector<Member*> movers;
    for (const auto& one : members_) {
        if (one->has_ended()) continue;
        everybody[one->whereabouts().name()] = one->whereabouts().place();
        if (one->directory().boot > 0 && moves_.chance(60)) movers.push_back(one.get());
    }
    const bool swap = movers.size() > 1 && moves_.chance(40);
    for (std::size_t i = 0; i < movers.size(); ++i) {
        everybody[movers[i]->whereabouts().name()] =
            swap ? movers[(i + 1) % movers.size()]->whereabouts().place() : fresh_address();
    }
    trace_.line(schedule_.now(), "several move", movers.size());
    if (movers.size() > 1)
        reached_.count(swap ? "members swapped addresses" : "members moved together");
    for (Member* one : movers) {
        one->crash();
        one->whereabouts().move_with_others(everybody.at(one->whereabouts().name()), everybody);
        restart_later(*one);
    }
}

}  // namespace gavel::simulation
