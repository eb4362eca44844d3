#include "tests/simulation/trace.h"

#include <cstdio>

#include "base/hash.h"

namespace gavel::simulation {

void Trace::mix(std::string_view part) { hash_ = hash64(part, hash_); }

void Trace::print(std::string line) {
    line += '\n';
    std::fwrite(line.data(), 1, line.size(), stdout);
}

}  // namespace gavel::simulation
