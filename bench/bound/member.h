#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "bench/bound/wire.h"

namespace gavel::bound {

// One of three members that do only what no lock service can leave out: a write is on two disks
// before its answer, and the leader hears of a follower before it answers a read. Member 0 leads
// for ever. Nothing is checked, remembered or recovered, and only gavel-bench is understood.
class Member {
public:
    struct Options {
        std::uint32_t number{};
        std::uint16_t port{};
        std::uint16_t leaders_port{};  // For members.
        std::string journal{};
    };

    explicit Member(const Options& options);
    [[noreturn]] void run();

private:
    using Clock = std::chrono::steady_clock;
    enum class Kind : std::uint32_t { put, lock, unlock, watch, unwatch };
    struct Asker {
        std::uint32_t member{};
        Wires::Id client{};
    };
    struct Command {  // The name and the value follow it.
        Kind kind{};
        Asker asker{};
        std::uint32_t name_bytes{};
        std::uint32_t value_bytes{};
    };
    // Between members. Commands follow it. Batches and rounds are counted from 1.
    struct Frame {
        std::uint64_t bytes{};
        std::uint64_t batch{};  // Of the leader: the latest that is chosen. Else: that is synced.
        std::uint64_t round{};
    };
    struct Read {
        Wires::Id client{};
        std::string key{};
    };

    std::size_t on_request(Wires::Id client, std::string_view bytes);
    std::size_t on_frame(Wires::Id from, std::string_view bytes);
    void collect(Kind kind, Wires::Id client, std::string_view name, std::string_view value);
    bool others_wait() const;  // Their clients must hear at once of what is chosen.
    void lead();
    void follow();
    void tell(std::uint64_t batch, std::string_view commands);
    void sync(std::string_view commands);
    void execute_chosen();
    void execute(const Command& command, const std::string& name, std::string_view value);
    void grant(const Asker& asker) const;

    std::uint32_t number_;
    Wires wires_;
    std::vector<Wires::Id> peers_;
    int journal_;
    std::size_t journal_at_ = 0;
    std::string collected_;  // For the next batch.
    std::string unsynced_;
    std::deque<std::string> unexecuted_;
    std::uint64_t batches_ = 0, chosen_ = 0, executed_ = 0, told_ = 0;
    std::uint64_t round_ = 0, confirmed_ = 0;
    int watches_ = 0;  // At all members.
    Clock::time_point forwarded_at_{};
    std::uint64_t forwarded_batch_ = 0;
    std::string held_;  // For the second follower. No majority needs it, so no timer sends it.
    Clock::time_point held_until_{};
    std::vector<Read> coming_reads_, reads_in_round_;
    std::uint64_t sessions_ = 0;
    std::uint64_t revision_ = 0;       // Puts so far.
    std::vector<Wires::Id> watchers_;  // Of every key.
    std::string events_;               // That they have not been sent.
    std::unordered_map<std::string, std::string> keys_;
    std::unordered_map<std::string, std::deque<Asker>> locks_;  // The holder first.
};

}  // namespace gavel::bound
