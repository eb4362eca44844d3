#pragma once

#include <functional>
#include <utility>

#include "api/resources/resources.h"

namespace gavel::api {

// Runs `read_piece` on the core thread until it returns true, and then `then` on the HTTP thread.
// Other work goes first between the pieces, and the call's rights are checked before each. The two
// functions never run at the same time, so they may share an object.
inline void read_in_pieces(const CallPtr& call, core::ReadOptions options,
                           const std::function<bool(const statemachine::Machine&)>& read_piece,
                           const std::function<void(const CallPtr&)>& then) {
    options.large = true;
    query(call, options, read_piece,
          [options, read_piece, then](const CallPtr& back, bool is_done, std::uint64_t) {
              if (is_done) return then(back);
              if (back->is_gone()) return;
              // The first piece has established how recent the state is.
              read_in_pieces(back, {.stale = true, .timeout = options.timeout}, read_piece, then);
          });
}

}  // namespace gavel::api
