#include "api/watch/stream_confirmer.h"

#include <optional>
#include <utility>

#include "api/call.h"

namespace gavel::api {

void StreamConfirmer::add(std::weak_ptr<Listener> stream, core::Gateway& gateway,
                          Mailbox& mailbox) {
    streams_.push_back(std::move(stream));
    if (next_round_ == nullptr)
        next_round_ = mailbox.after(interval, [&, this] { start_round(gateway, mailbox); });
}

void StreamConfirmer::start_round(core::Gateway& gateway, Mailbox& mailbox) {
    std::erase_if(streams_, [](const std::weak_ptr<Listener>& weak) {
        const auto stream = weak.lock();
        return stream == nullptr || stream->gone();
    });
    next_round_.reset();
    if (streams_.empty()) return;
    next_round_ = mailbox.after(interval, [&, this] { start_round(gateway, mailbox); });

    const auto confirm = [&mailbox, streams = streams_,
                          started = std::chrono::steady_clock::now()](std::uint64_t applied) {
        for (const auto& weak : streams) {
            mailbox.in_turn(0, [weak, started, applied] {
                if (const auto stream = weak.lock()) stream->confirm(started, applied);
            });
        }
    };
    // A read that outlasts an election still confirms its start, so the timeout spans two rounds.
    gateway.read(
        {.timeout = 2 * interval, .watches = true},
        [&mailbox, confirm](const statemachine::Machine* state, std::optional<core::Failure>) {
            if (state == nullptr) return;
            // The changes up to this revision are ahead of the task in the mailbox.
            mailbox.post_fenced([confirm, applied = state->revision()] { confirm(applied); });
        });
}

}  // namespace gavel::api
