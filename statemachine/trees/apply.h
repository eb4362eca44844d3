#pragma once

#include <span>

#include "statemachine/commands.h"
#include "statemachine/keys/keys.h"
#include "statemachine/keys/timeline.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// Makes the command's prefix contain its puts and those of `parts`, or changes nothing. For each
// change, in the order of the keys, Step::got receives the new value or else the deleted one.
Outcome apply_tree(Keys& keys, const Timeline& timeline, Step& step, const ApplyTree& command,
                   std::span<const Ptr<StagedPart>> parts);

}  // namespace gavel::statemachine
