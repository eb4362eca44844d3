#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "daemon/peers/payload_id.h"
#include "proto/peer_message.h"

namespace gavel::daemon {

// Urgent: small, and the cluster's liveness hangs on it (votes, heartbeats, reads, keep-alives).
// Bulk: carries clients' data; whoever needs it asks again when it was lost.
enum class Urgency : std::uint8_t { urgent, bulk };
Urgency urgency(const proto::PeerMessage& message);

// What waits to be written to one peer: urgent messages first, order kept within each class, each
// class within its budget. What does not fit is dropped and counted, never queued. Pure.
class OutQueue {
public:
    struct Budget {
        std::size_t urgent_bytes = 8 << 20;
        std::size_t bulk_bytes = 32 << 20;
    };
    // A write holds no more than this (or one message), so that bulk never stands long before
    // something urgent that comes after it.
    static constexpr std::size_t write_bytes_max = 256 << 10;

    explicit OutQueue(Budget budget) : urgent_{budget.urgent_bytes}, bulk_{budget.bulk_bytes} {}

    struct Taken {
        std::vector<std::string> pieces{};  // Of the next batch (frame.h); none when nothing waits.
        std::vector<PayloadId> payloads{};  // That were pushed with its messages.
    };

    // False: there was no room for it.
    bool push(Urgency urgency, std::string_view message, std::optional<PayloadId> payload = {});
    Taken take();
    // Nothing that is pushed later overtakes what waits now. Only while is_short().
    void keep_places();
    void clear();
    // Messages that are already queued stay.
    void set_bulk_budget(std::size_t bytes) { bulk_.budget = bytes; }

    bool empty() const { return urgent_.pieces.empty() && bulk_.pieces.empty(); }
    std::size_t bytes() const { return urgent_.bytes + bulk_.bytes; }
    // One frame takes it all, and has room for more.
    bool is_short() const { return bytes() <= write_bytes_max / 4; }
    std::uint64_t dropped() const { return dropped_; }

private:
    // Messages stand together in pieces of up to write_bytes_max: what is taken is a whole piece.
    struct Piece {
        std::string bytes{};
        std::vector<PayloadId> payloads{};
    };
    struct Class {
        std::size_t budget{};
        std::size_t bytes = 0;
        std::deque<Piece> pieces{};
    };
    static void take_from(Class& from, Taken& batch, std::size_t& bytes);

    Class urgent_;
    Class bulk_;
    std::uint64_t dropped_ = 0;
};

}  // namespace gavel::daemon
