#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/access/auth_context.h"
#include "api/budget.h"
#include "api/http.h"
#include "api/options.h"
#include "api/places.h"
#include "api/query.h"
#include "core/gateway.h"

namespace gavel::api {

class SchemaBook;
class WatchHub;
class Metrics;
class RateLimiter;
class AuthRefresh;
namespace consul {
class Agent;
struct LargeReadLimiter;
}  // namespace consul

using Task = std::function<void()>;

// Cancels its timer when it goes. Let go of on the HTTP thread.
using Timer = std::shared_ptr<void>;

// Where results come back to: one HTTP thread. Tasks run in the order in which they were posted.
class Mailbox {
public:
    virtual ~Mailbox() = default;
    // From any thread. Changes of the state may overtake the task on their way to the WatchHub.
    virtual void post(Task task) = 0;
    // The same, but no change that comes after it is seen before it: for what starts a watch.
    virtual void post_fenced(Task task) = 0;
    // On the HTTP thread only.
    [[nodiscard]] virtual Timer after(std::chrono::milliseconds delay, Task task) = 0;
    // Likewise: long work, through about so many bytes. It comes in no order with other tasks.
    virtual void in_turn(std::size_t bytes, Task task) = 0;
    // Likewise: as Gateway::read(), together with the reads of all requests that have arrived.
    virtual void read_with_others(core::ReadOptions options, core::Query query) = 0;
    // The same for Gateway::submit().
    virtual void submit_with_others(core::Gateway::Submit&& submit) = 0;
};

// What a resource may use, the same for all calls of one HTTP thread.
struct Services {
    core::Gateway& gateway;
    Mailbox& mailbox;
    WatchHub& hub;
    Metrics& metrics;
    Places& waits;    // Requests that wait for a lock or a change.
    Places& watches;  // Event streams.
    Places& backups;  // Copies of the state under way.
    const ServerOptions& options;
    SchemaBook& schemas;
    Budget& answers;
    RateLimiter& rate_limiter;
    AuthRefresh& auth_refresh;
    consul::Agent& agent;
    consul::LargeReadLimiter& large_reads;
};

// One request on its way to its answer. Kept alive by whoever owes the answer; touched on its HTTP
// thread only (the callbacks of the Gateway just carry it through the core thread).
class Call : public std::enable_shared_from_this<Call> {
public:
    explicit Call(const Services& given) : services(given) {}
    virtual ~Call() = default;
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

    // Answers; exactly once. Does nothing when the client has gone.
    virtual void respond(Response response) = 0;
    virtual bool is_gone() const = 0;
    // Behind a trusted proxy, this is the address that the proxy reports.
    virtual std::string client_address() const = 0;

    // Instead of respond(): a stream that goes on until end_stream() or until the client goes.
    struct StreamEvents {
        Task on_gone{};     // Once, later than start_stream(); nothing is called after it.
        Task on_drained{};  // All that was written has left.
        Task on_stalled{};  // The client took nothing for too long, and on_gone follows.
        // May stand between any two pieces and means nothing: sent to see if the client is there.
        std::string_view idle_piece{};
        bool has_own_limit{};  // Of time, for a client that takes nothing.
    };
    virtual void start_stream(Response head, StreamEvents events) = 0;
    // False: the client has not taken what it was sent so far (ServerOptions::stream_bytes_max);
    // this piece was not sent.
    virtual bool write_stream(std::shared_ptr<const std::string> piece) = 0;
    // What was written still leaves.
    virtual void end_stream() = 0;

    // Instead of respond(): dispatches each request as a call of its own, by the same caller, and
    // sends each response as soon as it is ready.
    virtual void run_batch(std::vector<Request> parts) = 0;

    Services services;
    Request request{};
    Parameters parameters{};
    std::string name{};  // Of the lock, key, session or member, from the path, decoded.
    std::string request_id{};
    // What the answer rests on, as Gavel-Revision says: where the latest read or command for it
    // ran, or how far this member had come when the request came. Whoever watches from there misses
    // nothing that the answer does not show.
    std::uint64_t revision{};
    // Of a request with an Idempotency-Key. It is taken early, for a wait lets go of the body.
    std::uint64_t fingerprint{};
    // While it waits for a lock: one of the bounded number of waiting requests. Goes with the
    // answer or the connection, unlike the place in the lock's queue.
    std::shared_ptr<void> waiting{};
    // While it is to wait for a change: what ends that wait. Goes with the answer or the
    // connection.
    std::shared_ptr<void> watching{};
    std::chrono::milliseconds queue_for{};  // See core::Submission.
    std::uint64_t deleted_so_far{};         // By the earlier steps of a recursive delete.
    bool asks_to_wait{};                    // Its time then says nothing about the member.
    bool has_unnamed_events{};              // Of a watch: the data of each event names its kind.
    AuthContext auth{};
    bool is_of_a_stranger{};  // A probe that lacks the TLS or the certificate that others need.
    bool is_in_batch{};       // It cannot wait.
    bool speaks_consul{};     // By the listener that it came to.
    std::size_t route{};      // For route_at(); routes().size() for none.
};
using CallPtr = std::shared_ptr<Call>;

}  // namespace gavel::api
