#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "base/bytes.h"
#include "core/context.h"
#include "core/leader/proposals.h"
#include "core/request_types.h"
#include "core/requests/admission_queue.h"
#include "core/requests/lock_waits.h"
#include "core/turn.h"

namespace gavel::core {

// Carries the commands of this member's clients from their arrival to their execution. It admits
// and numbers them, and sends them to the leader until they are executed here. The state's request
// window ensures that each takes effect once. An acquire that has to wait continues in LockWaits.
// Owned by Core and used only on its thread.
class ClientRequests {
public:
    ClientRequests(const Context& context, Proposals& proposals, LockWaits& waits, Turn& turn)
        : context_(context),
          proposals_(proposals),
          waits_(waits),
          turn_(turn),
          admission_(context.config.limits.admission) {}

    void submit(std::uint64_t ticket, Submission&& submission);
    // Sends a command that has no client. If it is lost, the caller sends another.
    void submit_filler(statemachine::Command command, std::chrono::milliseconds timeout);
    // Starts the queued commands for which there is capacity now.
    void admit_queued();
    void tick() { admission_.tick(context_.now); }

    // Called for the commands of all members.
    void on_applied(const statemachine::Entry& entry, const statemachine::Applied& applied,
                    std::uint64_t cost);

    void resend();
    void on_new_leader();
    // What was sent may have been lost with the previous connection.
    void on_leader_reconnected();
    void expire(const Expiry& expiry);

    std::size_t pending() const { return pending_.size(); }

private:
    struct Pending {
        std::uint64_t ticket{};  // A filler has ticket 0.
        statemachine::RequestId request{};
        Bytes entry{};
        std::uint64_t weight{};  // See Proposals::weight_of().
        paxos::Tick received_at{};
        paxos::Tick deadline{};
        paxos::Tick last_sent{};
        bool sent{};
        statemachine::DurationMs wait{};
        std::chrono::milliseconds queue_for{};
        std::optional<std::weak_ptr<void>> asker{};

        bool is_filler() const { return ticket == 0; }
        // The client has gone, so the command must not take a lock minutes later.
        bool is_abandoned() const { return asker && asker->expired(); }
    };

    void start(std::uint64_t ticket, Submission&& submission, std::uint64_t cost);
    std::size_t reserve_for(const statemachine::Caller& caller) const;
    bool is_urgent(const Submission& submission) const;
    bool reserve_number(bool for_filler, std::size_t reserve);
    void dispatch(Pending& command);
    void fail(std::uint64_t ticket, Failure::Kind kind);
    void release(std::uint64_t ticket);

    const Context& context_;
    Proposals& proposals_;
    LockWaits& waits_;
    Turn& turn_;
    AdmissionQueue admission_;
    std::uint64_t last_number_ = 0;
    std::map<std::uint64_t, Pending> pending_;  // By number.
};

}  // namespace gavel::core
