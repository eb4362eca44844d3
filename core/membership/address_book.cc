#include "core/membership/address_book.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "core/membership/roster.h"
#include "statemachine/limits.h"

namespace gavel::core {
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

// If the name may resolve to the listener, it is kept, because it is the better address.
bool may_resolve_to(const Address& name, const Address& listener) {
    return !is_numeric(name) && is_numeric(listener) && listener.port == name.port &&
           (!is_loopback(name) || is_loopback(listener));
}

void add_once(std::vector<Address>& addresses, const std::optional<Address>& address) {
    if (address && std::ranges::count(addresses, *address) == 0) addresses.push_back(*address);
}

}  // namespace

AddressBook::AddressBook(const Self& self, ConfiguredAddresses configured, const std::string& saved)
    : self_(self.member), configured_(std::move(configured)), records_(parse_records(saved)) {
    const Address first = address_in(self.peer_address).value_or(Address{});
    Record& lists = records_[lists_key];
    if (!lists.reached) lists.reached = first;
    const auto named = entry_of(configured_.by_name, self.name);
    // The member listens on the address that its directory was created for, so a different numeric
    // address belongs to a predecessor.
    if (saved.empty() && configured_.listen == first && named && is_numeric(*named))
        lists.advertised = named;
    own_ = find_own(named, first);
    lists = {.advertised = named,
             .reached = entry_of(configured_.initial_members, self_).value_or(*lists.reached)};
    Record& own = records_[self_];
    own.advertised = own_;
    const bool keeps_its_name = own.reached == own_ && may_resolve_to(own_, configured_.listen);
    // A single start without --peer-listen changes nothing.
    if (!keeps_its_name && (!is_loopback(configured_.listen) || is_loopback(own_)))
        own.reached = configured_.listen;
    const auto contacts = parse_contacts(self.contacts);
    if (!contacts) return;
    for (const auto& [member, address] : *contacts) {
        contacts_[member.number] = address;
        // The contact may be removed before the first state arrives, in this run or a later one.
        // Until then, its empty record shows that it must be notified.
        if (saved.empty()) records_.try_emplace(member.number);
        const auto record = records_.find(member.number);
        if (record != records_.end() && record->second.left_at == 0)
            followed_[member.number] = address;
    }
}

// Lists remain in the options long after a move, so only changes since the last start count. Unless
// --peer-advertise is given, the member uses its changed entry in --peer-addresses, or else in
// --initial-cluster, or else its changed listener.
Address AddressBook::find_own(const std::optional<Address>& named, const Address& first) const {
    if (configured_.advertise) return *configured_.advertise;
    const Record& lists = records_.at(lists_key);
    if (named && named != lists.advertised) return *named;
    const auto listed = entry_of(configured_.initial_members, self_);
    if (listed && listed != lists.reached) return *listed;

    const Record last = records_.contains(self_) ? records_.at(self_) : Record{};
    const Address& listen = configured_.listen;
    if (last.advertised && may_resolve_to(*last.advertised, listen)) return *last.advertised;
    // Behind a proxy or a forwarded port, the listener does not show which address the others dial.
    const bool was_dialled_there = last.advertised && last.advertised == last.reached &&
                                   (!is_loopback(listen) || is_loopback(*last.advertised));
    const bool is_back = listen == first && listen != last.reached;
    const bool can_be_advertised =
        !is_wildcard(listen) && to_string(listen).size() <= statemachine::address_bytes_max;
    return can_be_advertised && (was_dialled_there || is_back) ? listen
                                                               : last.advertised.value_or(first);
}

std::string AddressBook::text() const {
    std::ostringstream lines;
    const auto word = [](const std::optional<Address>& at) { return at ? to_string(*at) : "-"; };
    for (const auto& [member, record] : records_) {
        lines << member << ' ' << word(record.advertised) << ' ' << word(record.reached) << ' '
              << record.left_at << '\n';
    }
    return lines.str();
}

std::map<AddressBook::Number, AddressBook::Record> AddressBook::parse_records(
    const std::string& saved) {
    std::map<Number, Record> records;
    std::istringstream lines(saved);
    for (std::string line; std::getline(lines, line);) {
        Number member = 0;
        std::string advertised;
        std::string reached;
        statemachine::TimeMs left_at = 0;
        if (std::istringstream(line) >> member >> advertised >> reached >> left_at) {
            records[member] = {address_in(advertised), address_in(reached), left_at};
        }
    }
    return records;
}

std::multimap<AddressBook::Number, Address> AddressBook::addresses_in(const std::string& saved) {
    std::multimap<Number, Address> addresses;
    for (const auto& [member, record] : parse_records(saved)) {
        for (const auto& address : {record.advertised, record.reached}) {
            if (member != lists_key && address && !is_wildcard(*address))
                addresses.emplace(member, *address);
        }
    }
    return addresses;
}

std::vector<Address> AddressBook::known_addresses(Number member,
                                                  const statemachine::Globals& globals) const {
    std::vector<Address> found;
    const statemachine::Member* recorded = find_member(globals, member);
    if (records_.contains(member)) add_once(found, records_.at(member).advertised);
    if (recorded != nullptr) add_once(found, entry_of(configured_.by_name, recorded->name));
    add_once(found, entry_of(configured_.initial_members, member));
    // The recorded address comes first for a member that is only registered, because an operator
    // may have corrected it.
    const bool is_unclaimed = recorded != nullptr && recorded->incarnation == 0 &&
                              globals.claimable_from != 0 && member >= globals.claimable_from;
    if (is_unclaimed) add_once(found, address_in(recorded->peer_address));
    add_once(found, entry_of(contacts_, member));
    if (recorded != nullptr) add_once(found, address_in(recorded->peer_address));
    return found;
}

std::optional<Address> AddressBook::current_address(Number member,
                                                    const statemachine::Globals& globals) const {
    const auto found = known_addresses(member, globals);
    return found.empty() ? std::nullopt : std::optional(found.front());
}

std::vector<Address> AddressBook::candidates(Number member,
                                             const statemachine::Globals& globals) const {
    std::vector<Address> found;
    if (records_.contains(member)) add_once(found, records_.at(member).reached);
    if (is_gone(globals, member)) {
        add_once(found, recorded_of_removed(member, globals));
        return found;
    }
    for (const Address& address : known_addresses(member, globals)) add_once(found, address);
    // These members may have joined while this one was down. A member at such an address dials
    // back, or reports this member's removal.
    for (const auto& [name, address] : configured_.by_name) {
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

// Also returns nothing if a current member has taken over the address.
std::optional<Address> AddressBook::recorded_of_removed(
    Number member, const statemachine::Globals& globals) const {
    const auto* removed = find_removed(globals, member);
    const auto recorded = removed != nullptr ? address_in(removed->peer_address) : std::nullopt;
    return recorded && !is_in_use(*recorded) ? recorded : std::nullopt;
}

bool AddressBook::has_left(Number member, const statemachine::Globals& globals) const {
    return member != lists_key && member != self_ && is_gone(globals, member);
}

void AddressBook::follow(const statemachine::Globals& globals, statemachine::TimeMs now) {
    followed_at_ = now;
    // A joining member without a state knows only the initial members, which may have left long
    // ago.
    if (self_ >= globals.next_member) return;
    for (const auto& [member, recorded] : addresses_of(globals)) {
        followed_[member.number] = current_address(member.number, globals).value_or(recorded);
    }
    std::erase_if(followed_, [&](const auto& one) {
        if (!is_gone(globals, one.first)) return false;
        auto& advertised = records_[one.first].advertised;
        if (!advertised) advertised = one.second;
        return true;
    });
    // This member may never have known them, because it joined later or installed a snapshot.
    for (const auto& removed : globals.removed) {
        if (removed.peer_address.empty() || !has_left(removed.id, globals)) continue;
        if (globals.elapsed - removed.left_at > notify_removed_ms) continue;
        records_.try_emplace(removed.id, Record{.advertised = address_in(removed.peer_address)});
    }
    for (auto& [member, record] : records_) {
        if (record.left_at == 0 && has_left(member, globals)) record.left_at = now;
    }
    std::erase_if(records_, [&](const auto& one) {
        if (!has_left(one.first, globals)) return false;
        const auto* removed = find_removed(globals, one.first);
        if (removed == nullptr) return true;
        // Only a removal at format level 1 has no time on the cluster's elapsed clock.
        return (removed->peer_address.empty()
                    ? now - one.second.left_at
                    : globals.elapsed - removed->left_at) > notify_removed_ms;
    });
}

std::map<AddressBook::Number, Address> AddressBook::removed_to_notify(
    const statemachine::Globals& globals) const {
    std::map<Number, Address> absent;
    for (const auto& [member, record] : records_) {
        if (!record.advertised || !has_left(member, globals)) continue;
        const auto recorded = recorded_of_removed(member, globals);
        if (const auto at = is_in_use(*record.advertised) ? recorded : record.advertised)
            absent[member] = *at;
    }
    return absent;
}

void AddressBook::on_removal_acknowledged(Number member) {
    // A record with a removal time but no address keeps the next run from dialling the member.
    records_[member] = {.left_at = followed_at_};
    followed_.erase(member);
}

}  // namespace gavel::core
