#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <variant>

#include "persistence/state/state_store.h"
#include "statemachine/machine.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel {

// Passes commands through every encoding that a cluster uses: the messages that carry them, the
// log, the state's rows on disk, and a snapshot for another member. It fails the test if anything
// changes on the way.
class RoundTrip {
public:
    void take(const statemachine::Entry& entry, const statemachine::Applied& applied);
    // Stores the changed rows. Checks that a member that restarts from them, and one that fetches
    // them as a snapshot, have the same state.
    void store(const statemachine::Machine& machine);

    // These return the kinds of command seen, by index(), and the tables that were written.
    const std::set<std::size_t>& commands() const { return commands_; }
    const std::set<statemachine::Table>& tables() const { return tables_; }
    std::size_t count() const { return count_; }

private:
    std::unique_ptr<statemachine::Machine> fetched(const statemachine::Machine& machine) const;

    persistence::ScratchFolder folder_;
    persistence::StateStore store_ =
        persistence::StateStore::open(
            {.folder = folder_.path(), .owner = persistence::sample_identity()})
            .value();
    std::map<statemachine::RowKey, statemachine::RowValue> unstored_;
    std::set<std::size_t> commands_;
    std::set<statemachine::Table> tables_;
    std::size_t count_ = 0;
};

}  // namespace gavel
