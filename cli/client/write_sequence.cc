#include "cli/client/write_sequence.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>

#include "cli/common/json.h"

namespace gavel::cli {

std::string WriteSequence::next_key() {
    first_attempt_ = BootClock::now();
    if (is_revision_hidden_) return random_id();
    return "gavel-seq." + client_ + '.' + std::to_string(++sequence_) + '.' +
           std::to_string(revision_);
}

void WriteSequence::observe(std::string_view revision, std::string_view code) {
    const std::uint64_t seen = parse_integer(revision).value_or(0);
    if (code == expired_code && seen == 0) is_revision_hidden_ = true;
    // After an expired key, the stored revision is replaced, because it may be another cluster's.
    revision_ = code == expired_code ? seen : std::max(revision_, seen);
}

bool WriteSequence::proves_not_executed(const Failure& expired) const {
    const std::uint64_t retained = number_in(parse_json(expired.body), "retained_ms");
    const auto elapsed =
        std::chrono::ceil<std::chrono::milliseconds>(BootClock::now() - first_attempt_);
    // The factor allows for clocks that run at different rates.
    return 2 * static_cast<std::uint64_t>(elapsed.count()) < retained;
}

}  // namespace gavel::cli
