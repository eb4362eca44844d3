#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "bench/bound/sockets.h"

namespace gavel::bound {

// A Member is one of the three processes of the baseline server, which does only what every lock
// service must: a write is on two disks before its response, and the leader contacts a follower
// before it serves a read. Member 0 is always the leader. The server validates and recovers
// nothing, and supports only gavel-bench. main() owns it and runs it on the only thread.
class Member {
public:
    struct Options {
        std::uint32_t number{};
        std::uint16_t port{};
        std::uint16_t leaders_port{};  // The followers connect to this port.
        std::string journal{};
    };

    explicit Member(const Options& options);
    [[noreturn]] void run();

private:
    using Clock = std::chrono::steady_clock;
    enum class Kind : std::uint32_t { put, lock, unlock, watch, unwatch };
    struct Requester {
        std::uint32_t member{};
        Sockets::Id client{};
    };
    struct Command {  // The name and the value follow this header.
        Kind kind{};
        Requester requester{};
        std::uint32_t name_bytes{};
        std::uint32_t value_bytes{};
    };
    // Members exchange this header, followed by commands. Batches and rounds count from 1.
    struct Frame {
        std::uint64_t bytes{};
        // The leader sends its latest chosen batch, and a follower its latest synced one.
        std::uint64_t batch{};
        std::uint64_t round{};
    };
    struct Read {
        Sockets::Id client{};
        std::string key{};
    };

    std::size_t on_request(Sockets::Id client, std::string_view bytes);
    std::size_t on_frame(Sockets::Id from, std::string_view bytes);
    void collect(Kind kind, Sockets::Id client, std::string_view name, std::string_view value);
    // Returns whether the followers have clients that must learn at once what is chosen.
    bool others_wait() const;
    void lead();
    void follow();
    void send_frame(std::uint64_t batch, std::string_view commands);
    void sync(std::string_view commands);
    void execute_chosen();
    void execute(const Command& command, const std::string& name, std::string_view value);
    void grant(const Requester& requester) const;

    std::uint32_t number_;
    Sockets sockets_;
    std::vector<Sockets::Id> peers_;
    int journal_;
    std::size_t journal_at_ = 0;
    std::string collected_;  // These commands form the next batch.
    std::string unsynced_;
    std::deque<std::string> unexecuted_;
    std::uint64_t batches_ = 0, chosen_ = 0, executed_ = 0, reported_ = 0;
    std::uint64_t round_ = 0, confirmed_ = 0;
    int watches_ = 0;  // This counts the watches at all members.
    Clock::time_point forwarded_at_{};
    std::uint64_t forwarded_batch_ = 0;
    // These frames are delayed for the second follower. No majority needs them, so no timer sends
    // them.
    std::string held_;
    Clock::time_point held_until_{};
    std::vector<Read> coming_reads_, reads_in_round_;
    std::uint64_t sessions_ = 0;
    std::uint64_t revision_ = 0;         // This counts the puts.
    std::vector<Sockets::Id> watchers_;  // Each watches every key.
    std::string events_;                 // These have not been sent to the watchers yet.
    std::unordered_map<std::string, std::string> keys_;
    std::unordered_map<std::string, std::deque<Requester>> locks_;  // The holder comes first.
};

}  // namespace gavel::bound
