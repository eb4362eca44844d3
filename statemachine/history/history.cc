#include "statemachine/history/history.h"

#include <algorithm>
#include <string>
#include <utility>

namespace gavel::statemachine {
namespace {

Ptr<Signature> signature_for_events(const Step& step) {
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

std::vector<Event> take_events(Step& step) {
    std::vector<Event> events;
    if (step.events.empty()) return events;

    const Ptr<Signature> signature = signature_for_events(step);
    events.reserve(step.events.size());
    for (EventBody& body : step.events) {
        const auto index = static_cast<std::uint32_t>(events.size());
        const bool last = events.size() + 1 == step.events.size();
        events.emplace_back(step.revision, index, last, std::move(body), step.time, signature);
    }
    return events;
}

}  // namespace gavel::statemachine
