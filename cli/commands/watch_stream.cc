#include "cli/commands/watch_stream.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "cli/commands/key_calls.h"

namespace gavel::cli {

namespace {

// An ordinary failover takes less time, and is not worth a message.
constexpr std::chrono::milliseconds reported_outage{2000};
constexpr std::chrono::milliseconds first_watch_pause{50};
constexpr std::chrono::milliseconds longest_watch_pause{2000};

}  // namespace

std::optional<Failure> WatchStream::run() {
    std::size_t refused = 0;  // In a row, each at the next endpoint.
    std::optional<Failure> foreign;
    bool was_open = false;
    auto pause = first_watch_pause;
    for (;;) {
        has_received_ = false;
        const auto answer = with_exact_values(
            "?heartbeat=1s", [this](const std::string& query) { return follow(query.substr(1)); });
        if (listener_.is_finished()) return std::nullopt;
        was_open = was_open || has_received_ || answer;
        if (!answer) {
            const Failure& failure = answer.error();
            if (failure.code == "interrupted" || !failure.retryable) return failure;
            if (failure.is_foreign) foreign = failure;
            refused = failure.met_no_member() ? refused + 1 : 0;
            // Unlike an outage, a mismatch does not pass by itself.
            if (was_open && failure.mismatch != Failure::Mismatch::none &&
                !std::ranges::contains(reported_mismatches_, failure.detail)) {
                reported_mismatches_.push_back(failure.detail);
                listener_.on_notice(failure.detail + "; retrying");
            }
            // Once it has worked it goes on trying for ever: the cluster will be back.
            if (!was_open && refused >= client_.round_length()) return foreign.value_or(failure);
            report_outage(failure);
        } else {
            // A member that lags behind, or cuts who is slow, ends its streams in good order,
            // and would end the next one, too.
            client_.use_next_endpoint();
        }
        pause = has_received_ ? first_watch_pause : std::min(pause * 2, longest_watch_pause);
        if (!client_.pause(pause)) return Failure{.code = "interrupted"};
    }
}

Result<HttpResponse, Failure> WatchStream::follow(const std::string& parameters) {
    const WatchListener::Request request = listener_.begin_stream();
    Call call{.target = request.target + '&' + parameters,
              .attempt_limit = limits_.silence(),
              .header_limit = limits_.opening()};
    call.on_open = [this] { limits_.on_open(); };
    call.on_partial = [this] { listener_.on_partial(); };
    call.headers.emplace_back("Accept", "text/event-stream");
    if (request.resume_after)
        call.headers.emplace_back("Last-Event-ID", request.resume_after->text);
    SseParser parser;
    const auto began = std::chrono::steady_clock::now();
    auto answer = client_.stream(call, [&](std::string_view piece) {
        has_received_ = true;
        for (auto& event : parser.feed(piece)) {
            // A member that cannot serve the watch yet opens a stream, too, but sends no event.
            report_contact();
            if (!listener_.on_event(std::move(event))) return false;
        }
        listener_.on_drained();
        return !listener_.is_finished() && !parser.too_long();
    });
    listener_.on_drained();
    limits_.on_end(std::chrono::steady_clock::now() - began,
                   !answer && answer.error().code == "timed-out");
    return answer;
}

void WatchStream::report_outage(const Failure& failure) {
    const auto now = std::chrono::steady_clock::now();
    if (!outage_) outage_ = Outage{.began = now, .is_reported = false};
    // A timeout has already lasted long enough.
    const bool is_long = failure.code == "timed-out" || now - outage_->began >= reported_outage;
    if (is_long && !std::exchange(outage_->is_reported, true))
        listener_.on_notice("lost contact with the cluster: " + describe(failure) + "; retrying");
}

void WatchStream::report_contact() {
    if (outage_ && outage_->is_reported)
        listener_.on_notice("regained contact with the cluster through " + client_.present().url());
    outage_.reset();
}

}  // namespace gavel::cli
