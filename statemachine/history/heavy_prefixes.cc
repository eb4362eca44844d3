#include "statemachine/history/heavy_prefixes.h"

#include <algorithm>
#include <ranges>

#include "statemachine/retention/history_gaps.h"

namespace gavel::statemachine {
namespace {

constexpr std::uint64_t samples_wanted = 4'096;
constexpr std::uint64_t samples_to_compare = 16;

// The margin is three standard deviations of the heaviest branch's count.
bool is_clearly_light(std::uint64_t count, std::uint64_t heaviest) {
    const std::uint64_t gap = heaviest - std::min(heaviest, 2 * count);
    return gap * gap > 9 * heaviest;
}

}  // namespace

HeavyPrefixes::HeavyPrefixes(std::span<const Segments::Stored> segments, LogBudget budget) {
    std::vector<Sample> samples = sample(segments, budget);
    std::ranges::sort(samples, {}, &Sample::pattern);
    descend(samples);
}

// Each interval of the total weight has one sampling point. Its offset varies, because a fixed
// stride could always hit the same key of a repeated transaction.
std::vector<HeavyPrefixes::Sample> HeavyPrefixes::sample(std::span<const Segments::Stored> segments,
                                                         LogBudget budget) {
    constexpr std::uint64_t golden_ratio = 0x9E37'79B9'7F4A'7C15;
    std::uint64_t total = 0;
    for (const Segment& segment : segments) total += segment.weight(budget);
    const std::uint64_t interval = std::max<std::uint64_t>(total / samples_wanted, 1);

    std::vector<Sample> samples;
    std::uint64_t passed = 0, taken = 0, point = 0;
    for (const Segment& segment : segments) {
        const std::uint64_t end = passed + segment.weight(budget);
        for (auto entry = segment.entries().begin(); point < end; ++entry) {
            if (entry->budget != budget) continue;
            passed += entry->weight();
            const std::uint64_t before = taken;
            while (point < passed) {
                ++taken;
                point = taken * interval + (taken * golden_ratio >> 32U) % interval;
            }
            if (taken > before)
                samples.emplace_back(exact_pattern(segment.subject_of(*entry)), taken - before);
        }
        passed = end;
    }
    return samples;
}

// The samples are sorted. No pattern starts with another, because each ends with a zero byte.
void HeavyPrefixes::descend(std::span<const Sample> samples) {
    const std::string& first = samples.front().pattern;
    const auto depth = static_cast<std::size_t>(
        std::ranges::mismatch(first, samples.back().pattern).in1 - first.begin());
    const auto count_of = [](const auto& branch) {
        return std::ranges::fold_left(branch | std::views::transform(&Sample::count),
                                      std::uint64_t{0}, std::plus());
    };
    auto branches = samples | std::views::chunk_by([depth](const Sample& one, const Sample& next) {
                        return one.pattern[depth] == next.pattern[depth];
                    });
    const std::uint64_t heaviest =
        depth == first.size() ? 0 : std::ranges::max(branches | std::views::transform(count_of));
    if (heaviest < samples_to_compare) return prefixes_.push_back(first.substr(0, depth));

    for (const auto& branch : branches) {
        const std::uint64_t count = count_of(branch);
        if (is_clearly_light(count, heaviest)) continue;
        if (count < samples_to_compare) {
            prefixes_.push_back(branch.front().pattern.substr(0, depth + 1));
        } else {
            descend(branch);
        }
    }
}

std::optional<std::size_t> HeavyPrefixes::find(std::string_view pattern) const {
    const auto next = std::upper_bound(prefixes_.begin(), prefixes_.end(), pattern);
    if (next == prefixes_.begin() || !pattern.starts_with(*(next - 1))) return std::nullopt;
    return static_cast<std::size_t>(next - 1 - prefixes_.begin());
}

}  // namespace gavel::statemachine
