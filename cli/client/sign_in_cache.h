#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <string>

#include "cli/common/boot_clock.h"

namespace gavel::cli {

// Holds the access token that a JWT was exchanged for, and decides when to exchange again. It never
// blocks, so that an exchange with a frozen member cannot delay another thread's keep-alive.
// Credentials owns it, and any thread may use it.
class SignInCache {
public:
    struct Token {
        std::string secret{};
        // From this time on, the token should be replaced.
        BootClock::time_point renew_at = BootClock::time_point::max();
    };

    // Returns whether the caller must sign in with this JWT now. While the current token is valid,
    // only one caller gets true, and the next one only after a pause.
    bool claim_exchange(const std::string& jwt, BootClock::time_point now);
    // `sent` is the time of the request, which errs towards an early renewal.
    void store(std::string secret, BootClock::time_point sent, std::chrono::milliseconds lifetime);
    // Discards a token that a member has rejected, unless it has been replaced already.
    void discard(const std::string& secret);
    // The token may have expired here. Only a member can tell, because its lifetime does not
    // elapse while the cluster has no leader.
    std::optional<Token> current() const;

private:
    mutable std::mutex mutex_;
    std::optional<Token> token_;
    BootClock::time_point expires_at_{};
    std::string latest_jwt_;
};

}  // namespace gavel::cli
