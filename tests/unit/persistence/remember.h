#pragma once

#include <gtest/gtest.h>

#include "persistence/log_store.h"

namespace gavel::persistence {

// A durable note, in a LogStore that may have been opened just for it.
template <class Log>
void remember(Log&& log, std::uint16_t member, const proto::Acquaintance& acquaintance) {
    log.note(member, acquaintance);
    EXPECT_TRUE(log.try_to_keep_notes());
}

}  // namespace gavel::persistence
