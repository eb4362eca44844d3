#include "statemachine/outcomes.h"

namespace gavel::statemachine {

bool lacks_room(const Outcome& outcome) {
    return std::visit([]<class T>(const T&) { return LackOfRoom<T>; }, outcome);
}

bool is_passing(const Outcome& outcome) {
    const auto passes = []<class T>(const T&) {
        static_assert(Success<T> + KeptRefusal<T> + LackOfRoom<T> + Outdated<T> == 1,
                      "an outcome stands in one list of outcomes.h");
        return LackOfRoom<T> || Outdated<T>;
    };
    return std::visit(passes, outcome);
}

}  // namespace gavel::statemachine
