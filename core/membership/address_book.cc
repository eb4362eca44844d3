#include "core/membership/address_book.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "core/membership/roster.h"
#include "statemachine/limits.h"

namespace gavel::daemon {
namespace {

std::optional<Address> address_in(const std::string& text) {
    const auto address = parse_address(text, 0);
    return address ? std::optional(*address) : std::nullopt;
}

template <class Key>
std::optional<Address> entry_of(const std::map<Key, Address>& addresses, const Key& key) {
    const auto found = addresses.find(key);
    return found == addresses.end() ? std::nullopt : std::optional(found->second);
}

// Then the name stays, for it is the better address.
bool may_lead_to(const Address& name, const Address& listener) {
    return !is_numeric(name) && is_numeric(listener) && listener.port == name.port &&
           (!is_loopback(name) || is_loopback(listener));
}

void add_once(std::vector<Address>& addresses, const std::optional<Address>& address) {
    if (address && std::ranges::count(addresses, *address) == 0) addresses.push_back(*address);
}

}  // namespace

AddressBook::AddressBook(const persistence::Identity& self, ConfiguredAddresses given,
                         const std::string& kept)
    : self_(self.member), given_(std::move(given)), notes_(notes_in(kept)) {
    const Address first = address_in(self.peer_address).value_or(Address{});
    Note& lists = notes_[of_lists];
    if (!lists.reached) lists.reached = first;
    const auto named = entry_of(given_.by_name, self.name);
    // It listens where its directory was made for: another number is that of a predecessor.
    if (kept.empty() && given_.listen == first && named && is_numeric(*named)) lists.told = named;
    own_ = find_own(named, first);
    lists = {.told = named, .reached = entry_of(given_.founders, self_).value_or(*lists.reached)};
    Note& own = notes_[self_];
    own.told = own_;
    const bool keeps_its_name = own.reached == own_ && may_lead_to(own_, given_.listen);
    // One start with a forgotten --peer-listen changes nothing.
    if (!keeps_its_name && (!is_loopback(given_.listen) || is_loopback(own_)))
        own.reached = given_.listen;
    const auto contacts = core::parse_contacts(self.contacts);
    if (!contacts) return;
    for (const auto& [member, address] : *contacts) {
        contacts_[member.number] = address;
        // It may be removed before the first state comes, in this run or a later one. Its note,
        // though empty, says until then that it is to be called on.
        if (kept.empty()) notes_.try_emplace(member.number);
        const auto note = notes_.find(member.number);
        if (note != notes_.end() && note->second.left_at == 0) followed_[member.number] = address;
    }
}

// Lists stay in the options long after a move, so only what has changed since the last start
// counts.
// Unless --peer-advertise is given, the member uses its changed entry in --peer-addresses, or else
// in --initial-cluster, or else its changed listener.
Address AddressBook::find_own(const std::optional<Address>& named, const Address& first) const {
    if (given_.advertise) return *given_.advertise;
    const Note& lists = notes_.at(of_lists);
    if (named && named != lists.told) return *named;
    const auto listed = entry_of(given_.founders, self_);
    if (listed && listed != lists.reached) return *listed;

    const Note last = notes_.contains(self_) ? notes_.at(self_) : Note{};
    const Address& listen = given_.listen;
    if (last.told && may_lead_to(*last.told, listen)) return *last.told;
    // Behind a proxy or a forwarded port the listener says nothing of where others dial.
    const bool was_dialled_there =
        last.told && last.told == last.reached && (!is_loopback(listen) || is_loopback(*last.told));
    const bool is_back = listen == first && listen != last.reached;
    const bool can_be_told =
        !is_wildcard(listen) && to_string(listen).size() <= statemachine::address_bytes_max;
    return can_be_told && (was_dialled_there || is_back) ? listen : last.told.value_or(first);
}

std::string AddressBook::text() const {
    std::ostringstream lines;
    const auto word = [](const std::optional<Address>& at) { return at ? to_string(*at) : "-"; };
    for (const auto& [member, note] : notes_) {
        lines << member << ' ' << word(note.told) << ' ' << word(note.reached) << ' '
              << note.left_at << '\n';
    }
    return lines.str();
}

std::map<AddressBook::Number, AddressBook::Note> AddressBook::notes_in(const std::string& kept) {
    std::map<Number, Note> notes;
    std::istringstream lines(kept);
    for (std::string line; std::getline(lines, line);) {
        Number member = 0;
        std::string told;
        std::string reached;
        statemachine::TimeMs left_at = 0;
        if (std::istringstream(line) >> member >> told >> reached >> left_at) {
            notes[member] = {address_in(told), address_in(reached), left_at};
        }
    }
    return notes;
}

std::multimap<AddressBook::Number, Address> AddressBook::addresses_in(const std::string& kept) {
    std::multimap<Number, Address> addresses;
    for (const auto& [member, note] : notes_in(kept)) {
        for (const auto& address : {note.told, note.reached}) {
            if (member != of_lists && address && !is_wildcard(*address))
                addresses.emplace(member, *address);
        }
    }
    return addresses;
}

std::vector<Address> AddressBook::named_for(Number member,
                                            const statemachine::Globals& globals) const {
    std::vector<Address> found;
    const statemachine::Member* recorded = core::find_member(globals, member);
    if (notes_.contains(member)) add_once(found, notes_.at(member).told);
    if (recorded != nullptr) add_once(found, entry_of(given_.by_name, recorded->name));
    add_once(found, entry_of(given_.founders, member));
    // A member that was only registered is where it is recorded: an operator may have corrected
    // that.
    const bool is_unclaimed = recorded != nullptr && recorded->incarnation == 0 &&
                              globals.claimable_from != 0 && member >= globals.claimable_from;
    if (is_unclaimed) add_once(found, address_in(recorded->peer_address));
    add_once(found, entry_of(contacts_, member));
    if (recorded != nullptr) add_once(found, address_in(recorded->peer_address));
    return found;
}

std::optional<Address> AddressBook::present(Number member,
                                            const statemachine::Globals& globals) const {
    const auto found = named_for(member, globals);
    return found.empty() ? std::nullopt : std::optional(found.front());
}

std::vector<Address> AddressBook::candidates(Number member,
                                             const statemachine::Globals& globals) const {
    std::vector<Address> found;
    if (notes_.contains(member)) add_once(found, notes_.at(member).reached);
    if (core::is_gone(globals, member)) {
        add_once(found, recorded_of_removed(member, globals));
        return found;
    }
    for (const Address& address : named_for(member, globals)) add_once(found, address);
    // Members that came while this one was away. Whoever answers there dials back, or says
    // farewell.
    for (const auto& [name, address] : given_.by_name) {
        if (std::ranges::count(globals.epochs.back().members, name, &statemachine::Member::name) ==
            0)
            add_once(found, address);
    }
    std::erase(found, own_);
    return found;
}

bool AddressBook::is_in_use(const Address& address) const {
    return std::ranges::any_of(followed_, [&](const auto& one) { return one.second == address; });
}

// None, too, if a member has taken that address over.
std::optional<Address> AddressBook::recorded_of_removed(
    Number member, const statemachine::Globals& globals) const {
    const auto* removed = core::find_removed(globals, member);
    const auto recorded = removed != nullptr ? address_in(removed->peer_address) : std::nullopt;
    return recorded && !is_in_use(*recorded) ? recorded : std::nullopt;
}

bool AddressBook::has_left(Number member, const statemachine::Globals& globals) const {
    return member != of_lists && member != self_ && core::is_gone(globals, member);
}

void AddressBook::follow(const statemachine::Globals& globals, statemachine::TimeMs now) {
    followed_at_ = now;
    // A newcomer without a state takes founders for members that may have left long ago.
    if (self_ >= globals.next_member) return;
    for (const auto& [member, recorded] : core::addresses_of(globals)) {
        followed_[member.number] = present(member.number, globals).value_or(recorded);
    }
    std::erase_if(followed_, [&](const auto& one) {
        if (!core::is_gone(globals, one.first)) return false;
        auto& told = notes_[one.first].told;
        if (!told) told = one.second;
        return true;
    });
    // This member may never have known them, for it came later or got a snapshot.
    for (const auto& removed : globals.removed) {
        if (removed.peer_address.empty() || !has_left(removed.id, globals)) continue;
        if (globals.elapsed - removed.left_at > notify_removed_ms) continue;
        notes_.try_emplace(removed.id, Note{.told = address_in(removed.peer_address)});
    }
    for (auto& [member, note] : notes_) {
        if (note.left_at == 0 && has_left(member, globals)) note.left_at = now;
    }
    std::erase_if(notes_, [&](const auto& one) {
        if (!has_left(one.first, globals)) return false;
        const auto* removed = core::find_removed(globals, one.first);
        if (removed == nullptr) return true;
        // Only a removal at level 1 has no time by the age clock.
        return (removed->peer_address.empty() ? now - one.second.left_at
                                              : globals.elapsed - removed->left_at) > notify_removed_ms;
    });
}

std::map<AddressBook::Number, Address> AddressBook::removed_to_notify(
    const statemachine::Globals& globals) const {
    std::map<Number, Address> absent;
    for (const auto& [member, note] : notes_) {
        if (!note.told || !has_left(member, globals)) continue;
        const auto recorded = recorded_of_removed(member, globals);
        if (const auto at = is_in_use(*note.told) ? recorded : note.told) absent[member] = *at;
    }
    return absent;
}

void AddressBook::on_removal_acknowledged(Number member) {
    // A note of a leaving without an address keeps the next run from calling.
    notes_[member] = {.left_at = followed_at_};
    followed_.erase(member);
}

}  // namespace gavel::daemon
