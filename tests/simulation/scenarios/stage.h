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

namespace gavel::scenarios {

using Id = std::uint16_t;

// Whole members on a stage: who says what, whose disk stalls and which message gets lost is written
// in the scenario, and nothing is drawn. Nobody stands for leader unless he is told to. So a
// scenario means the same however members draw their timeouts, which no seed of the simulator does.
class Stage {
public:
    struct Cast {
        std::vector<Id> voters{};
        std::vector<Id> learners{};
        bool elections = false;  // True: members stand by themselves, when their timeouts say so.
        std::uint64_t alpha = 8;
        statemachine::Limits limits{};
    };
    explicit Stage(const Cast& cast);

    core::Core& core(Id id) { return *members_.at(id).core; }
    paxos::Tick now() const { return now_; }

    // ---- What happens ---------------------------------------------------------------------------

    void run_for(std::uint64_t duration_ms);
    // False: it did not come about in that time.
    bool run_until(const std::function<bool()>& done, std::uint64_t patience_ms = 5'000);
    // Stands for leader at once, as one that was asked to.
    void stand(Id id);
    // ... and leads. False: it does not.
    bool elect(Id id);
    // Nothing goes between them, or goes again.
    void cut(const std::vector<Id>& some, const std::vector<Id>& from_others);
    void join(const std::vector<Id>& some, const std::vector<Id>& to_others);
    // Neither hears, speaks nor lives on for now: SIGSTOP.
    void stop(Id id) { members_.at(id).stopped = true; }
    void go_on(Id id) { members_.at(id).stopped = false; }
    // What it writes from now on is not durable before the disk goes on.
    void freeze_disk(Id id) { members_.at(id).frozen = true; }
    void thaw_disk(Id id);
    // Each commit takes so long. What comes meanwhile shares the next one.
    void slow_disk(Id id, std::uint64_t commit_ms) { members_.at(id).disk.commit_ms = commit_ms; }
    // What goes from one to the other takes so long.
    void delay(Id from, Id to, std::uint64_t by_ms) { delays_[{from, to}] = by_ms; }

    using Loses = std::function<bool(Id from, Id to, const paxos::Message& message)>;
    void lose(Loses which) { loses_ = std::move(which); }
    void lose_nothing() { loses_ = {}; }

    // `to` hears from `from` how far that one is.
    void tell_progress(Id from, Id to);

    // ---- What is seen ---------------------------------------------------------------------------

    bool leads(Id id) { return core(id).status().role == "leader"; }
    statemachine::Revision applied(Id id) { return core(id).machine().applied(); }

    // What a client is answered there; nothing: it is not answered within its time and a little.
    std::optional<core::SubmitResult> submit(Id id, statemachine::Command command,
                                             std::uint64_t timeout_ms = 1'000);
    // Without waiting for the answer.
    void begin(Id id, statemachine::Command command, std::uint64_t timeout_ms = 1'000);
    template <class Outcome>
    std::optional<Outcome> outcome(Id id, statemachine::Command command) {
        const auto result = submit(id, std::move(command));
        const auto* done = result ? std::get_if<core::Executed>(&*result) : nullptr;
        const auto* found = done == nullptr ? nullptr : std::get_if<Outcome>(&done->outcome);
        return found == nullptr ? std::nullopt : std::optional(*found);
    }
    bool write(Id id, std::uint64_t timeout_ms = 1'000);
    // How long a session lives on after a keep-alive; nothing: it was not confirmed.
    std::optional<std::uint64_t> keep_alive(Id id, statemachine::SessionId session);

private:
    struct Disk {
        std::uint64_t commit_ms{};
        paxos::Tick commit_ends{};
        paxos::Tick next_ends{};  // Of the commit that takes what came during that one.
        std::map<paxos::Tick, std::uint64_t> untold{};  // How long commits take, by their ends.

        void write(paxos::Tick now);
    };
    struct Member {
        std::unique_ptr<core::Core> core{};
        Disk disk{};
        bool stopped{};
        bool frozen{};
        bool has_unsynced{};                 // Records lie behind the frozen disk.
        std::vector<core::Outgoing> held{};  // What waits for these.
    };
    struct Letter {
        Id from{};
        core::Outgoing outgoing{};
        paxos::Tick at{};  // Not before that.
    };

    void settle();
    void post(Id from, core::Outgoing outgoing, paxos::Tick at);
    bool take_turns();
    bool deliver();
    void take(const core::Turn::Answer& answer);
    bool is_lost(const Letter& letter) const;

    std::map<Id, Member> members_;
    std::set<std::pair<Id, Id>> cuts_;
    std::map<std::pair<Id, Id>, std::uint64_t> delays_;
    Loses loses_;
    std::deque<Letter> letters_;
    paxos::Tick now_{1'000};
    statemachine::TimeMs wall_ = 1'700'000'000'000;
    std::uint64_t ticket_ = 0;
    std::map<std::uint64_t, core::SubmitResult> submitted_;
    std::map<std::uint64_t, core::KeepAliveResult> kept_;
};

// The protocol's message of that kind, if it is one.
template <class Kind>
const Kind* as(const paxos::Message& message) {
    return std::get_if<Kind>(&message);
}

statemachine::PutKey put(std::string_view key);

}  // namespace gavel::scenarios
