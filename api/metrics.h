#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "api/statuses.h"

namespace gavel::api {

// Durations by their length. Written by several threads, without a lock.
class Histogram {
public:
    // Upper bounds in microseconds. One more bucket has none.
    using Bounds = std::array<std::uint64_t, 12>;
    static constexpr Bounds of_work{100,    250,    500,     1'000,   2'500,     5'000,
                                    10'000, 25'000, 100'000, 500'000, 2'500'000, 10'000'000};
    static constexpr Bounds of_waits{1'000,      10'000,     100'000,     500'000,
                                     1'000'000,  2'500'000,  10'000'000,  20'000'000,
                                     30'000'000, 60'000'000, 180'000'000, 600'000'000};

    struct Reading {
        std::array<std::uint64_t, Bounds().size() + 1> counts{};
        std::uint64_t nanoseconds{};
    };

    void add(const Bounds& bounds, std::chrono::nanoseconds took);
    Reading read() const;

private:
    std::array<std::atomic<std::uint64_t>, Bounds().size() + 1> counts_{};
    std::atomic<std::uint64_t> nanoseconds_{};
};

// Counts of the HTTP side, shared by its threads. Written at each answer, so without a lock.
class Metrics {
public:
    explicit Metrics(std::size_t routes);

    // `route` as in Call::route: one number is for requests that found none.
    void count(std::size_t route, unsigned status, std::chrono::nanoseconds took,
               bool asked_to_wait);

    struct Counted {
        std::size_t route{};
        unsigned status{};
        std::uint64_t count{};
    };
    std::vector<Counted> answers() const;  // Those that are not zero.

    const Histogram& durations() const { return durations_; }
    // By route. A request is in one of the two.
    const std::vector<Histogram>& work() const { return work_; }
    const std::vector<Histogram>& waits() const { return waits_; }

    std::atomic<std::uint64_t> connections{};  // Open now.
    std::atomic<std::uint64_t> accepted{};
    std::atomic<std::uint64_t> refused{};  // For want of room.
    std::atomic<std::uint64_t> handshakes{};
    std::atomic<std::uint64_t> handshakes_failed{};
    std::atomic<std::uint64_t> bytes_in{};
    std::atomic<std::uint64_t> bytes_out{};
    // Watchers cut: their client did not take what it was sent; their HTTP thread fell behind.
    std::atomic<std::uint64_t> watches_cut{};
    std::atomic<std::uint64_t> watches_overrun{};
    // When a client last confirmed a backup, in seconds since 1970, or 0.
    std::atomic<std::uint64_t> backup_ended_at{};

private:
    std::vector<std::array<std::atomic<std::uint64_t>, http_statuses.size()>> answers_;
    Histogram durations_{};
    std::vector<Histogram> work_;
    std::vector<Histogram> waits_;
};

}  // namespace gavel::api
