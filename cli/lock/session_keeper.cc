#include "cli/lock/session_keeper.h"

#include <sys/eventfd.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/hex.h"
#include "cli/common/json.h"
#include "cli/output/holders.h"
#include "cli/process/signals.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds look_interval{5000};
// No less than a keep-alive gets: where those are confirmed, looks are answered.
constexpr BreakDetector::TimeLimits look_patience{.per_member = milliseconds{3000},
                                                  .total = milliseconds{15'000}};

void raise_event(int fd) { ::eventfd_write(fd, 1); }

// Five attempts fit between a keep-alive that is due and the loss of the lock, so that frozen
// members leave time to ask the others. A short TTL gets fewer, because a response takes time.
milliseconds keep_alive_limit(milliseconds ttl) {
    const auto least = std::clamp(ttl / 6, milliseconds{100}, milliseconds{500});
    return std::clamp(ttl / 12, least, milliseconds{3000});
}

}  // namespace

SessionKeeper::SessionKeeper(std::vector<Endpoint> endpoints, std::string session, milliseconds ttl,
                             BootClock::time_point confirmed)
    : session_(std::move(session)),
      stop_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      news_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      endpoints_(std::move(endpoints)),
      client_(endpoints_, stop_.get()),
      lease_{.ttl = ttl, .confirmed = confirmed} {
    thread_ = start_thread_without_signals([this] { run(); });
}

SessionKeeper::~SessionKeeper() {
    raise_event(stop_.get());
    thread_.join();
    if (looker_.joinable()) looker_.join();
}

Lease SessionKeeper::lease() const {
    const std::lock_guard lock(mutex_);
    return lease_;
}

std::string SessionKeeper::trouble() const {
    const std::lock_guard lock(mutex_);
    return trouble_;
}

void SessionKeeper::take_news() const {
    eventfd_t count = 0;
    ::eventfd_read(news_.get(), &count);
}

void SessionKeeper::run() {
    auto due = lease().keepalive_due();
    for (;;) {
        const auto left = std::chrono::ceil<milliseconds>(due - BootClock::now());
        // A pause does not count the time that the machine sleeps.
        if (!client_.pause(std::clamp(left, milliseconds{0}, milliseconds{500}))) return;
        if (BootClock::now() < due) continue;
        due = keep_alive();
        if (lease().ended) return;
    }
}

void SessionKeeper::look_out_with(BreakDetector& lookout) {
    looker_ = start_thread_without_signals([this, &lookout] { look_out(lookout); });
}

void SessionKeeper::look_out(BreakDetector& lookout) {
    Client client(endpoints_, stop_.get());
    for (auto status = BreakDetector::Status::intact;
         status == BreakDetector::Status::intact || status == BreakDetector::Status::unknown;
         status = lookout.check(client, look_patience)) {
        if (!client.pause(look_interval)) return;
    }
    const std::lock_guard lock(mutex_);
    lease_.broken = true;
    raise_event(news_.get());
}

BootClock::time_point SessionKeeper::keep_alive() {
    const auto ttl = lease().ttl;
    const auto sent = BootClock::now();
    const auto answer =
        client_.attempt({.method = "POST",
                         .target = "/v1/sessions/" + percent_encode(session_) + "/keepalive",
                         .attempt_limit = keep_alive_limit(ttl)});

    const std::lock_guard lock(mutex_);
    if (answer) {
        lease_.confirmed = sent;
        trouble_.clear();
        raise_event(news_.get());
        return lease_.keepalive_due();
    }
    // An owner is never forbidden a session that lives.
    const Failure& failure = answer.error();
    lease_.ended =
        !failure.is_foreign && (failure.code == "session-not-found" || failure.code == "forbidden");
    const auto problem = parse_json(failure.body);
    lease_.asked = lease_.ended && problem.contains("asked_to_let_go");
    if (lease_.asked) {
        const auto& request = problem.at("asked_to_let_go");
        lease_.ended_by = ending_account(request, "ended the session", text_of(request, "reason"));
    }
    trouble_ = describe(failure);
    if (lease_.ended) raise_event(news_.get());
    return sent + std::clamp(ttl / 30, milliseconds{20}, milliseconds{500});
}

}  // namespace gavel::cli
