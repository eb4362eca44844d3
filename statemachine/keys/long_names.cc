#include "statemachine/keys/long_names.h"

#include <algorithm>

#include "statemachine/limits.h"

namespace gavel::statemachine {

std::size_t deletion_weight(std::string_view key) {
    return std::max<std::size_t>(1, (key.size() + name_bytes_max - 1) / name_bytes_max);
}

}  // namespace gavel::statemachine
