#pragma once

#include <string_view>
#include <vector>

#include "statemachine/machine.h"

namespace gavel::fuzz {

// Between the parts of an input that are bytes of any kind.
inline constexpr std::string_view part_mark = "\n--\n";

// Some commands, and the state that they leave.
struct Sample {
    std::vector<statemachine::Entry> entries{};
    std::vector<statemachine::Row> rows{};
    statemachine::Globals globals{};
};

statemachine::Machine fresh_machine();
std::vector<Sample> samples();

}  // namespace gavel::fuzz
