#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/limits.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// Holds the parts of applies that are too large for one command, until their ApplyTree arrives. No
// client can read them.
class Staging {
public:
    explicit Staging(const Limits& limits) : limits_(limits) {}

    Outcome add(Step& step, const StagePuts& command);
    const StagedPart* find(Revision id) const;  // Returns null if there is no such part.
    // Removes and returns those of the parts that exist and belong to the prefix.
    std::vector<Ptr<StagedPart>> take(Step& step, std::string_view prefix,
                                      std::span<const Revision> parts);
    // Removes the parts that their sender has abandoned. Every command calls this.
    void expire(Step& step);

    void load(Ptr<StagedPart> part, RowMeasure measure);
    void append_rows(std::vector<Row>& rows) const;

private:
    struct Entry {
        Ptr<StagedPart> part{};
        RowMeasure measure{};
    };
    using Parts = std::map<Revision, Entry>;

    void erase(Step& step, Parts::iterator at);

    const Limits& limits_;
    Parts parts_;
    std::uint64_t bytes_{};
};

// Returns an upper bound of the space that a put takes in a command.
std::size_t staged_bytes(const PutOperation& put);

}  // namespace gavel::statemachine
