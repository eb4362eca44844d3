#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "cli/client/sse.h"
#include "cli/client/watch_limits.h"

namespace gavel::cli {

// Chooses what a WatchStream requests, and receives its events. The functions run within the HTTP
// client, so they must not throw.
class WatchListener {
public:
    struct Request {
        std::string target{};
        std::optional<EventId> resume_after{};
    };

    virtual ~WatchListener() = default;

    // This is called before each connection.
    virtual Request begin_stream() = 0;
    // The stream that has just opened omits what the caller may not read.
    virtual void on_partial() = 0;
    // Returns false to close the stream. Another one follows unless is_finished().
    virtual bool on_event(SseEvent event) = 0;
    // All events that have arrived so far were passed to on_event().
    virtual void on_drained() = 0;
    // Receives a message for people, such as the report of an outage.
    virtual void on_notice(const std::string& notice) = 0;
    virtual bool is_finished() const = 0;
};

// Keeps a watch connected: it opens one stream after the other, moves between the members, and
// reports outages. Used by one thread.
class WatchStream {
public:
    WatchStream(const std::vector<Endpoint>& endpoints, int interrupt_fd, WatchListener& listener)
        : client_(endpoints, interrupt_fd), limits_(endpoints.size()), listener_(listener) {}

    // Returns nothing when the listener has finished. Otherwise it returns an interrupt, a refusal,
    // or the failure of a whole round of the endpoints before any stream has opened.
    std::optional<Failure> run();

    // The listener calls this for a bookmark that is not part of a snapshot.
    void on_caught_up() { limits_.on_caught_up(); }
    const Client& client() const { return client_; }

private:
    struct Outage {
        std::chrono::steady_clock::time_point began;
        bool is_reported;
    };

    Result<HttpResponse, Failure> follow(const std::string& parameters);
    void report_outage(const Failure& failure);
    void report_contact();

    Client client_;
    WatchLimits limits_;
    WatchListener& listener_;
    std::optional<Outage> outage_{};
    std::vector<std::string> reported_mismatches_{};
    bool has_received_ = false;  // This is about the latest stream.
};

}  // namespace gavel::cli
