#include "statemachine/outcomes.h"

namespace gavel::statemachine {

namespace {

// It is kept, as any failed precondition is.
bool is_changed_since(const Outcome& outcome) {
    const auto* refused = std::get_if<RollBackRefused>(&outcome);
    return refused != nullptr && refused->reason == RollBackRefused::Reason::changed;
}

}  // namespace

bool lacks_room(const Outcome& outcome) {
    if (is_changed_since(outcome)) return false;
    return std::visit([]<class T>(const T&) { return LackOfRoom<T>; }, outcome);
}

bool is_passing(const Outcome& outcome) {
    const auto passes = []<class T>(const T&) {
        static_assert(Success<T> + KeptRefusal<T> + LackOfRoom<T> + Outdated<T> == 1,
                      "an outcome stands in one list of outcomes.h");
        return LackOfRoom<T> || Outdated<T>;
    };
    return std::visit(passes, outcome) && !is_changed_since(outcome);
}

}  // namespace gavel::statemachine
