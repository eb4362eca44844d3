#include "statemachine/retention/list_pins.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "statemachine/containers/prefixes.h"

namespace gavel::statemachine {
namespace {

constexpr DurationMs pin_sweep_ms = 1'000;

std::uint64_t pinned_bytes(const KeyValue& value) {
    constexpr std::uint64_t overhead = 384;
    return overhead + value.key.size() + value.value.size() + value.content_type.size() +
           value.author.size() + value.reason.size();
}

}  // namespace

void ListPins::pin(std::string_view prefix, Revision revision) {
    if (renew(prefix, revision) || pins_ == bounds_.pins) return;
    prefixes_[std::string(prefix)].pins.try_emplace(revision);
    ++pins_;
}

bool ListPins::renew(std::string_view prefix, Revision revision) {
    const auto at = prefixes_.find(prefix);
    if (at == prefixes_.end()) return false;
    const auto pin = at->second.pins.find(revision);
    if (pin == at->second.pins.end()) return false;
    pin->second.used.reset();
    return true;
}

void ListPins::on_replaced(const Ptr<KeyValue>& value, Revision revision) {
    for_each_prefix(prefixes_, value->key, [&](auto& entry) {
        Prefix& prefix = entry.second;
        if (value->modified > prefix.pins.rbegin()->first) return true;
        prefix.by_replacement.push_back(
            prefix.values.insert({{value->key, value->modified}, {value, revision}}).first);
        prefix.bytes += pinned_bytes(*value);
        bytes_ += pinned_bytes(*value);
        return true;
    });
    while (bytes_ > bounds_.bytes) {
        const auto heaviest = std::ranges::max_element(
            prefixes_, {}, [](const auto& entry) { return entry.second.bytes; });
        heaviest->second.pins.erase(heaviest->second.pins.begin());
        --pins_;
        collect(heaviest);
    }
}

void ListPins::expire(TimeMs now) {
    if (prefixes_.empty() || now < next_sweep_) return;
    next_sweep_ = now + pin_sweep_ms;
    for (auto at = prefixes_.begin(); at != prefixes_.end(); at = collect(at)) {
        for (auto& [revision, pin] : at->second.pins) {
            pin = {.created = pin.created.value_or(now), .used = pin.used.value_or(now)};
        }
        pins_ -= std::erase_if(at->second.pins, [&](const auto& entry) {
            const Pin& pin = entry.second;
            return now - *pin.used > bounds_.idle || now - *pin.created > bounds_.lifetime;
        });
    }
}

void ListPins::drop_covering(std::string_view key) {
    for (auto at = prefixes_.begin(); at != prefixes_.end(); at = collect(at)) {
        if (key.starts_with(at->first)) pins_ -= std::exchange(at->second.pins, {}).size();
    }
}

ListPins::Prefixes::iterator ListPins::collect(Prefixes::iterator at) {
    Prefix& prefix = at->second;
    if (prefix.pins.empty()) {
        bytes_ -= prefix.bytes;
        return prefixes_.erase(at);
    }
    auto& order = prefix.by_replacement;
    for (; !order.empty() && order.front()->second.replaced <= prefix.pins.begin()->first;
         order.pop_front()) {
        const std::uint64_t bytes = pinned_bytes(*order.front()->second.value);
        prefix.bytes -= bytes;
        bytes_ -= bytes;
        prefix.values.erase(order.front());
    }
    return std::next(at);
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
