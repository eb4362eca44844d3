#include "tests/simulation/whereabouts.h"

#include <algorithm>
#include <utility>

#include "core/membership/roster.h"
#include "tests/simulation/failure.h"

namespace gavel::simulation {

Address Whereabouts::address_of(std::uint64_t serial) {
    return {"10.0." + std::to_string(serial / 250) + '.' + std::to_string(serial % 250 + 1), 7'500};
}

Whereabouts::Whereabouts(core::AddressBook::Self identity)
    : identity_(std::move(identity)), given_{.listen = *parse_address(identity_.peer_address)} {}

void Whereabouts::move_alone(const Address& to, bool advertises) {
    // A new listener is enough for one that has run at the old one.
    const bool has_run_there = has_kept(identity_.member, place());
    has_moved_ = true;
    given_.listen = to;
    given_.advertise = advertises || !has_run_there ? std::optional(to) : std::nullopt;
}

void Whereabouts::move_with_others(const Address& to, std::map<std::string, Address> everybody) {
    has_moved_ = true;
    given_ = {.listen = to, .by_name = std::move(everybody)};
}

bool Whereabouts::has_kept(Number member, const Address& at) const {
    const auto found = kept_seen_.find(member);
    return found != kept_seen_.end() && found->second == at;
}

bool Whereabouts::has_seen_the_place_of(const Whereabouts& other) const {
    if (!other.has_moved_) return true;
    const auto seen = seen_.find(other.identity_.member);
    return seen == seen_.end() ? has_kept(other.identity_.member, other.place())
                               : seen->second == other.place();
}

bool Whereabouts::was_given_the_place_of(const Whereabouts& other) const {
    const auto given = given_.by_name.find(other.name());
    return given != given_.by_name.end() && given->second == other.place();
}

bool Whereabouts::has_the_place_of_removed(const Whereabouts& other) const {
    const Number member = other.identity_.member;
    return has_seen_the_place_of(other) &&
           (seen_.contains(member) || kept_seen_.contains(member) || looked_at_.contains(member) ||
            seen_leaving_.contains(member));
}

void Whereabouts::start() {
    if (book_) return;  // It begins anew from a snapshot.
    book_.emplace(identity_, given_, kept_);
    expect(book_->own() == place(), "a member that was moved as the pages say knows its address");
    seen_ = {{identity_.member, place()}};
    looked_at_.clear();
}

void Whereabouts::on_hello(Number member, const Address& from) {
    if (!book_) return;
    seen_[member] = from;
    book_->on_advertised(member, from);
    book_->on_reached(member, from);
}

void Whereabouts::tend(const statemachine::Globals& globals, statemachine::TimeMs now) {
    if (!book_) return;
    book_->follow(globals, now);
    kept_ = book_->text();
    for (const auto& [member, address] : seen_) kept_seen_[member] = address;
    if (identity_.member >= globals.next_member) return;
    for (const auto& entry : core::addresses_of(globals)) looked_at_.insert(entry.first.number);
    for (const Number member : looked_at_) {
        if (core::is_gone(globals, member)) seen_leaving_.insert(member);
    }
}

bool Whereabouts::dials(const Address& address, const statemachine::Globals& globals) const {
    if (!book_) return false;
    const bool lacks_state = identity_.member >= globals.next_member;
    auto others = lacks_state
                      ? core::addresses_with(*core::parse_contacts(identity_.contacts), globals)
                      : core::addresses_of(globals);
    for (const auto& [member, at] : seen_) others[{member}] = at;
    others.erase({identity_.member});
    const auto is_there = [&](const auto& other) { return other.second == address; };
    const auto is_looked_for_there = [&](const auto& other) {
        return std::ranges::count(book_->candidates(other.first.number, globals), address) > 0;
    };
    return std::ranges::any_of(others, is_looked_for_there) ||
           std::ranges::any_of(book_->removed_to_notify(globals), is_there);
}

}  // namespace gavel::simulation
