#include "tests/simulation/write_keys.h"

#include <string>
#include <utility>

#include "tests/simulation/settings.h"

namespace gavel::simulation {

using statemachine::IdempotencyKey;
using statemachine::Revision;

IdempotencyKey WriteKeys::begin_write(Time now, Revision revision) {
    ++writes_;
    if (style_ != Style::one_shot) return next_key(now, revision);
    sequence_ = 0;
    return next_key(now, 0);
}

std::optional<IdempotencyKey> WriteKeys::replace_expired(Time now, Revision revision,
                                                         statemachine::DurationMs retained) {
    if (retained <= 0 || 2 * (now - first_attempt_) >= static_cast<Time>(retained) * millisecond) {
        return std::nullopt;
    }
    return next_key(now, revision);
}

IdempotencyKey WriteKeys::next_key(Time now, Revision revision) {
    first_attempt_ = now;
    const std::uint64_t write = (client_ << 32U) + writes_;
    const std::string id = "simulated-client-" + std::to_string(client_) + '-' +
                           std::to_string(style_ == Style::sequenced ? 0 : writes_);
    if (style_ == Style::plain) return {id, write};
    std::string key =
        "gavel-seq." + id + '.' + std::to_string(++sequence_) + '.' + std::to_string(revision);
    if (style_ == Style::sequenced) key += ".n" + std::to_string(writes_);
    return {std::move(key), write};
}

}  // namespace gavel::simulation
