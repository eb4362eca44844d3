#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "net/turns.h"

namespace gavel::net {

struct DialOptions {
    std::vector<Address> addresses{};  // Of one party, the most likely first.
    std::chrono::milliseconds lookup_limit{2'000};
    std::chrono::milliseconds connect_limit{2'000};  // For each numeric address.
    std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::time_point::max();
    // A lookup is waited for until it is so old. Then the name's last addresses are used.
    std::chrono::milliseconds fresh_within{50};
    // The next address is tried when the others have failed, or after so long (RFC 8305, section
    // 5).
    std::chrono::milliseconds stagger{250};
    // Each address is tried anew so often. The kernel would repeat a lost SYN only after a second.
    std::optional<std::chrono::milliseconds> again{};
    std::optional<Address> decisive{};  // Numeric. A refusal there is the outcome, at once.
    // May drop and reorder the numeric addresses, each time that they are looked at.
    std::function<void(std::vector<Address>&)> arrange{};
    Turns* turns{};  // Orders the addresses; each that is tried is put last there.
};

struct Dialled {
    boost::asio::ip::tcp::socket socket;
    Address at{};  // Numeric.
};

struct DialFailure {
    enum class Kind : std::uint8_t {
        no_address,   // Nothing was tried: the lookup failed, or `arrange` left nothing.
        lookup_late,  // The lookup goes on, and may give the next attempt a better address.
        refused,      // At every address.
        unreachable,
    };
    Kind kind{};
    std::string why{};  // Empty only where `arrange` left nothing.
};

using DialResult = Result<Dialled, DialFailure>;

// Connects to whichever address answers first. `done` is called once, later, on the thread that
// runs `io`, unless the returned object has gone by then.
[[nodiscard]] std::shared_ptr<void> dial(boost::asio::io_context& io, DialOptions options,
                                         std::function<void(DialResult)> done);

}  // namespace gavel::net
