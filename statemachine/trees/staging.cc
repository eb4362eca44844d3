#include "statemachine/trees/staging.h"

#include <memory>
#include <utility>

namespace gavel::statemachine {
namespace {

std::uint64_t staged_bytes_of(std::span<const PutOperation> puts) {
    std::uint64_t bytes = 0;
    for (const PutOperation& put : puts) bytes += staged_bytes(put);
    return bytes;
}

}  // namespace

std::size_t staged_bytes(const PutOperation& put) {
    constexpr std::size_t framing_bytes = 32;
    return framing_bytes + put.key.size() + put.value.size() + put.content_type.size();
}

Outcome Staging::add(Step& step, const StagePuts& command) {
    if (step.spares_room) return StorageFull{};
    if (bytes_ + staged_bytes_of(command.puts) > limits_.staged_bytes)
        return LimitReached{LimitReached::What::staged_bytes};
    auto part = std::make_shared<const StagedPart>(step.revision, command.prefix, command.puts,
                                                   step.age_clock);
    const RowMeasure measure = step.rows.put(staged_row(step.revision), part);
    load(std::move(part), measure);
    return Done{};
}

const StagedPart* Staging::find(Revision id) const {
    const auto at = parts_.find(id);
    return at != parts_.end() ? at->second.part.get() : nullptr;
}

std::vector<Ptr<StagedPart>> Staging::take(Step& step, std::string_view prefix,
                                           std::span<const Revision> parts) {
    std::vector<Ptr<StagedPart>> taken;
    for (const Revision id : parts) {
        const auto at = parts_.find(id);
        if (at == parts_.end() || at->second.part->prefix != prefix) continue;
        taken.push_back(at->second.part);
        erase(step, at);
    }
    return taken;
}

void Staging::expire(Step& step) {
    while (!parts_.empty() && step.age_clock - parts_.begin()->second.part->at >= limits_.staged_ms)
        erase(step, parts_.begin());
}

void Staging::erase(Step& step, Parts::iterator at) {
    bytes_ -= staged_bytes_of(at->second.part->puts);
    step.rows.erase(staged_row(at->first), at->second.measure);
    parts_.erase(at);
}

void Staging::load(Ptr<StagedPart> part, RowMeasure measure) {
    bytes_ += staged_bytes_of(part->puts);
    const Revision id = part->id;
    parts_[id] = {std::move(part), measure};
}

void Staging::append_rows(std::vector<Row>& rows) const {
    for (const auto& [id, entry] : parts_) rows.emplace_back(staged_row(id), entry.part);
}

}  // namespace gavel::statemachine
