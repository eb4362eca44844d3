#include "bench/idempotency_keys.h"

#include <algorithm>
#include <random>
#include <string_view>

namespace gavel::bench {

namespace {

std::string random_id() {
    constexpr std::string_view letters =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-";
    thread_local std::mt19937_64 generator = [] {
        std::random_device device;
        std::seed_seq seed{device(), device(), device(), device()};
        return std::mt19937_64(seed);
    }();
    std::string id(22, ' ');
    for (char& letter : id) letter = letters[generator() % letters.size()];
    return id;
}

}  // namespace

IdempotencyKeys::IdempotencyKeys(KeyMode mode) : mode_(mode), client_(random_id()) {}

std::string IdempotencyKeys::next(Clock::time_point now) {
    if (mode_ == KeyMode::none) return {};
    first_attempt_ = now;
    const std::string sequence = std::to_string(++sequence_);
    if (mode_ == KeyMode::plain) return client_ + "-" + sequence;
    const std::string nonce = random_id();
    return "gavel-seq." + client_ + "." + sequence + "." + std::to_string(revision_) + "." + nonce;
}

void IdempotencyKeys::observe(std::uint64_t revision) { revision_ = std::max(revision_, revision); }

bool IdempotencyKeys::on_expired(std::uint64_t revision, std::chrono::milliseconds retained,
                                 Clock::time_point now) {
    revision_ = revision;
    return 2 * (now - first_attempt_) < retained;
}

}  // namespace gavel::bench
