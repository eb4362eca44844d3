#include "statemachine/deduplication/packed_outcome.h"

#include <boost/mp11/algorithm.hpp>
#include <type_traits>

namespace gavel::statemachine {
namespace {

constexpr std::uint64_t boxed_outcome_bytes = 80;

// Counts the texts and lists of the outcomes that are recorded.
struct VariableBytes {
    std::uint64_t operator()(const LockHeld& held) const { return held.lock.size(); }
    std::uint64_t operator()(const LockRefused& refused) const { return refused.lock.size(); }
    std::uint64_t operator()(const RollBackRefused& refused) const { return refused.key.size(); }
    std::uint64_t operator()(const AccessRefused& refused) const { return refused.name.size(); }
    std::uint64_t operator()(const Transacted& done) const { return 16 * done.results.size(); }
    std::uint64_t operator()(const MembersChanged& done) const { return 2 * done.added.size(); }
    std::uint64_t operator()(const ConsulTransacted& done) const {
        return 16 * done.operations.size();
    }
    std::uint64_t operator()(const Deadlock& deadlock) const {
        std::uint64_t bytes = 0;
        for (const auto& wait : deadlock.cycle) bytes += 40 + wait.lock.size();
        return bytes;
    }
    template <class Other>
    std::uint64_t operator()(const Other& /*outcome*/) const {
        static_assert(std::is_trivially_copyable_v<Other> || LackOfRoom<Other> || Outdated<Other>,
                      "a recorded outcome with a text or a list needs its size here");
        return 0;
    }
};

}  // namespace

PackedOutcome::PackedOutcome(const Outcome& outcome)
    : packed_(std::visit(
          [&outcome]<class Kind>(const Kind& alternative) -> Packed {
              if constexpr (boost::mp11::mp_contains<Packed, Kind>::value) {
                  return alternative;
              } else {
                  return std::make_unique<const Outcome>(outcome);
              }
          },
          outcome)) {}

Outcome PackedOutcome::unpack() const {
    return std::visit(
        []<class Kind>(const Kind& alternative) -> Outcome {
            if constexpr (std::is_same_v<Kind, Boxed>) {
                return *alternative;
            } else {
                return alternative;
            }
        },
        packed_);
}

std::uint64_t PackedOutcome::heap_bytes() const {
    const auto* boxed = std::get_if<Boxed>(&packed_);
    return boxed == nullptr ? 0 : boxed_outcome_bytes + std::visit(VariableBytes{}, **boxed);
}

}  // namespace gavel::statemachine
