#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "bench/gavel_connection.h"

namespace gavel::bench {

// Takes and releases a lock with the requests of the client libraries' default lock. One acquire
// opens its own session and waits briefly. A longer wait continues in that session, or in a new one
// if the member did not queue the request. Deleting the session releases the lock. The owner sends
// the keep-alives.
class GavelLock {
public:
    using Clock = std::chrono::steady_clock;
    // Reports the session of the open acquire. Its lease counts from `sent`.
    using SessionOpened = std::function<void(Clock::time_point sent)>;

    GavelLock(GavelConnection& connection, std::chrono::milliseconds ttl,
              SessionOpened session_opened = nullptr);

    // `fields` are further members of the JSON body, each followed by a comma.
    void acquire(std::string path, std::string fields, GavelConnection::Replied replied);
    // This also cleans up after a failed acquire that left a session.
    void release(GavelConnection::Replied replied);

    // Returns an empty string if there is no session.
    const std::string& session() const { return session_; }
    // Returns whether the latest acquire found the lock held.
    bool was_contended() const { return was_contended_; }

private:
    void acquire_in_one_request();
    void open_session();
    void adopt_session(std::string_view id, Clock::time_point sent);
    void acquire_in_session();
    void finish(const Reply& reply);

    GavelConnection& connection_;
    std::string ttl_;
    SessionOpened session_opened_;
    bool has_one_request_locks_{true};  // This is false below format level 8.
    std::string path_;
    std::string fields_;
    std::string session_;
    bool was_contended_{};
    std::chrono::milliseconds round_trip_{};
    GavelConnection::Replied replied_;
};

}  // namespace gavel::bench
