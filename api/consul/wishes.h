#pragma once

#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/consul/answers.h"
#include "base/result.h"

// What a request of Consul's API says beside its path and its body.
namespace gavel::api::consul {

inline constexpr std::size_t body_bytes_max = 512U << 10U;

// The query. A flag counts whatever its value, and an unknown name is ignored.
class Wishes {
public:
    explicit Wishes(std::string_view query);

    // Else a part was left out, which may have been a condition.
    bool is_sound() const { return is_sound_; }
    bool has(std::string_view name) const;
    std::string_view value(std::string_view name) const;  // The first; empty if there is none.

    // At most one of these may be given.
    std::optional<Refusal> conflict(std::initializer_list<std::string_view> names) const;

private:
    std::vector<std::pair<std::string, std::string>> given_;
    bool is_sound_ = true;
};

struct ReadWish {
    bool is_stale{};
    statemachine::Revision index{};  // 0: it does not wait.
    std::chrono::milliseconds wait{};
};
Result<ReadWish, Refusal> read_wish(const Call& call, const Wishes& wishes);

std::optional<Refusal> other_datacenter(const Call& call);
std::optional<Refusal> too_large(const Call& call, std::string_view consul_option);

// Header fields that mean nothing in Consul's API, so a client may repeat them. Terraform's
// provider sends two Content-Type fields with each write.
inline constexpr std::array<std::string_view, 2> ignored_fields{"content-type", "idempotency-key"};

// Puts the token where the gate looks for it, and drops what only Gavel's own API heeds.
void adopt(Request& request);
// For logs.
std::string without_token(std::string_view target);

}  // namespace gavel::api::consul
