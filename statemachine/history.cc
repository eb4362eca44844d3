#include "statemachine/history.h"

#include <algorithm>
#include <utility>

#include "base/invariant.h"

namespace gavel::statemachine {

namespace {

// Stands for the fixed part of an event. A number of our own and not a sizeof, which would differ
// between compilers, and the members have to forget alike.
constexpr std::uint64_t event_overhead_bytes = 128;

struct Footprint {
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

Ptr<Signature> signature_of(const Step& step) {
    const auto needs_it = [](const EventBody& body) {
        return std::holds_alternative<KeyDeletedEvent>(body) ||
               std::holds_alternative<MemberEvent>(body);
    };
    const bool is_signed = !step.author.empty() || !step.reason.empty() || !step.signer.empty();
    if (step.level < signature_level || !is_signed || std::ranges::none_of(step.events, needs_it))
        return nullptr;
    return std::make_shared<const Signature>(
        Signature{std::string(step.author), std::string(step.reason), step.signer});
}

}  // namespace

std::uint64_t footprint(const Change& change) {
    std::uint64_t bytes = 0;
    if (const auto& signature = change.signature)
        bytes = signature->author.size() + signature->reason.size() + signature->identity.size();
    for (const Event& event : change.events) {
        bytes += event_overhead_bytes + std::visit(Footprint{}, event.body);
    }
    return bytes;
}

std::vector<Event> History::add(Step& step) {
    std::vector<Event> events;
    if (step.events.empty()) return events;

    const Ptr<Signature> signature = signature_of(step);
    events.reserve(step.events.size());
    for (EventBody& body : step.events) {
        const auto index = static_cast<std::uint32_t>(events.size());
        const bool last = events.size() + 1 == step.events.size();
        events.push_back({step.revision, index, last, std::move(body), step.time, signature});
    }
    auto change =
        std::make_shared<const Change>(Change{step.revision, step.time, events, signature});
    const RowMeasure measure = step.rows.put(history_row(step.revision), change);
    keep(std::move(change), measure);
    return events;
}

void History::trim(Step& step) {
    while (changes_.size() > limits_.history_changes || bytes_ > limits_.history_bytes) {
        forget_oldest(step);
    }
    retained_.trim(step);
}

// Watches promise to miss nothing, so no change can be cut out of the middle of the recent ones.
bool History::erase(Step& step, std::string_view key, Revision present) {
    const auto is_old_value = [&](const Event& event) {
        const auto* put = std::get_if<KeyPutEvent>(&event.body);
        return put != nullptr && put->value->key == key && event.revision != present;
    };
    const auto has_old_value = [&](const Change& change) {
        return std::ranges::any_of(change.events, is_old_value);
    };
    const auto latest = std::find_if(changes_.rbegin(), changes_.rend(), [&](const auto& entry) {
        return has_old_value(*entry.change);
    });
    const Revision through = latest != changes_.rend() ? latest->revision : floor_;
    while (floor_ < through) forget_oldest(step);
    return retained_.discard_if(step, has_old_value);
}

void History::forget_oldest(Step& step) {
    invariant(!changes_.empty(), "an empty history takes no room");
    StoredChange oldest = std::move(changes_.front());
    changes_.pop_front();
    bytes_ -= oldest.bytes;
    const Revision previous_floor = std::exchange(floor_, oldest.revision);
    if (step.level >= fair_history_level) {
        retained_.add(step, std::move(oldest), previous_floor);
    } else {
        step.rows.erase(history_row(oldest.revision), oldest.measure);
    }
}

void History::finish_load(Revision floor) {
    floor_ = floor;
    for (; !changes_.empty() && changes_.front().revision <= floor; changes_.pop_front()) {
        bytes_ -= changes_.front().bytes;
        retained_.load(std::move(changes_.front()));
    }
}

Revision History::floor(const Subject& subject, bool is_prefix) const {
    return retained_.floor(subject, is_prefix).value_or(floor_);
}

void History::keep(Ptr<Change> change, RowMeasure measure) {
    const Revision revision = change->revision;
    const std::uint64_t bytes = footprint(*change);
    bytes_ += bytes;
    const bool is_newest = changes_.empty() || changes_.back().revision < revision;
    const auto next =
        is_newest ? changes_.end()
                  : std::ranges::upper_bound(changes_, revision, {}, &StoredChange::revision);
    changes_.insert(next, {revision, std::move(change), measure, bytes});
}

std::vector<Ptr<Change>> History::since(Revision revision, std::size_t limit) const {
    std::vector<Ptr<Change>> found = retained_.since(revision, limit);
    auto at = std::ranges::upper_bound(changes_, revision, {}, &StoredChange::revision);
    for (; at != changes_.end() && found.size() < limit; ++at) found.push_back(at->change);
    return found;
}

std::vector<Ptr<Change>> History::before(Revision revision, std::size_t limit) const {
    std::vector<Ptr<Change>> found;
    auto at = std::ranges::lower_bound(changes_, revision, {}, &StoredChange::revision);
    while (at != changes_.begin() && found.size() < limit) found.push_back((--at)->change);
    retained_.append_before(revision, limit, found);
    return found;
}

void History::append_rows(std::vector<Row>& rows) const {
    for (const StoredChange& entry : changes_)
        rows.push_back({history_row(entry.revision), entry.change});
    retained_.append_rows(rows);
}

void History::check_invariants() const {
    invariant(changes_.size() <= limits_.history_changes, "the history keeps to its length");
    invariant(bytes_ <= limits_.history_bytes, "the history keeps to its size");
    invariant(changes_.empty() || changes_.front().revision > floor_,
              "what the history holds is above its floor");
    retained_.check_invariants(floor_);
}

}  // namespace gavel::statemachine
