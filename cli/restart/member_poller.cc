#include "cli/restart/member_poller.h"

#include <csignal>
#include <utility>
#include <vector>

#include "cli/exit_code.h"

namespace gavel::cli {

bool MemberPoller::poll() {
    const Asked asked = take_survey_of(context_.endpoints, restart_patience).asked.front();
    const bool is_mistaken =
        aborts_if_misaddressed_ && asked.is_misaddressed && last_.status.id == 0;
    if (asked.refuses_caller || is_mistaken)
        throw RestartAborted{context_.fail(asked.error, asked.distinct_code())};
    if (asked.answered()) last_ = asked;
    has_no_listener_ = asked.has_no_listener;
    address_error_ = asked.is_misaddressed ? ": " + asked.cause : "";
    return asked.answered();
}

bool MemberPoller::is_ready_soon() {
    const auto end = std::chrono::steady_clock::now() + restart_patience;
    for (; std::chrono::steady_clock::now() < end; pause()) {
        if (poll() && last_.status.ready) return true;
    }
    return false;
}

void MemberPoller::await_response() {
    for (; !poll(); pause())
        report_wait("no member responds at " + client_.present().url() + address_error_);
}

Result<RestartQueue, Failure> MemberPoller::read_queue(bool with_notes) {
    return read_restart_queue(client_,
                              {.attempt_limit = restart_patience, .patience = restart_patience},
                              false, with_notes ? last_.members : std::vector<KnownMember>());
}

RestartQueue MemberPoller::await_queue() {
    for (;;) {
        auto queue = read_queue();
        if (queue) return *std::move(queue);
        back_off(queue.error());
    }
}

void MemberPoller::pause(std::chrono::milliseconds time) {
    if (!client_.pause(time))
        throw RestartAborted{exit_by_signal(signals_.take().value_or(SIGTERM))};
}

void MemberPoller::back_off(const Failure& failure) {
    pause(std::chrono::milliseconds(0));
    if (failure.status >= 400 && failure.status < 500 && failure.status != 429)
        throw RestartAborted{context_.fail(failure)};
    report_wait(failure.status == 0 && !poll() ? "the member does not respond"
                : failure.status == 429 || failure.status == 507
                    ? failure.code
                    : "the member cannot reach a quorum");
    pause();
}

void MemberPoller::report_wait(const std::string& reason) {
    if (std::exchange(wait_reason_, reason) != reason) context_.say("waiting: " + reason);
}

Result<HttpResponse, Failure> MemberPoller::call_despite_signals(Call call) const {
    call.patience = restart_patience;
    return Client(context_.endpoints).call(call);
}

}  // namespace gavel::cli
