#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "paxos/types.h"

namespace gavel::daemon {

// The majority that was first to answer the latest of a series of numbered questions. Pure.
class FrontRunners {
public:
    FrontRunners() = default;
    explicit FrontRunners(std::span<const paxos::MemberId> voters) {
        for (const paxos::MemberId voter : voters) runners_.push_back({voter});
    }

    void on_answer(paxos::MemberId from, std::uint64_t number) {
        auto runner = std::ranges::find(runners_, from, &Runner::member);
        if (runner == runners_.end() || number <= runner->answered) return;
        runner->answered = number;
        for (; runner != runners_.begin() && (runner - 1)->answered < number; --runner)
            std::iter_swap(runner, runner - 1);
    }

    // True of everybody until a majority has answered.
    bool includes(paxos::MemberId member) const {
        if (runners_.empty()) return true;
        const auto majority = std::span(runners_).first(runners_.size() / 2 + 1);
        return majority.back().answered == 0 ||
               std::ranges::find(majority, member, &Runner::member) != majority.end();
    }

private:
    struct Runner {
        paxos::MemberId member{};
        std::uint64_t answered{};
    };

    std::vector<Runner> runners_;  // The furthest first, and of equals the earliest.
};

}  // namespace gavel::daemon
