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

// What becomes of commands on their way through a cluster: each message that carries them, the log,
// the rows of the state on the disk, and a snapshot for another member. Says what does not come out
// as it went in.
class Way {
public:
    void take(const statemachine::Entry& entry, const statemachine::Applied& applied);
    // Stores what has changed; a member that starts from that, and one that fetches it, are to have
    // the same state.
    void store(const statemachine::Machine& machine);

    // What was met: commands by index(), and tables that rows were put in.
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
