#include "statemachine/retention/list_pins.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "statemachine/containers/prefixes.h"
#include "statemachine/limits.h"

namespace gavel::statemachine {
namespace {

constexpr DurationMs pin_sweep_ms = 1'000;

std::uint64_t pinned_bytes(const KeyValue& value) {
    constexpr std::uint64_t overhead = 384;
    return overhead + value.key.size() + value.value.size() + value.content_type.size() +
           value.author.size() + value.reason.size();
}

}  // namespace

FairShare::Item ListPins::item(std::string_view prefix, Revision revision, const Pin& pin) {
    // bytes_per_pin includes a prefix of up to name_bytes_max bytes.
    const std::size_t excess = prefix.size() - std::min(prefix.size(), name_bytes_max);
    return {.age = pin.readers > 0 ? 1U : 0U,
            .name = prefix,
            .serial = revision,
            .weight = pin.bytes + excess};
}

bool ListPins::set_readers(std::string_view prefix, Revision revision,
                           std::size_t (*count)(std::size_t)) {
    const auto at = prefixes_.find(prefix);
    if (at == prefixes_.end() || !at->second.pins.contains(revision)) return false;
    Pin& pin = at->second.pins.at(revision);
    share_.remove(item(at->first, revision, pin));
    pin.readers = count(pin.readers);
    pin.used.reset();
    share_.add(item(at->first, revision, pin));
    return true;
}

void ListPins::pin(std::string_view prefix, Revision revision) {
    if (set_readers(prefix, revision, [](std::size_t readers) { return readers + 1; })) return;
    auto& [name, pinned] = *prefixes_.try_emplace(std::string(prefix)).first;
    share_.add(item(name, revision, pinned.pins[revision] = {.readers = 1}));
    trim();
}

bool ListPins::renew(std::string_view prefix, Revision revision) {
    return set_readers(prefix, revision,
                       [](std::size_t readers) { return std::max<std::size_t>(readers, 1); });
}

void ListPins::release(std::string_view prefix, Revision revision) {
    set_readers(prefix, revision,
                [](std::size_t readers) { return std::max<std::size_t>(readers, 1) - 1; });
}

void ListPins::on_replaced(const Ptr<KeyValue>& value, Revision revision) {
    for_each_prefix(prefixes_, value->key, [&](auto& entry) {
        auto& [newest, pin] = *entry.second.pins.rbegin();
        if (value->modified > newest) return true;
        OldValues& values = entry.second.values;
        adopt(entry.first, newest, pin,
              values.insert({{value->key, value->modified}, {value, revision}}).first);
        return true;
    });
    trim();
}

void ListPins::adopt(const std::string& prefix, Revision revision, Pin& pin,
                     OldValues::iterator value) {
    // The heavier item is added first, so that the share does not merge nodes in between.
    const FairShare::Item before = item(prefix, revision, pin);
    pin.owned.push_back(value);
    pin.bytes += pinned_bytes(*value->second.value);
    share_.add(item(prefix, revision, pin));
    share_.remove(before);
}

void ListPins::drop(std::string_view prefix, Revision revision) {
    const auto at = prefixes_.find(prefix);
    auto& [pins, values] = at->second;
    const auto pin = pins.find(revision);
    share_.remove(item(prefix, revision, pin->second));
    const auto older = pin != pins.begin() ? std::prev(pin) : pins.end();
    for (const auto value : pin->second.owned) {
        if (older != pins.end() && value->second.value->modified <= older->first) {
            adopt(at->first, older->first, older->second, value);
        } else {
            values.erase(value);
        }
    }
    pins.erase(pin);
    if (pins.empty()) prefixes_.erase(at);
}

void ListPins::trim() {
    while (share_.weight() > bytes_max_) {
        const FairShare::Item oldest = share_.victims().items.front();
        drop(oldest.name, oldest.serial);
    }
}

void ListPins::expire(TimeMs now) {
    if (prefixes_.empty() || now < next_sweep_) return;
    next_sweep_ = now + pin_sweep_ms;
    std::vector<std::pair<std::string_view, Revision>> expired;
    for (auto& [name, prefix] : prefixes_) {
        for (auto& [revision, pin] : prefix.pins) {
            pin.created = pin.created.value_or(now);
            pin.used = pin.used.value_or(now);
            if (now - *pin.used > (pin.readers > 0 ? idle_ms : finished_ms) ||
                now - *pin.created > lifetime_ms)
                expired.emplace_back(name, revision);
        }
    }
    for (const auto& [name, revision] : expired) drop(name, revision);
}

void ListPins::drop_covering(std::string_view key) {
    for (std::size_t size = 0; size <= key.size(); ++size) {
        const std::string_view prefix = key.substr(0, size);
        for (auto at = prefixes_.find(prefix); at != prefixes_.end(); at = prefixes_.find(prefix))
            drop(prefix, at->second.pins.begin()->first);
    }
}

std::vector<Ptr<KeyValue>> ListPins::replaced(std::string_view prefix, Revision revision,
                                              std::string_view within, std::string_view after,
                                              std::size_t limit) const {
    std::vector<Ptr<KeyValue>> found;
    const OldValues& values = prefixes_.find(prefix)->second.values;
    auto at = after < within ? values.lower_bound({within, 0})
                             : values.upper_bound({after, std::numeric_limits<Revision>::max()});
    for (; at != values.end() && at->first.first.starts_with(within) && found.size() < limit;
         ++at) {
        const auto& [value, replaced] = at->second;
        if (value->modified <= revision && revision < replaced) found.push_back(value);
    }
    return found;
}

}  // namespace gavel::statemachine
