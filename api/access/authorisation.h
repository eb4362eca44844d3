#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <vector>

#include "api/call.h"
#include "api/problem.h"

// These functions authenticate and authorise requests on the HTTP thread. They check against this
// member's copy of the access state, so that forbidden writes do not fill the log. The binding
// check happens where a request takes effect: in the state machine for a command, and in query()
// and read() for a read.
namespace gavel::api {

struct Route;

// Initialises `call.auth`. This is the first step of every request. `previous` is the connection's
// previous request, or an empty one.
void authenticate(Call& call, const TransportCredentials& transport, const Request& previous,
                  std::chrono::steady_clock::time_point now);
// Identifies the caller by the current access state. A request that was queued must repeat this.
void identify_caller(Call& call);
using RouteRunner = void (*)(const CallPtr& call, const Route& route);
// Calls `run` if the caller is authorised and within its limits, and otherwise sends an error.
void admit_request(const CallPtr& call, const Route& route, RouteRunner run);

// Replaces the rights that the call requires. Calls `then` if the caller has them, and otherwise
// denies the request.
void require_rights(const CallPtr& call, statemachine::Permissions needs,
                    const std::function<void(const CallPtr&)>& then);
// Replaces the rights that the call requires with those of the command. Returns whether this
// member's access state allows it.
bool precheck_command(Call& call, const statemachine::Command& command);
// Handles a command that failed precheck_command(). Catches up with the leader, and then denies the
// request or calls `then`.
void recheck_command(const CallPtr& call, const statemachine::Command& command,
                     std::function<void(const CallPtr&)> then);
// Runs once the command has an outcome. Returns the problem to respond with if the command was
// denied, or if the caller may no longer see the outcome. It also records an exceeded limit of the
// caller's identity for the audit log.
std::optional<Problem> reauthorise(Call& call, const core::Executed& executed);

// Checks the call against the current access state. A handler that responds long after its query
// needs this.
std::optional<Problem> recheck_access(Call& call);
Problem problem_of(const Call& call, const statemachine::Denied& denied);

// Catches up with the leader before a request is denied, because a lagging member may not know a
// new token or right. Requests share one linearizable read at a time, which bounds the load that
// invalid tokens cause. Each HTTP thread owns one.
class AuthRefresh {
public:
    // The argument is false if no leader confirmed the read in time. The local state must then
    // suffice.
    using Callback = std::function<void(bool is_confirmed)>;

    void refresh(core::Gateway& gateway, Mailbox& mailbox, Callback callback);

private:
    void start_read(core::Gateway& gateway, Mailbox& mailbox);

    // These wait for the next read, because the current one started before they arrived.
    std::vector<Callback> waiting_;
    bool is_reading_{};
};

}  // namespace gavel::api
