#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cli/client/failure.h"
#include "cli/common/boot_clock.h"
#include "cli/common/text.h"

namespace gavel::cli {

// Makes the sequenced idempotency keys of one client, which has one write open at a time.
// docs/http-api.md describes the protocol.
class WriteSequence {
public:
    // Returns the key for all attempts of a new write. The key acknowledges the earlier writes.
    std::string next_key();

    // Records the Gavel-Revision header of each response, and the response's problem code, if any.
    void observe(std::string_view revision, std::string_view code);

    // Returns whether this rejection of the latest key proves that its write was never executed.
    // The write can then be sent again with the next key.
    bool proves_not_executed(const Failure& expired) const;

    static constexpr std::string_view expired_code = "idempotency-key-expired";

private:
    std::string client_ = random_id();
    std::uint64_t sequence_ = 0;
    std::uint64_t revision_ = 0;
    // A caller without permissions receives no revision, but may still close its own sessions. It
    // needs plain keys for that once the cluster has evicted clients.
    bool is_revision_hidden_ = false;
    BootClock::time_point first_attempt_{};
};

}  // namespace gavel::cli
