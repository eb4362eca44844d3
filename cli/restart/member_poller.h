#pragma once

#include <chrono>
#include <string>

#include "cli/client/client.h"
#include "cli/context.h"
#include "cli/process/signals.h"
#include "cli/survey/restart_queue.h"
#include "cli/survey/survey.h"

namespace gavel::cli {

// This limits one request of a restart. An election takes less.
inline constexpr std::chrono::seconds restart_patience{3};

// This is thrown after a signal, or after a failure that waiting cannot fix.
struct RestartAborted {
    int exit_code;
};

// Polls the member that `gavel restart` restarts. The member is down for a part of the run, so
// every request may fail, and no connection or thread has to outlive the restart. A function that
// polls or waits may throw RestartAborted. The run owns the poller and uses it on the main thread.
class MemberPoller {
public:
    MemberPoller(const Context& context, SignalQueue& signals)
        : context_(context), signals_(signals), client_(context.endpoints, signals.fd()) {}

    // Returns false, and leaves last() unchanged, if the member does not respond.
    bool poll();
    const Asked& last() const { return last_; }
    const std::string& name() const { return last_.status.name; }
    bool is_alone() const { return last_.members.size() == 1; }
    // Returns whether the latest poll found no process at the endpoint.
    bool has_no_listener() const { return has_no_listener_; }
    // If this is set, a wrong address aborts the run unless the member has responded before. The
    // member may be healthy, so a rescue would stop it out of turn.
    void abort_if_misaddressed(bool aborts) { aborts_if_misaddressed_ = aborts; }

    bool is_ready_soon();
    void await_response();
    Result<RestartQueue, Failure> read_queue(bool with_notes = true);
    RestartQueue await_queue();

    void pause(std::chrono::milliseconds time = std::chrono::milliseconds(250));
    // Pauses after a transient failure, and aborts the run after any other.
    void back_off(const Failure& failure);
    // Prints why the run waits, unless that is unchanged.
    void report_wait(const std::string& reason);

    Client& client() { return client_; }
    // A run makes its last calls this way. Without them, a harmless run would look to the others
    // like one that was interrupted.
    Result<HttpResponse, Failure> call_despite_signals(Call call) const;

private:
    const Context& context_;
    SignalQueue& signals_;
    Client client_;
    Asked last_{};
    bool has_no_listener_ = false;
    bool aborts_if_misaddressed_ = false;
    std::string address_error_{};  // This says why the latest poll could not have reached it.
    std::string wait_reason_{};
};

}  // namespace gavel::cli
