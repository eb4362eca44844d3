#include "statemachine/history/changes.h"

#include <algorithm>
#include <utility>

namespace gavel::statemachine {
namespace {

// This is not a sizeof, which would differ between compilers.
constexpr std::uint64_t event_overhead_bytes = 128;

struct EventTextBytes {
    std::uint64_t operator()(const KeyPutEvent& event) const {
        const KeyValue& value = *event.value;
        return value.key.size() + value.value.size() + value.content_type.size() +
               value.author.size() + value.reason.size() + value.identity.size();
    }
    std::uint64_t operator()(const KeyDeletedEvent& event) const { return event.key.size(); }
    std::uint64_t operator()(const LockEvent& event) const {
        return event.lock.size() + event.author.size() + event.comment.size() +
               event.identity.size();
    }
    std::uint64_t operator()(const MemberEvent& event) const {
        return event.name.size() + event.peer_address.size();
    }
};

}  // namespace

std::uint64_t footprint(const Change& change) {
    std::uint64_t bytes = 0;
    if (const auto& signature = change.signature)
        bytes = signature->author.size() + signature->reason.size() + signature->identity.size();
    for (const Event& event : change.events)
        bytes += event_overhead_bytes + std::visit(EventTextBytes{}, event.body);
    return bytes;
}

Ptr<Change> change_of(std::vector<Event> events) {
    const Event& first = events.front();
    Change change{.revision = first.revision, .at = first.at, .signature = first.signature};
    change.events = std::move(events);
    return std::make_shared<const Change>(std::move(change));
}

bool ChangePage::add(Ptr<Change> change, PageSize& left) {
    left.events -= std::min(left.events, change->events.size());
    if (left.events > 0) left.bytes -= std::min(left.bytes, footprint(*change));
    const bool is_full = left.events == 0 || left.bytes == 0;
    if (is_full) continues_after = change->revision;
    changes.push_back(std::move(change));
    return !is_full;
}

Revision revision_of(const KeyRecord& change) {
    if (const auto* put = std::get_if<Ptr<KeyValue>>(&change)) return (*put)->modified;
    return std::get<Ptr<KeyDeletion>>(change)->revision;
}

}  // namespace gavel::statemachine
