#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <variant>
#include <vector>

#include "core/core.h"
#include "core/gateway.h"

namespace gavel::daemon {

// This member's own clients, between the threads of HTTP and the core: calls on their way in, who
// waits for which answer, and who watches what changes. How many wait is bounded by Core::Limits,
// which answers at once whoever is too many.
//
// enter() is for any thread, everything else, and every callback, for the core's.
class Clients {
public:
    using Call = std::function<void()>;
    using Changes = core::Gateway::Changes;
    using Sink = std::function<void(Changes)>;
    // core::ReadOptions::large. Those before it may take so long that nobody waits for it any more.
    struct LargeRead {
        core::Query query{};
        std::chrono::steady_clock::time_point deadline{};
    };
    static constexpr std::size_t large_reads_max = 256;
    // One that waits for an answer of the core, by what it is told.
    using Waiting =
        std::variant<std::function<void(core::SubmitResult)>, core::Query, LargeRead,
                     std::function<void(core::KeepAliveResult)>, std::function<void(core::Leases)>,
                     std::function<void(core::HandOverResult)>>;

    struct Callbacks {
        std::function<void(Call)> post{};  // To the core thread.
        Call on_entered{};                 // Everything that had come has been called.
        std::function<std::chrono::steady_clock::time_point()> now = std::chrono::steady_clock::now;
    };

    explicit Clients(Callbacks callbacks) : callbacks_(std::move(callbacks)) {}

    // Runs `call` on the core thread, together with whatever else came meanwhile.
    void enter(Call call);

    // The ticket under which the core is to answer.
    std::uint64_t await(Waiting waiting, bool takes_any_state = false);
    std::uint64_t await_read(const core::ReadOptions& options, core::Query query,
                             bool takes_any_state = false);
    // To whom it belongs, if he still waits; what was read is as `machine` is now.
    void deliver(core::Turn::Answer&& answer, const statemachine::Machine& machine);
    // All of a turn. Some reads take long, and meanwhile nobody hears of this member: one is
    // served, and more for as long as that takes no more than `reads_time`. So it is with large
    // ones, which come behind the others and take at most a third of the time. False: the next
    // call is due at once. The changes are published before the reads, as core::Gateway promises,
    // but after the other responses, so that a writer does not wait for the watchers.
    bool deliver(std::vector<core::Turn::Answer> answers, const statemachine::Machine& machine,
                 std::chrono::milliseconds reads_time,
                 std::vector<statemachine::Ptr<statemachine::Change>> changes = {});
    // No answer comes any more: everyone is told why, and of a command that what becomes of it is
    // not known.
    void fail(core::Failure::Kind why);
    // The same where the state stands still: a read that takes any state goes on.
    void fail_but_stale_reads(core::Failure::Kind why);

    // For as long as the sink lives.
    void subscribe(std::weak_ptr<Sink> sink) { sinks_.push_back(std::move(sink)); }
    void publish(std::vector<statemachine::Ptr<statemachine::Change>> changes);
    void tell_of_access() { tell_sinks(std::make_shared<Changes::element_type>()); }
    // What comes next does not follow what was published.
    void cut_watchers() { tell_sinks(nullptr); }

private:
    using Reads = std::deque<core::Turn::ReadReady>;  // To be served, the first one first.

    void call_all();
    bool is_large(const core::Turn::ReadReady& read) const;
    void serve(Reads& reads, const statemachine::Machine& machine,
               std::chrono::steady_clock::time_point end);
    void tell_sinks(const Changes& changes);

    Callbacks callbacks_;

    std::mutex mutex_;
    std::vector<Call> inbox_;

    std::uint64_t last_ticket_ = 0;
    boost::unordered_flat_map<std::uint64_t, Waiting> waiting_;
    Reads reads_;
    Reads large_reads_;
    std::chrono::steady_clock::time_point rests_until_{};  // From large reads.
    std::chrono::steady_clock::time_point repaid_at_{};    // By then they took a third of the time.
    std::vector<std::weak_ptr<Sink>> sinks_;
};

}  // namespace gavel::daemon
