#include "api/server/chores.h"

#include <boost/asio/post.hpp>
#include <utility>

namespace gavel::api {

void Chores::add(std::size_t weight, std::function<void()> chore) {
    constexpr std::size_t least = 4'096;  // Or a stream of tiny ones would keep all others waiting.
    waiting_.push(least + weight, std::move(chore));
    if (!std::exchange(is_planned_, true))
        boost::asio::post(timer_.get_executor(), [this] { work(); });
}

void Chores::work() {
    using Clock = std::chrono::steady_clock;
    const auto began = Clock::now();
    constexpr std::chrono::nanoseconds time_of_a_byte{2};
    Clock::duration took{};
    while (!waiting_.empty()) {
        const auto [weight, chore] = waiting_.take_first();
        chore();
        const auto before = std::exchange(took, Clock::now() - began);
        // A few bytes can ask for much work.
        waiting_.charge(weight, static_cast<std::uint64_t>((took - before) / time_of_a_byte));
        if (took < slice) continue;
        // A request takes several rounds of the loop, and should not meet a slice in each.
        timer_.expires_after(took / 4);
        timer_.async_wait([this](const boost::system::error_code&) { work(); });
        return;
    }
    is_planned_ = false;
}

}  // namespace gavel::api
