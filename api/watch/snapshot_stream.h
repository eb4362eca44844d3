#pragma once

#include <memory>

#include "api/watch/watch_stream.h"
#include "core/watch/watch_snapshot.h"

namespace gavel::api {

// First what is there, in pieces as the client takes them, of which `piece` is the first. A
// bookmark closes it: at its revision all that was sent is what is there, and it goes on with what
// comes above that.
void begin_stream(NewStream stream, std::shared_ptr<const core::WatchSnapshot> snapshot,
                  const core::WatchSnapshot::Piece& piece);

}  // namespace gavel::api
