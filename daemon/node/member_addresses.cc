#include "daemon/node/member_addresses.h"

#include "core/membership/roster.h"
#include "daemon/logging/log.h"
#include "daemon/node/access_setup.h"

namespace gavel::daemon {

MemberAddresses::MemberAddresses(const NodeOptions& options, const LocalMember& member, Disk& disk,
                                 IsVerified is_verified)
    : options_(options),
      member_(member),
      disk_(disk),
      is_verified_(std::move(is_verified)),
      saved_(disk.log().addresses()),
      book_({member.identity().name, member.id(), member.identity().peer_address,
             member.identity().contacts},
            options.given, saved_) {}

std::map<paxos::MemberId, Address> MemberAddresses::to_dial() const {
    const statemachine::Globals& globals = member_.globals();
    // A joining member has to find the others before its state lists them.
    const auto contacts = core::parse_contacts(member_.identity().contacts);
    auto found = member_.lacks_state() && contacts ? core::addresses_with(*contacts, globals)
                                                   : core::addresses_of(globals);
    found.erase({member_.id()});
    std::erase_if(found, [this](const auto& one) {
        return member_.was_removed_before_joining(one.first.number);
    });
    for (auto& [peer, address] : found)
        address = book_.current_address(peer.number, globals).value_or(address);
    return found;
}

std::vector<Address> MemberAddresses::candidates(paxos::MemberId peer) const {
    return book_.candidates(peer.number, member_.globals());
}

MemberNames MemberAddresses::names_of(paxos::MemberId peer) const {
    MemberNames names;
    const auto add_recorded = [&](const auto& known) {
        // At level 1 a removal leaves no address, but that member still has to be notified.
        const auto address = parse_address(known.peer_address);
        if (address) names = {known.name, {address->host}};
    };
    if (const auto* known = core::find_member(member_.globals(), peer.number)) {
        add_recorded(*known);
    } else if (const auto* removed = core::find_removed(member_.globals(), peer.number)) {
        add_recorded(*removed);
    }
    const auto add_from = [&](const auto& addresses, const auto& key) {
        const auto found = addresses.find(key);
        if (found != addresses.end()) names.hosts.push_back(found->second.host);
    };
    // The state may be older than a move.
    add_from(options_.given.by_name, names.name);
    if (member_.lacks_state()) {
        if (const auto contacts = core::parse_contacts(member_.identity().contacts))
            add_from(*contacts, peer);
    }
    const auto rejected = rejected_keys(options_, member_.globals());
    for (const auto& key : rejected) names.revoked_keys.push_back(key.sha256);
    for (const auto& key : rejected) {
        if (key.member == peer.number) std::erase(names.revoked_keys, key.sha256);
    }
    return names;
}

void MemberAddresses::add_to(core::Status& status) const {
    for (core::MemberView& view : status.members) {
        if (const auto address = book_.current_address(view.member.id, member_.globals()))
            view.member.peer_address = to_string(*address);
    }
}

void MemberAddresses::on_admitted(const proto::Hello& hello, const Peers& peers) {
    const auto advertised = parse_address(hello.peer_address);
    if (!advertised) return;
    unverified_.erase(hello.member);
    if (!is_verified_(hello)) {
        const bool may_join = hello.member >= member_.globals().next_member;
        if (may_join && unverified_.size() < options_.state_limits.members)
            unverified_[hello.member] = hello;
        return;
    }
    const auto known = book_.current_address(hello.member, member_.globals());
    if (known && *known != *advertised) {
        log::write(log::member_address_changed,
                   {{"member", hello.member}, {"to", hello.peer_address}});
    }
    book_.on_advertised(hello.member, *advertised);
    if (peers.connected({hello.member}))
        book_.on_reached(hello.member, peers.reached_at({hello.member}));
}

void MemberAddresses::on_connected(const proto::Hello& hello, const Peers& peers) {
    if (is_verified_(hello)) book_.on_reached(hello.member, peers.reached_at({hello.member}));
}

void MemberAddresses::on_report(paxos::MemberId from, const proto::MemberReport& report) {
    const auto* removal = core::find_removed(member_.globals(), from.number);
    if (removal != nullptr && report.durable + 1 >= removal->first_slot)
        book_.on_removal_acknowledged(from.number);
}

void MemberAddresses::follow_members(Peers& peers) {
    const auto& epochs = member_.globals().epochs;
    const std::pair window{epochs.front().number, epochs.back().number};
    if (std::exchange(followed_epochs_, window) == window) return;
    book_.follow(member_.globals(), member_.core()->time());
    peers.set_others(to_dial());
}

void MemberAddresses::refresh(Peers& peers) {
    const statemachine::Globals& globals = member_.globals();
    for (const auto& [peer, hello] : std::exchange(unverified_, {})) on_admitted(hello, peers);
    book_.follow(globals, member_.core()->time());
    // A newly recorded address is only one more to dial. It may be older than the advertised one.
    const auto before = std::exchange(recorded_, core::addresses_of(globals));
    for (const auto& [peer, address] : recorded_) {
        const auto old = before.find(peer);
        if (old == before.end() || old->second == address || peers.connected(peer)) continue;
        peers.redirect(peer, book_.current_address(peer.number, globals).value_or(address));
    }
}

// Only a handshake can notify a member that cannot execute its removal. One that is merely slow has
// until the next attempt, because its clients may be waiting for what it executes.
void MemberAddresses::notify_removed_members(Peers& peers) {
    constexpr std::chrono::seconds notify_interval{3};
    if (Clock::now() < notify_at_ || member_.lacks_state()) return;
    notify_at_ = Clock::now() + notify_interval;
    const auto unaware_before = std::exchange(unaware_, {});
    for (const auto& [peer, address] : book_.removed_to_notify(member_.globals())) {
        peers.call_on({peer}, address);
        if (!member_.core()->is_dismissed(peer)) continue;
        unaware_.insert(peer);
        if (unaware_before.contains(peer)) peers.hang_up_on({peer});
    }
}

void MemberAddresses::save_in_background() {
    const std::string text = book_.text();
    if (text == saved_ || std::exchange(is_saving_, true)) return;
    disk_.write_note([text](persistence::LogStore& log) { return log.try_to_keep_addresses(text); },
                     [this, text](bool found_space) {
                         if (found_space) saved_ = text;
                         is_saving_ = false;
                     });
}

void MemberAddresses::save_now() {
    const std::string text = book_.text();
    if (text != saved_) disk_.log().try_to_keep_addresses(text);
}

}  // namespace gavel::daemon
