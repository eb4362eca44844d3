#include "cli/lock/session_keeper.h"

#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "base/hex.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds look_interval{5000};
// No less than a keep-alive gets: where those are confirmed, looks are answered.
constexpr BreakDetector::TimeLimits look_patience{.per_member = milliseconds{3000},
                                                  .total = milliseconds{15'000}};

void raise_event(int fd) { ::eventfd_write(fd, 1); }

// The thread takes no signals: they are for whoever polls for them.
std::thread start_deaf(std::function<void()> work) {
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const auto hear_again = [](sigset_t* mask) { pthread_sigmask(SIG_SETMASK, mask, nullptr); };
    const std::unique_ptr<sigset_t, decltype(hear_again)> deafness(&before, hear_again);
    return std::thread(std::move(work));
}

}  // namespace

SessionKeeper::SessionKeeper(std::vector<Endpoint> endpoints, std::string session, milliseconds ttl,
                             BootClock::time_point confirmed)
    : session_(std::move(session)),
      stop_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      news_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      client_(std::move(endpoints), stop_fd_),
      lease_{.ttl = ttl, .confirmed = confirmed} {
    thread_ = start_deaf([this] { run(); });
}

SessionKeeper::~SessionKeeper() {
    raise_event(stop_fd_);
    thread_.join();
    if (looker_.joinable()) looker_.join();
    ::close(stop_fd_);
    ::close(news_fd_);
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
    ::eventfd_read(news_fd_, &count);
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
    looker_ = start_deaf([this, &lookout] { look_out(lookout); });
}

void SessionKeeper::look_out(BreakDetector& lookout) {
    Client client(client_.endpoints(), stop_fd_);
    do {
        if (!client.pause(look_interval)) return;
    } while (lookout.check(client, look_patience) != BreakDetector::Status::broken);
    const std::lock_guard lock(mutex_);
    lease_.broken = true;
    raise_event(news_fd_);
}

BootClock::time_point SessionKeeper::keep_alive() {
    const auto ttl = lease().ttl;
    const auto sent = BootClock::now();
    // A member that hangs must leave time to ask another one.
    const auto answer = client_.attempt(
        {.method = "POST",
         .target = "/v1/sessions/" + percent_encode(session_) + "/keepalive",
         .attempt_limit = std::clamp(ttl / 6, milliseconds{100}, milliseconds{3000})});

    const std::lock_guard lock(mutex_);
    if (answer) {
        lease_.confirmed = sent;
        trouble_.clear();
        raise_event(news_fd_);
        return lease_.keepalive_due();
    }
    // An owner is never forbidden a session that lives.
    lease_.ended = answer.error().code == "session-not-found" || answer.error().code == "forbidden";
    trouble_ = describe(answer.error());
    if (lease_.ended) raise_event(news_fd_);
    return BootClock::now() + std::clamp(ttl / 30, milliseconds{20}, milliseconds{500});
}

}  // namespace gavel::cli
