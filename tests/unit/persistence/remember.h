#pragma once

#include <gtest/gtest.h>

#include "persistence/log/log_store.h"

namespace gavel::persistence {

// Records a peer durably. The LogStore may be a temporary.
template <class Log>
void remember(Log&& log, std::uint16_t member, const proto::Acquaintance& acquaintance) {
    EXPECT_TRUE(log.try_to_remember(member, acquaintance));
}

}  // namespace gavel::persistence
