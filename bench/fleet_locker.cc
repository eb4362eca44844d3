#include "bench/fleet_locker.h"

#include <algorithm>

namespace gavel::bench {

FleetLocker::FleetLocker(Fleet& fleet, std::size_t index, Plan plan)
    : fleet_(fleet),
      plan_(plan),
      connection_(fleet.connect(index)),
      keep_alive_connection_(fleet.connect(index)),
      lock_(connection_, fleet.options.session_ttl,
            [this](Clock::time_point sent) { renew_lease(sent); }),
      round_timer_(fleet.io),
      keep_alive_timer_(fleet.io),
      due_(plan.first_due) {}

void FleetLocker::await_next_round() {
    const bool is_over = due_ >= fleet_.end || Clock::now() >= fleet_.end;
    phase_ = is_over ? Phase::finished : Phase::idle;
    if (is_over) return;
    round_timer_.expires_at(due_);
    round_timer_.async_wait([this](auto) { acquire(); });
}

void FleetLocker::acquire() {
    phase_ = Phase::acquiring;
    is_lost_ = false;
    lock_.acquire("/v1/locks/bench/" + fleet_.run + "-" + std::to_string(plan_.lock), "",
                  [this](const Reply& reply) { on_acquired(reply); });
}

void FleetLocker::on_acquired(const Reply& reply) {
    if (!reply.ok()) {
        fleet_.record_failure(reply);
        return release();
    }
    token_ = json_number(reply.body, "token");
    phase_ = Phase::confirming;
    hold_if_lease_is_fresh();
}

// The latency counts from when the round was due, so a client that is late hides no pause.
void FleetLocker::hold_if_lease_is_fresh() {
    const auto now = Clock::now();
    if (now - lease_start_ >= fleet_.options.session_ttl / 2) return;
    phase_ = Phase::holding;
    ++fleet_.result.operations;
    Histogram& latency = lock_.was_contended() ? fleet_.contended_acquires : fleet_.result.latency;
    latency.record((now - due_).count());
    fleet_.exclusion.begin_hold(plan_.lock, token_);
    round_timer_.expires_at(std::min(now + plan_.hold, fleet_.end));
    round_timer_.async_wait([this](auto) { end_hold(); });
}

void FleetLocker::end_hold() {
    check_lease();
    if (!is_lost_) fleet_.exclusion.end_hold(plan_.lock);
    release();
}

void FleetLocker::release() {
    const bool was_held = phase_ == Phase::holding;
    phase_ = Phase::releasing;
    keep_alive_timer_.cancel();
    keep_alive_connection_.close();
    due_ += plan_.interval;
    if (lock_.session().empty()) return await_next_round();
    lock_.release([this, was_held, sent = Clock::now()](const Reply& reply) {
        on_released(reply, sent, was_held);
    });
}

void FleetLocker::on_released(const Reply& reply, Clock::time_point sent, bool was_held) {
    if (reply.ok()) {
        fleet_.releases.record((Clock::now() - sent).count());
    } else if (reply.code != "session-not-found") {
        fleet_.result.count_error(reply.status, "release:" + std::string(reply.code));
    } else if (was_held && !is_lost_) {
        ++(reply.was_repeated ? fleet_.ambiguous_releases : fleet_.lost_locks);
    }
    await_next_round();
}

void FleetLocker::renew_lease(Clock::time_point sent) {
    lease_start_ = sent;
    schedule_keep_alive(sent + fleet_.options.session_ttl / 3);
}

void FleetLocker::schedule_keep_alive(Clock::time_point due) {
    keep_alive_timer_.expires_at(due);
    keep_alive_timer_.async_wait([this, session = lock_.session()](auto error) {
        if (error || session != lock_.session()) return;
        const auto limit = fleet_.options.session_ttl / 6;
        keep_alive_connection_.send(
            HttpRequest("POST", "/v1/sessions/" + session + "/keepalive", connection_.host()),
            [this, sent = Clock::now()](const Reply& reply) { on_keep_alive(reply, sent); },
            {limit, limit});
    });
}

void FleetLocker::on_keep_alive(const Reply& reply, Clock::time_point sent) {
    check_lease();
    if (reply.code == "session-not-found") {
        if (phase_ != Phase::confirming) return lose_lock();
        fleet_.record_failure(reply);
        return release();
    }
    if (!reply.ok()) {
        ++fleet_.result.retries[std::string(reply.code)];
        if (phase_ == Phase::confirming && Clock::now() >= fleet_.end) return release();
        return schedule_keep_alive(Clock::now() + fleet_.options.session_ttl / 60);
    }
    ++fleet_.keep_alives;
    const bool lists_locks = !json_field(reply.body, "held_count").empty();
    if (lists_locks && json_number(reply.body, "revision") >= token_ &&
        json_number(reply.body, "token") != token_) {
        lose_lock();
    }
    renew_lease(sent);
    if (phase_ == Phase::confirming) hold_if_lease_is_fresh();
}

void FleetLocker::check_lease() {
    if (Clock::now() - lease_start_ >= fleet_.options.session_ttl * 3 / 4) lose_lock();
}

void FleetLocker::lose_lock() {
    if (phase_ != Phase::holding || is_lost_) return;
    is_lost_ = true;
    ++fleet_.lost_locks;
    fleet_.exclusion.end_hold(plan_.lock);
}

}  // namespace gavel::bench
