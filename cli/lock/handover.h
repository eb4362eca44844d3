#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/arguments/author.h"
#include "cli/client/client.h"
#include "cli/context.h"

// A command that takes locks from another client asks that client to stop, and waits until the
// locks have passed on. The holder detects a break, and reports who made it.
namespace gavel::cli {

class Command;

struct EndingOptions {
    bool immediately = false;
    Note note{};
};

// Adds --immediately, --reason and --author.
void add_ending_options(Command& command, EndingOptions& options);

// Returns the query that makes a DELETE of a lock or a session that of a third party.
std::string force_query(const Context& context, const EndingOptions& options);

// Each of these waits for the release or the expiry. If no member responds, it ends the command.
void await_lock_handover(const Context& context, const std::string& lock,
                         const std::string& session, std::optional<std::uint64_t> token,
                         std::uint64_t asked_at);
void await_session_handover(const Context& context, const std::string& session);
// This waits for all sessions that the change at revision `asked_at` has asked to stop.
void await_revoked_sessions(const Context& context, std::uint64_t asked_at);

// Detects that a session no longer holds its lock, and finds out who broke it. `gavel lock` owns
// the detector, and one thread uses it at a time.
class BreakDetector {
public:
    BreakDetector(std::string lock, std::string session, std::uint64_t token);

    // `unknown` means that no member responded in time. `gone` means that the lock is no longer
    // held, and that the history shows no break: it was released, has expired, or is forgotten.
    enum class Status { intact, unknown, gone, broken };

    struct TimeLimits {
        std::chrono::milliseconds per_member{};  // This limits the attempt at one member.
        std::chrono::milliseconds total{};
    };

    // The next check continues at the revision where this one stopped.
    Status check(Client& client, TimeLimits limits);
    // Says who broke the lock and why. It is empty unless a check has found that out.
    const std::string& account() const { return account_; }

private:
    using Deadline = std::chrono::steady_clock::time_point;

    Status read_events(Client& client, std::chrono::milliseconds per_member, Deadline deadline);

    std::string lock_;
    std::string session_;
    std::uint64_t token_;
    std::uint64_t since_;  // There was no break up to this revision.
    bool is_broken_ = false;
    std::string account_{};
};

}  // namespace gavel::cli
