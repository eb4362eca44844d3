#include "daemon/recover/witness.h"

#include <algorithm>
#include <utility>

#include "daemon/startup/bootstrap.h"

namespace gavel::daemon {

Result<LoadedMachine, ConfigError> load_machine(const std::filesystem::path& folder,
                                                const persistence::Survivor& survivor) {
    const auto& identity = survivor.identity();
    LoadedMachine loaded{statemachine::Machine({}, identity.alpha, founders_of(identity))};
    auto state =
        survivor.load_state([&](statemachine::Row row) { loaded.machine.load(std::move(row)); });
    if (!state) return ConfigError{state.error().what};
    if (state->globals && !loaded.machine.finish_load(*state->globals)) {
        return ConfigError{
            folder.string() +
            ": the state on disk is corrupt: its hash or its membership epochs are invalid"};
    }
    loaded.state = std::move(*state);
    return loaded;
}

bool Witness::has_state() const {
    return trouble.empty() && state_trouble.empty() && !log.marks.diverged && !is_set_aside;
}

paxos::Slot Witness::highest_accepted() const {
    const auto& entries = log.durable.log;
    return entries.empty() ? std::max(applied(), log.durable.cut) : entries.rbegin()->first;
}

bool Witness::can_start() const { return has_complete_log() && has_state() && !log.marks.retired; }

Witness examine(const std::filesystem::path& folder) {
    Witness witness{.folder = folder};
    auto survivor = persistence::Survivor::open(folder);
    if (!survivor) {
        witness.trouble = survivor.error().what;
        witness.is_too_new = survivor.error().is_too_new;
        witness.is_in_use = survivor.error().is_in_use;
        return witness;
    }
    witness.survivor = std::move(*survivor);
    witness.identity = witness.survivor->identity();

    std::optional<persistence::Survivor::State> state;
    const auto loaded = load_machine(folder, *witness.survivor);
    if (loaded) {
        state = loaded->state;
        witness.globals = loaded->machine.globals();
        witness.hash = loaded->machine.hash();
    } else {
        witness.state_trouble = loaded.error().what;
    }
    auto log = witness.survivor->read_log(state);
    // A diverged state is not used, but these entries may advance the older state of another
    // member.
    if (log && log->marks.diverged) log = witness.survivor->read_log(std::nullopt);
    if (log) {
        witness.log = std::move(*log);
    } else {
        witness.log_trouble = log.error().what;
    }
    return witness;
}

}  // namespace gavel::daemon
