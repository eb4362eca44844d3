#include "statemachine/outcomes.h"

namespace gavel::statemachine {

namespace {

// This outcome is recorded for retries, like any other failed precondition.
bool is_rollback_conflict(const Outcome& outcome) {
    const auto* refused = std::get_if<RollBackRefused>(&outcome);
    return refused != nullptr && refused->reason == RollBackRefused::Reason::changed;
}

}  // namespace

bool lacks_room(const Outcome& outcome) {
    if (is_rollback_conflict(outcome)) return false;
    return std::visit([]<class T>(const T&) { return LackOfRoom<T>; }, outcome);
}

bool is_passing(const Outcome& outcome) {
    const auto passes = []<class T>(const T&) {
        static_assert(
            Success<T> + KeptRefusal<T> + LackOfRoom<T> + Outdated<T> + Unfinished<T> == 1,
            "an outcome stands in one list of outcomes.h");
        return LackOfRoom<T> || Outdated<T> || Unfinished<T>;
    };
    return std::visit(passes, outcome) && !is_rollback_conflict(outcome);
}

}  // namespace gavel::statemachine
