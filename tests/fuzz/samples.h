#pragma once

#include <string_view>
#include <vector>

#include "statemachine/machine.h"

namespace gavel::fuzz {

// This separates the parts of a binary input.
inline constexpr std::string_view part_mark = "\n--\n";

// A sequence of commands and the state that results from them.
struct Sample {
    std::vector<statemachine::Entry> entries{};
    std::vector<statemachine::Row> rows{};
    statemachine::Globals globals{};
};

statemachine::Machine fresh_machine();
std::vector<Sample> samples();

}  // namespace gavel::fuzz
