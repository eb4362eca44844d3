#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/core.h"
#include "core/policy/disk_policy.h"

namespace gavel::scenarios {

using Id = std::uint16_t;

// A cluster of real cores under the control of a script. The scenario decides which requests are
// sent, which disks stall and which messages are lost; nothing is random. By default no member
// starts an election unless the scenario asks for it. So, unlike a seed of the simulator, a
// scenario keeps its meaning when the members draw their timeouts differently.
class ScriptedCluster {
public:
    struct Options {
        std::vector<Id> voters{};
        std::vector<Id> learners{};
        bool elections = false;  // If set, members start elections when their timeouts expire.
        std::uint64_t alpha = 8;
        statemachine::Limits limits{};
    };
    explicit ScriptedCluster(const Options& options);

    core::Core& core(Id id) { return *members_.at(id).core; }
    paxos::Tick now() const { return now_; }

    // ---- Actions
    // ------------------------------------------------------------------------------------

    void run_for(std::uint64_t duration_ms);
    // Returns whether the condition held within that time.
    bool run_until(const std::function<bool()>& done, std::uint64_t time_limit_ms = 5'000);
    // Makes the member start an election at once, as after a leadership transfer.
    void start_election(Id id);
    // Starts an election, and returns whether the member won it.
    bool elect(Id id);
    // These cut and restore the links between two groups, in both directions.
    void cut(const std::vector<Id>& some, const std::vector<Id>& from_others);
    void join(const std::vector<Id>& some, const std::vector<Id>& to_others);
    // These pause and resume a member, as SIGSTOP and SIGCONT do.
    void stop(Id id) { members_.at(id).stopped = true; }
    void resume(Id id) { members_.at(id).stopped = false; }
    // What the member writes from now on is not durable until the disk is thawed.
    void freeze_disk(Id id) { members_.at(id).frozen = true; }
    void thaw_disk(Id id);
    // Makes each commit take this long. Writes that arrive during a commit share the next one.
    void slow_disk(Id id, std::uint64_t commit_ms) { members_.at(id).disk.commit_ms = commit_ms; }
    // From now on, a disk policy steers the member by this observation.
    void observe_disk(Id id, const core::DiskObservation& seen) { members_.at(id).seen = seen; }
    // Delays the messages in one direction.
    void delay(Id from, Id to, std::uint64_t by_ms) { delays_[{from, to}] = by_ms; }

    using Loses = std::function<bool(Id from, Id to, const paxos::Message& message)>;
    void lose(Loses which) { loses_ = std::move(which); }
    void lose_nothing() { loses_ = {}; }

    // Reports the chosen prefix of `from` to `to`.
    void report_progress(Id from, Id to);

    // ---- Requests and queries
    // -----------------------------------------------------------------------

    bool leads(Id id) { return core(id).status().role == "leader"; }
    statemachine::Revision applied(Id id) { return core(id).machine().revision(); }

    // Returns the member's response, or nothing if none arrives until shortly after the timeout.
    std::optional<core::SubmitResult> submit(Id id, statemachine::Command command,
                                             std::uint64_t timeout_ms = 1'000);
    // Submits a command without waiting for the response.
    void begin(Id id, statemachine::Command command, std::uint64_t timeout_ms = 1'000);
    template <class Outcome>
    std::optional<Outcome> outcome(Id id, statemachine::Command command) {
        const auto result = submit(id, std::move(command));
        const auto* done = result ? std::get_if<core::Executed>(&*result) : nullptr;
        const auto* found = done == nullptr ? nullptr : std::get_if<Outcome>(&done->outcome);
        return found == nullptr ? std::nullopt : std::optional(*found);
    }
    bool write(Id id, std::uint64_t timeout_ms = 1'000);
    // Returns the session's remaining lifetime, or nothing if the keep-alive was not confirmed.
    std::optional<std::uint64_t> keep_alive(Id id, statemachine::SessionId session);

private:
    struct Disk {
        std::uint64_t commit_ms{};
        paxos::Tick commit_ends{};
        paxos::Tick next_ends{};  // This is when the commit after the current one ends.
        // This maps the end of each commit that the core has not been told of to its duration.
        std::map<paxos::Tick, std::uint64_t> unreported{};

        void write(paxos::Tick now);
    };
    struct Member {
        std::unique_ptr<core::Core> core{};
        Disk disk{};
        bool stopped{};
        bool frozen{};
        bool has_unsynced{};                 // This is set while records wait for the frozen disk.
        std::vector<core::Outgoing> held{};  // These messages wait for those records.
        std::optional<core::DiskObservation> seen{};
        core::DiskPolicy policy{};
    };
    struct InFlight {
        Id from{};
        core::Outgoing outgoing{};
        paxos::Tick at{};  // The message is not delivered before this time.
    };

    core::DiskObservation observe(const Member& member) const;
    void settle();
    void post(Id from, core::Outgoing outgoing, paxos::Tick at);
    bool take_turns();
    bool deliver();
    void record_response(const core::Turn::Answer& answer);
    bool is_lost(const InFlight& in_flight) const;

    std::map<Id, Member> members_;
    std::set<std::pair<Id, Id>> cuts_;
    std::map<std::pair<Id, Id>, std::uint64_t> delays_;
    Loses loses_;
    std::deque<InFlight> in_flight_;
    paxos::Tick now_{1'000};
    statemachine::TimeMs wall_ = 1'700'000'000'000;
    std::uint64_t ticket_ = 0;
    std::map<std::uint64_t, core::SubmitResult> submitted_;
    std::map<std::uint64_t, core::KeepAliveResult> kept_;
};

// Returns the message if it is of this kind, and null otherwise.
template <class Kind>
const Kind* as(const paxos::Message& message) {
    return std::get_if<Kind>(&message);
}

statemachine::PutKey put(std::string_view key);

}  // namespace gavel::scenarios
