// Node: where the other members are.
#include "core/membership/roster.h"
#include "daemon/logging/log.h"
#include "daemon/node/node_impl.h"

namespace gavel::daemon {
namespace {

constexpr std::chrono::milliseconds tend_interval{250};
constexpr std::chrono::seconds call_interval{3};

}  // namespace

// One that joined has to find the others before the state can tell.
std::map<paxos::MemberId, Address> Node::Impl::addresses() const {
    const auto contacts = core::parse_contacts(identity_.contacts);
    auto found = lacks_state() && contacts ? core::addresses_with(*contacts, globals())
                                           : core::addresses_of(globals());
    found.erase({identity_.member});
    std::erase_if(found,
                  [this](const auto& one) { return left_before_it_joined(one.first.number); });
    for (auto& [member, address] : found)
        address = book_.present(member.number, globals()).value_or(address);
    return found;
}

bool Node::Impl::has_proved(const proto::Hello& hello) const {
    if (const auto pinned = core::recorded_incarnation(globals(), hello.member))
        return pinned == hello.incarnation;
    const auto met = others_.known().find(hello.member);
    return met != others_.known().end() && met->second.incarnation == hello.incarnation;
}

// Of a member that was admitted.
void Node::Impl::note_address(const proto::Hello& hello) {
    const auto told = parse_address(hello.peer_address);
    if (!told) return;
    unproved_.erase(hello.member);
    if (!has_proved(hello)) {
        const bool may_come = hello.member >= globals().next_member;
        if (may_come && unproved_.size() < options_.state_limits.members)
            unproved_[hello.member] = hello;
        return;
    }
    if (book_.present(hello.member, globals()).value_or(*told) != *told) {
        log::write(log::member_address_changed,
                   {{"member", hello.member}, {"to", hello.peer_address}});
    }
    book_.on_advertised(hello.member, *told);
    if (peers_->connected({hello.member}))
        book_.on_reached(hello.member, peers_->reached_at({hello.member}));
}

// A recorded address is one more to dial. It may be older than what the member has told itself.
void Node::Impl::follow_moves() {
    const auto before = std::exchange(recorded_, core::addresses_of(globals()));
    for (const auto& [member, address] : recorded_) {
        const auto old = before.find(member);
        if (old == before.end() || old->second == address || peers_->connected(member)) continue;
        peers_->redirect(member, book_.present(member.number, globals()).value_or(address));
    }
}

// Only a handshake tells a member that cannot execute its removal. One that is merely slow has
// until the next call, for its clients may wait for what it executes.
void Node::Impl::call_on_the_removed() {
    call_at_ = Clock::now() + call_interval;
    const auto unaware_before = std::exchange(unaware_, {});
    for (const auto& [member, address] : book_.removed_to_notify(globals())) {
        peers_->call_on({member}, address);
        if (!core_->is_dismissed(member)) continue;
        unaware_.insert(member);
        if (unaware_before.contains(member)) peers_->hang_up_on({member});
    }
}

void Node::Impl::tend_addresses() {
    if (Clock::now() < tend_at_) return;
    tend_at_ = Clock::now() + tend_interval;
    // Also before there is a core or a state: a member that nobody reaches gets neither.
    if (!has_left_) peers_->complain_of_one_way_links();
    tend_wires();
    if (!core_) return;
    for (const auto& [member, hello] : std::exchange(unproved_, {})) note_address(hello);
    book_.follow(globals(), core_->time());
    follow_moves();
    if (Clock::now() >= call_at_ && !lacks_state() && !has_left_) call_on_the_removed();
    const std::string text = book_.text();
    if (text == kept_addresses_ || cannot_write() || std::exchange(keeps_addresses_, true)) return;
    disk_.write_note([text](persistence::LogStore& log) { return log.try_to_keep_addresses(text); },
                     [this, text](bool found_room) {
                         if (found_room) kept_addresses_ = text;
                         keeps_addresses_ = false;
                     });
}

void Node::Impl::add_addresses_to(core::Status& status) const {
    for (core::MemberView& view : status.members) {
        if (const auto present = book_.present(view.member.id, globals()))
            view.member.peer_address = to_string(*present);
    }
}

}  // namespace gavel::daemon
