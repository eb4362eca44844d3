#include "daemon/node/machine_loading.h"

#include <utility>

namespace gavel::daemon {

std::optional<persistence::StorageError> load_machine(const persistence::StateStore& state,
                                                      statemachine::Machine& machine) {
    const auto globals = state.load_prepared(
        [&machine](statemachine::PreparedRows rows) { machine.load_prepared(std::move(rows)); });
    if (!globals) return globals.error();
    if (!*globals || machine.finish_load(**globals)) return std::nullopt;
    return persistence::StorageError{
        .what = "the state on disk is corrupt: its hash or its membership epochs are invalid",
        .is_final = true};
}

}  // namespace gavel::daemon
