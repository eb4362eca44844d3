#include "tests/simulation/write_keys.h"

#include <gtest/gtest.h>

#include "tests/simulation/settings.h"

namespace gavel::simulation {
namespace {

TEST(WriteKeys, NumberTheWritesOfOneClientId) {
    WriteKeys keys(3, WriteKeys::Style::sequenced);

    const auto earlier = keys.begin_write(0, 7);
    const auto later = keys.begin_write(0, 9);

    EXPECT_EQ(earlier.key, "gavel-seq.simulated-client-3-0.1.7.n1");
    EXPECT_EQ(later.key, "gavel-seq.simulated-client-3-0.2.9.n2");
    EXPECT_NE(earlier.fingerprint, later.fingerprint);
}

TEST(WriteKeys, OfAOneShotClientHaveANewIdAndNoRevision) {
    WriteKeys keys(3, WriteKeys::Style::one_shot);

    EXPECT_EQ(keys.begin_write(0, 7).key, "gavel-seq.simulated-client-3-1.1.0");
    EXPECT_EQ(keys.begin_write(0, 9).key, "gavel-seq.simulated-client-3-2.1.0");
}

TEST(WriteKeys, AreReplacedOnlyWithinHalfTheRetainedTime) {
    WriteKeys keys(3, WriteKeys::Style::sequenced);
    const auto first = keys.begin_write(second, 7);

    EXPECT_EQ(keys.replace_expired(second + 50 * millisecond, 20, 100), std::nullopt);
    EXPECT_EQ(keys.replace_expired(second + 50 * millisecond, 20, 101),
              (statemachine::IdempotencyKey{"gavel-seq.simulated-client-3-0.2.20.n1",
                                            first.fingerprint}));
}

}  // namespace
}  // namespace gavel::simulation
