#pragma once

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"

// Resolves the name of a peer, and connects to it.
namespace gavel::net {

struct Resolution {
    // The IP addresses are in the resolver's order. They are kept while the DNS server fails or
    // does not respond.
    std::vector<Address> addresses{};
    std::string error{};  // This says why the last lookup found no address.
    bool is_pending{};    // A lookup is in progress.
    std::chrono::steady_clock::time_point started_at{};  // The last lookup started at this time.
};

// These two use the process's DNS cache, from any thread. The system's resolver blocks and cannot
// be interrupted, so each name is looked up on a detached thread. look_up() starts a lookup, unless
// one is in progress or finished within the last second.
void look_up(const Address& address);
Resolution resolution_of(const Address& address);

// Remembers which IP addresses to try last. One name may resolve to several members, and a member
// that accepts connections may be unable to serve, so an address that failed is tried last the next
// time. It may be used from any thread.
class AddressRotation {
public:
    void demote(const Address& ip) {
        const std::lock_guard lock(mutex_);
        std::erase(demoted_, ip);
        demoted_.push_back(ip);
        if (demoted_.size() > demoted_max) demoted_.pop_front();
    }

    void restore(const Address& ip) {
        const std::lock_guard lock(mutex_);
        std::erase(demoted_, ip);
    }

    void reorder(std::vector<Address>& ips) const {
        const std::lock_guard lock(mutex_);
        for (const Address& address : demoted_) {
            if (std::erase(ips, address) > 0) ips.push_back(address);
        }
    }

private:
    static constexpr std::size_t demoted_max = 64;
    mutable std::mutex mutex_{};
    std::deque<Address> demoted_{};
};

struct DialOptions {
    std::vector<Address> addresses{};  // All addresses belong to one peer. The likeliest is first.
    std::chrono::milliseconds lookup_limit{2'000};
    std::chrono::milliseconds connect_limit{2'000};  // This applies to each IP address.
    std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::time_point::max();
    // The dial waits for a DNS lookup until it is this old. Then it uses the cached addresses.
    std::chrono::milliseconds fresh_within{50};
    // The next address is tried when the others have failed, or after this delay (RFC 8305, section
    // 5).
    std::chrono::milliseconds stagger{250};
    // Each address is retried at this interval, because the kernel would resend a lost SYN only
    // after a second.
    std::optional<std::chrono::milliseconds> retry_interval{};
    // If this IP address refuses the connection, the dial fails at once.
    std::optional<Address> authoritative{};
    // This function may remove and reorder the IP addresses. It is called each time they are
    // polled.
    std::function<void(std::vector<Address>&)> filter{};
    // The rotation orders the addresses. Each address that is tried is demoted in it.
    AddressRotation* rotation{};
};

struct Dialled {
    boost::asio::ip::tcp::socket socket;
    Address at{};  // This is an IP address, not a name.
};

struct DialFailure {
    enum class Kind : std::uint8_t {
        no_address,   // Nothing was tried, because the lookup failed or `filter` left no address.
        lookup_late,  // The lookup continues, and may give the next attempt a better address.
        refused,      // Every address refused the connection.
        unreachable,
    };
    Kind kind{};
    std::string why{};  // It is empty only if `filter` left no address.
};

using DialResult = Result<Dialled, DialFailure>;

// Connects to the address that responds first. `done` is called once, later, on the thread that
// runs `io`. Destroying the returned object cancels the dial, and `done` is then not called.
[[nodiscard]] std::shared_ptr<void> dial(boost::asio::io_context& io, DialOptions options,
                                         std::function<void(DialResult)> done);

}  // namespace gavel::net
