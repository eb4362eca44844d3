#include "tests/simulation/member_addresses.h"

#include <algorithm>
#include <utility>

#include "core/membership/roster.h"
#include "tests/simulation/failure.h"

namespace gavel::simulation {

Address MemberAddresses::address_of(std::uint64_t serial) {
    return {"10.0." + std::to_string(serial / 250) + '.' + std::to_string(serial % 250 + 1), 7'500};
}

MemberAddresses::MemberAddresses(core::AddressBook::Self identity)
    : identity_(std::move(identity)),
      configured_{.listen = *parse_address(identity_.peer_address)} {}

void MemberAddresses::move_alone(const Address& to, bool advertises) {
    // A new listen address is enough for a member that has run at the old one.
    const bool has_run_there = has_stored(identity_.member, listen_address());
    has_moved_ = true;
    configured_.listen = to;
    configured_.advertise = advertises || !has_run_there ? std::optional(to) : std::nullopt;
}

void MemberAddresses::move_with_others(const Address& to,
                                       std::map<std::string, Address> everybody) {
    has_moved_ = true;
    configured_ = {.listen = to, .by_name = std::move(everybody)};
}

bool MemberAddresses::has_stored(Number member, const Address& at) const {
    const auto found = expected_stored_.find(member);
    return found != expected_stored_.end() && found->second == at;
}

bool MemberAddresses::has_seen_address_of(const MemberAddresses& other) const {
    if (!other.has_moved_) return true;
    const auto seen = seen_.find(other.identity_.member);
    return seen == seen_.end() ? has_stored(other.identity_.member, other.listen_address())
                               : seen->second == other.listen_address();
}

bool MemberAddresses::was_given_address_of(const MemberAddresses& other) const {
    const auto given = configured_.by_name.find(other.name());
    return given != configured_.by_name.end() && given->second == other.listen_address();
}

bool MemberAddresses::knows_address_of_removed(const MemberAddresses& other) const {
    const Number member = other.identity_.member;
    return has_seen_address_of(other) &&
           (seen_.contains(member) || expected_stored_.contains(member) ||
            listed_.contains(member) || seen_removed_.contains(member));
}

void MemberAddresses::start() {
    if (book_) return;  // The member is restarting its core from a snapshot.
    book_.emplace(identity_, configured_, stored_);
    expect(book_->own() == listen_address(),
           "a member that was moved as the pages say knows its address");
    seen_ = {{identity_.member, listen_address()}};
    listed_.clear();
}

void MemberAddresses::on_hello(Number member, const Address& from) {
    if (!book_) return;
    seen_[member] = from;
    book_->on_advertised(member, from);
    book_->on_reached(member, from);
}

void MemberAddresses::update(const statemachine::Globals& globals, statemachine::TimeMs now) {
    if (!book_) return;
    book_->follow(globals, now);
    stored_ = book_->text();
    for (const auto& [member, address] : seen_) expected_stored_[member] = address;
    if (identity_.member >= globals.next_member) return;
    for (const auto& entry : core::addresses_of(globals)) listed_.insert(entry.first.number);
    for (const Number member : listed_) {
        if (core::is_gone(globals, member)) seen_removed_.insert(member);
    }
}

bool MemberAddresses::dials(const Address& address, const statemachine::Globals& globals) const {
    if (!book_) return false;
    const bool lacks_state = identity_.member >= globals.next_member;
    auto others = lacks_state
                      ? core::addresses_with(*core::parse_contacts(identity_.contacts), globals)
                      : core::addresses_of(globals);
    for (const auto& [member, at] : seen_) others[{member}] = at;
    others.erase({identity_.member});
    const auto is_there = [&](const auto& other) { return other.second == address; };
    const auto is_dialled_there = [&](const auto& other) {
        return std::ranges::count(book_->candidates(other.first.number, globals), address) > 0;
    };
    return std::ranges::any_of(others, is_dialled_there) ||
           std::ranges::any_of(book_->removed_to_notify(globals), is_there);
}

}  // namespace gavel::simulation
