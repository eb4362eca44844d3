#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "core/context.h"
#include "core/membership/peer_health.h"
#include "core/request_types.h"
#include "core/turn.h"

namespace gavel::core {

// Moves leadership to another member, at a client's request or because this leader stops or lacks
// resources. Its methods return the successors, to which the caller lets the replica transfer.
// Owned by Core and used only on its thread.
class LeadershipTransfer {
public:
    using Successor = std::optional<paxos::MemberId>;

    // A leader yields at most this often, so that leadership does not circulate.
    static constexpr std::uint64_t yield_every_ms = 2'000;

    LeadershipTransfer(const Context& context, const PeerHealth& peers, Turn& turn)
        : context_(context), peers_(peers), turn_(turn) {}

    [[nodiscard]] Successor request(std::uint64_t ticket, HandOverWish wish,
                                    std::uint64_t timeout_ms);
    [[nodiscard]] Successor successor_for(const proto::HandOverAsk& ask) const;
    [[nodiscard]] Successor on_shutdown();
    // Names a successor only if that member is better off than this one.
    [[nodiscard]] Successor yield();
    // Repeats the transfers that have had no effect yet.
    [[nodiscard]] std::vector<paxos::MemberId> retry();

    void respond_to_completed();
    void expire(const Expiry& expiry);
    void check_invariants() const;

private:
    struct Request {
        std::uint64_t ticket{};
        HandOverWish wish{};     // A wish without a target accepts any leader but `from`.
        paxos::MemberId from{};  // This member led when the request was first sent; 0 until then.
        paxos::Tick deadline{};
        paxos::Tick last_sent{};
    };
    enum class Fitness : std::uint8_t { any, caught_up, caught_up_with_space };

    Successor dispatch(Request& open);
    Successor leave_to(Successor successor);
    bool is_caught_up(paxos::MemberId member) const;
    Successor best_successor(Fitness fitness) const;
    std::uint64_t since_last_attempt() const;

    const Context& context_;
    const PeerHealth& peers_;
    Turn& turn_;
    std::vector<Request> requests_;
    std::set<paxos::MemberId> asked_;  // These were asked to lead since the shutdown began.
    paxos::Tick attempted_at_{};
};

}  // namespace gavel::core
