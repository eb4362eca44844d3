#pragma once

#include <functional>

#include "api/call.h"
#include "api/consul/messages.h"
#include "api/server/pacing.h"
#include "core/watch/watch_filter.h"
#include "statemachine/machine.h"

// This file implements Consul's blocking queries: reads that wait until their result has changed
// since an index.
namespace gavel::api::consul {

struct Indexes {
    statemachine::Revision reported{};  // This is sent as X-Consul-Index, and never decreases.
    // The result has not changed since this index, which is at most `reported`.
    statemachine::Revision changed{};
};

struct ResponseSink {
    std::function<void(Response)> send{};  // This adds the index and sends the response.
    // This is called instead if the response budget is exhausted. If it is unset, the response
    // waits.
    std::function<void()> on_budget_exhausted{};
};
// A responder runs on the HTTP thread.
using Responder = std::function<void(const CallPtr& call, const ResponseSink& sink)>;

// Describes one blocking query. Its functions run on the core thread.
struct BlockingQuery {
    // A caller without this permission can read nothing of the result, so it may not wait for it,
    // and its index does not follow the result.
    statemachine::Permission needed_to_wait{};
    // These changes can affect the result. If the filter has no names, the state is polled four
    // times a second.
    core::WatchFilter filter{};
    // The entries of a list depend on the caller's rights, so a change of rights raises its index.
    bool is_list = true;
    // If this is unset, the result is never large.
    std::function<bool(const statemachine::Machine&)> is_large{};
    std::function<Indexes(const statemachine::Machine&)> indexes{};
    std::function<Responder(const statemachine::Machine&)> read_result{};
};

// Returns a responder that calls `render`, whose response has roughly `bytes` bytes.
Responder make_responder(std::size_t bytes, std::function<Response(const Call&)> render);

void run_blocking_query(const CallPtr& call, const ReadParameters& read_params,
                        BlockingQuery blocking);

// If the parameters are invalid, this sends the error and returns nothing.
std::optional<ReadParameters> read_parameters_or_fail(const CallPtr& call);
// Consul sends the headers of a blocking query with these errors, too.
void send_query_error(const CallPtr& call, const ErrorReply& error);

// Limits how many blocking queries copy a large tree at once, because one change wakes all of them.
// The others wait here without a copy. Each HTTP thread owns one.
struct LargeReadLimiter {
    static constexpr std::size_t concurrency = 4;

    PermitQueue normal{concurrency};
    // Reads that found the response budget exhausted move here, so that they do not delay the
    // others.
    PermitQueue deferred{concurrency};
};

}  // namespace gavel::api::consul
