#include "cli/client/write_sequence.h"

#include <algorithm>
#include <charconv>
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
    std::uint64_t seen = 0;
    std::from_chars(revision.data(), revision.data() + revision.size(), seen);
    if (code == expired_code && seen == 0) is_revision_hidden_ = true;
    // After an expired key, the stored revision is replaced, because it may be another cluster's.
    revision_ = code == expired_code ? seen : std::max(revision_, seen);
}

bool WriteSequence::proves_not_executed(const Failure& expired) const {
    const auto problem = parse_json(expired.body);
    const auto retained = problem.find("retained_ms");
    if (retained == problem.end() || !retained->is_number_unsigned()) return false;
    const auto elapsed =
        std::chrono::ceil<std::chrono::milliseconds>(BootClock::now() - first_attempt_);
    // The factor allows for clocks that run at different rates.
    return 2 * static_cast<std::uint64_t>(elapsed.count()) < retained->get<std::uint64_t>();
}

}  // namespace gavel::cli
