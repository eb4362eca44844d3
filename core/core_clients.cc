// Core: what its own clients ask of it.

#include <algorithm>

#include "core/core.h"
#include "core/membership/member_plan.h"
#include "core/requests/cost.h"
#include "proto/codec.h"

namespace gavel::core {
namespace {

using Failure;
using paxos::Tick;

constexpr std::uint64_t resend_after_ms = 1'000;
constexpr std::uint64_t keep_alive_again_ms = 200;
// A member that is just being started is back by then, and most clients still listen.
constexpr std::uint64_t held_without_majority_ms = 2'000;

static_assert(Gateway::leases_max <= proto::leases_max);

std::uint64_t ms(std::chrono::milliseconds duration) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(duration.count(), 0));
}

KeepAliveResult result_of(const proto::KeepAliveAnswer& answer) {
    using statemachine::Denied;
    using Verdict = proto::KeepAliveAnswer::Verdict;
    if (answer.verdict == Verdict::unproved) return Denied{Denied::Why::unproved};
    if (answer.verdict == Verdict::no_sessions) return Denied{Denied::Why::no_sessions};
    if (answer.verdict == Verdict::not_owner) return Denied{Denied::Why::not_owner};
    return core::KeptAlive{answer.verdict == Verdict::kept,
                           std::chrono::milliseconds(answer.expires_in), answer.leader_start};
}

}  // namespace

void Core::submit(std::uint64_t ticket, Submission&& submission) {
    const auto acquire = acquire_of(submission.command);
    if (acquire && acquire->wait > 0) absences_.on_arrived(ticket, now_);
    auto lines = lock_line_.lines_for(submission.command, machine_);
    const bool lines_up = !lines.empty();
    std::uint64_t weight = cost_of(submission.command, machine_, submission.caller);
    if (!lines_up) {
        lock_line_.pass_by(ticket, submission.command);
        if (!sluice_.is_heavy(weight)) return send_off(ticket, std::move(submission));
    } else if (weight == 0 || is_bulky_acquire(submission.command)) {
        weight = contended_cost_of(submission.command, machine_);
    }
    AdmissionQueue::Held held{ticket, std::move(submission), now_};
    const auto refused = lines_up ? lock_line_.hold(std::move(lines), weight, std::move(held))
                                  : sluice_.hold(weight, std::move(held));
    for (const auto one : refused) answer(one, Failure{Failure::Kind::overloaded});
    let_heavy_ones_go();
}

void Core::let_heavy_ones_go() {
    while (auto next = lock_line_.let_go(now_)) send_off(next->ticket, std::move(next->submission));
    while (auto next = sluice_.let_go(now_)) send_off(next->ticket, std::move(next->submission));
}

void Core::on_done(std::uint64_t ticket) {
    absences_.on_resolved(ticket);
    lock_line_.on_done(ticket);
    sluice_.on_done(ticket, now_);
}

void Core::send_off(std::uint64_t ticket, Submission&& submission) {
    const auto refuse = [&](Failure::Kind kind) { answer(ticket, Failure{kind}); };
    if (shutting_down_ || has_left()) return refuse(Failure::Kind::shutting_down);
    const bool is_filler = ticket == 0;
    // The window of numbers the state remembers must span everything that is outstanding.
    while (!pending_.empty() &&
           (pending_.size() >= config_.limits.submissions ||
            last_number_ + 1 - pending_.begin()->first >= machine_.limits().request_window)) {
        // A filler may be lost, and must not shut clients out until it is given up.
        if (is_filler || !pending_.begin()->second.is_filler)
            return refuse(Failure::Kind::overloaded);
        pending_.erase(pending_.begin());
    }

    statemachine::DurationMs wait = 0;
    if (const auto acquire = acquire_of(submission.command)) {
        wait = acquire->wait;
        if (wait > 0 && wait_count_ >= config_.limits.waits) {
            return refuse(Failure::Kind::overloaded);
        }
    }
    if (submission.idempotency && machine_.globals().level >= statemachine::sequence_level)
        submission.idempotency->storage_is_low = storage_is_low_;
    const std::uint64_t number = ++last_number_;
    const statemachine::Entry entry{.request = {config_.self.number, config_.boot, number},
                                    .idempotency = std::move(submission.idempotency),
                                    .command = std::move(submission.command),
                                    .caller = std::move(submission.caller)};
    auto bytes = proto::encode_at(machine_.globals().level, entry);
    if (!bytes) return refuse(Failure::Kind::needs_level);
    // A follower would close the connection at each attempt to send it the command.
    if (bytes->size() + proto::stamp_bytes_max > proto::command_bytes_max) {
        return refuse(Failure::Kind::unreadable);
    }
    Bytes encoded(*std::move(bytes));
    // Every member ends at a chosen command that it cannot read, at each restart again.
    if (!proto::decode_entry(encoded.view())) return refuse(Failure::Kind::unreadable);
    Pending& pending = pending_.try_emplace(pending_.end(), number)->second;
    pending = {.ticket = ticket,
               .request = entry.request,
               .entry = std::move(encoded),
               .asked_at = now_,
               .deadline = now_ + ms(submission.timeout) + static_cast<std::uint64_t>(wait),
               .is_filler = is_filler,
               .wait = wait,
               .asker = std::move(submission.asker)};
    dispatch(pending);
}

// Hands the command to the leader, if one is heard; else it leaves when one is. What is sent into
// nothing has an outcome that nobody can tell.
void Core::dispatch(Pending& pending) {
    if (!hears_leader() || pending.is_given_up()) return;
    const paxos::MemberId leader = replica_.leader();
    pending.last_sent = now_;
    if (leader == config_.self) {
        pending.sent = enqueue(pending.request, pending.entry) || pending.sent;
    } else {
        pending.sent = true;
        send(leader, proto::Forward{pending.entry});
    }
}

// What was sent may be lost with a leader or a connection: everything outstanding goes out again
// now and then. The state's request window sees to it that nothing happens twice.
void Core::resend() {
    for (auto& [number, pending] : pending_) {
        // A slow leader would spend a slot on each copy, and a lost filler is replaced anyway.
        const bool is_due = !pending.is_filler && now_ - pending.last_sent >= resend_after_ms;
        if (is_due || !pending.sent) {
            dispatch(pending);
        }
    }
    std::vector<std::uint64_t> unanswered;
    for (const auto& [number, keep_alive] : keep_alives_) {
        if (now_ - keep_alive.last_sent >= keep_alive_again_ms) unanswered.push_back(number);
    }
    for (const std::uint64_t number : unanswered) dispatch_keep_alive(number);
    hand_over_again();
}

void Core::connected(paxos::MemberId peer) {
    // Before any vote or heartbeat: whoever leads or is ready by them has counted this clock.
    tell_standing(peer);
    step(paxos::PeerMet{peer});
    unready_.erase(peer);
    if (peer != replica_.leader()) return;
    // What was sent may have gone with the last connection.
    for (auto& [number, pending] : pending_) pending.last_sent = {};
}

void Core::expire_requests() {
    const bool left = has_left();
    if (!left && now_ - expired_requests_at_ < 50) return;
    expired_requests_at_ = now_;
    const auto has_time = [&](Tick deadline) { return !left && deadline > now_; };
    const bool is_cut_off = lacks_majority();
    const auto is_in_vain = [&](Tick asked_at) {
        return is_cut_off && now_ - asked_at >= held_without_majority_ms;
    };
    const auto unled = left ? Failure::Kind::shutting_down : Failure::Kind::no_leader;

    const bool ends = left || shutting_down_;
    const auto held_up = hears_leader() ? Failure::Kind::overloaded : unled;
    for (const auto& refused : {sluice_.expire(now_, ends), lock_line_.expire(now_, ends)}) {
        for (const auto ticket : refused) {
            answer(ticket, Failure{ends ? Failure::Kind::shutting_down : held_up});
        }
    }
    std::erase_if(pending_, [&](const auto& entry) {
        const Pending& pending = entry.second;
        const bool is_on_its_way = pending.sent && now_ - pending.last_sent < resend_after_ms;
        const bool is_refused = !pending.sent && pending.wait == 0 && is_in_vain(pending.asked_at);
        if (has_time(pending.deadline) && !is_refused && (is_on_its_way || !pending.is_given_up()))
            return false;
        answer(pending.ticket, Failure{pending.sent ? Failure::Kind::outcome_unknown : unled});
        return true;
    });
    for (auto it = waits_.begin(); it != waits_.end();) {
        const auto lapsed = std::erase_if(it->second.waiting, [&](const Wait& wait) {
            if (!left && !wait.is_over(now_)) return false;
            answer(wait.ticket, Failure{Failure::Kind::outcome_unknown});
            return true;
        });
        wait_count_ -= lapsed;
        it = it->second.waiting.empty() ? waits_.erase(it) : std::next(it);
    }
    const Failure late{hears_leader() && !left ? Failure::Kind::timed_out : unled};
    std::erase_if(reads_, [&](const auto& entry) {
        if (has_time(entry.second.deadline) && !is_in_vain(entry.second.asked_at)) return false;
        turn_.answers.emplace_back(Turn::ReadReady{entry.second.ticket, late});
        step(paxos::ReadGivenUp{entry.first});
        return true;
    });
    std::erase_if(ready_at_, [&](const auto& entry) {
        // Served at the end of this turn: who wants no more than what is there has no time to wait.
        if (entry.first <= machine_.applied()) return false;
        const Read& read = entry.second;
        // A revision that this member has not come to may never come: others can wait for it.
        const bool is_left = left || (shutting_down_ && read.min_revision > machine_.applied());
        if (has_time(read.deadline) && !is_left) return false;
        turn_.answers.emplace_back(Turn::ReadReady{
            read.ticket,
            Failure{is_left ? Failure::Kind::shutting_down : Failure::Kind::timed_out}});
        return true;
    });
    std::erase_if(keep_alives_, [&](const auto& entry) {
        if (has_time(entry.second.deadline) && !is_in_vain(entry.second.asked_at)) return false;
        turn_.answers.emplace_back(Turn::KeptAlive{entry.second.ticket, late});
        return true;
    });
    std::erase_if(leases_asks_, [&](const auto& entry) {
        if (has_time(entry.second.deadline)) return false;
        turn_.answers.emplace_back(Turn::Leases{entry.second.ticket, {}});
        return true;
    });
    std::erase_if(hand_overs_, [&](const OwnHandOver& own) {
        if (has_time(own.deadline)) return false;
        turn_.answers.emplace_back(Turn::HandedOver{own.ticket, late});
        return true;
    });
}

// A member knows which of its own requests are open. The leader speaks for one that is silent.
void Core::end_waits_of_the_absent() {
    if (absences_.empty()) return;
    const auto unasked = [this](const statemachine::Waiter& waiter) -> std::optional<Tick> {
        if (waiter.member == config_.self.number)
            return waits_.contains(waiter.place) ? std::nullopt : std::optional(now_);
        const auto contact = contact_.find({waiter.member});
        const Tick heard =
            std::max(led_since_, contact != contact_.end() ? contact->second : Tick{});
        return leader_started_ && now_ - heard > overdue_ms ? std::optional(heard) : std::nullopt;
    };
    for (auto& command : absences_.due(now_, unasked))
        send_off(0, {.command = std::move(command), .timeout = std::chrono::seconds(1)});
}

// ---- Reads --------------------------------------------------------------------------------------

void Core::read(std::uint64_t ticket, const ReadOptions& options) {
    if (reads_.size() + ready_at_.size() >= config_.limits.reads) {
        turn_.answers.emplace_back(Turn::ReadReady{ticket, Failure{Failure::Kind::overloaded}});
        return;
    }
    if (has_left() && (!options.stale || options.watches)) {
        turn_.answers.emplace_back(Turn::ReadReady{ticket, Failure{Failure::Kind::shutting_down}});
        return;
    }
    const Read read{ticket, options.min_revision, now_, now_ + ms(options.timeout)};
    if (options.stale) {
        ready_at_.emplace(std::max<statemachine::Revision>(options.min_revision, 0), read);
        return;
    }
    const std::uint64_t id = next_read_id();
    reads_.emplace_hint(reads_.end(), id, read);
    step(paxos::ReadRequest{id});
}

void Core::on_read_confirmed(const paxos::ReadConfirmed& confirmed) {
    if (confirming_.contains(confirmed.read) || leases_asked_.contains(confirmed.read)) {
        confirmed_at_.emplace(confirmed.index.number, confirmed.read);
        return;
    }
    const auto read = reads_.find(confirmed.read);
    if (read == reads_.end()) return;  // Its time was up.
    read->second.confirmed = true;
    ready_at_.emplace_hint(
        ready_at_.end(), std::max(confirmed.index.number, read->second.min_revision), read->second);
    reads_.erase(read);
}

void Core::on_question_confirmed(std::uint64_t read) {
    if (const auto keep_alive = confirming_.find(read); keep_alive != confirming_.end()) {
        const Confirming confirming = keep_alive->second;
        confirming_.erase(keep_alive);
        confirm_keep_alive(confirming);
    }
    if (const auto asked = leases_asked_.find(read); asked != leases_asked_.end()) {
        answer_leases(asked->second, true);
        leases_asked_.erase(asked);
    }
}

// An index may lie at what its leader had under way and nobody else heard of: it may never be
// reached under another one.
void Core::ask_reads_again() {
    const auto known = replica_.known_chosen().number;
    for (auto it = ready_at_.begin(); it != ready_at_.end();) {
        const auto& [index, read] = *it;
        if (!read.confirmed || index <= std::max(known, read.min_revision)) {
            ++it;
            continue;
        }
        const std::uint64_t id = next_read_id();
        reads_.emplace(id, read);
        step(paxos::ReadRequest{id});
        it = ready_at_.erase(it);
    }
}

void Core::serve_ready_reads() {
    while (!confirmed_at_.empty() && confirmed_at_.begin()->first <= machine_.applied()) {
        on_question_confirmed(confirmed_at_.begin()->second);
        confirmed_at_.erase(confirmed_at_.begin());
    }
    while (!ready_at_.empty() && ready_at_.begin()->first <= machine_.applied()) {
        ++reads_served_;
        turn_.answers.emplace_back(Turn::ReadReady{ready_at_.begin()->second.ticket, {}});
        ready_at_.erase(ready_at_.begin());
    }
}

// ---- Keep-alives --------------------------------------------------------------------------------

void Core::keep_alive(std::uint64_t ticket, statemachine::SessionId session,
                      std::uint64_t timeout_ms, statemachine::Caller caller) {
    if (keep_alives_.size() >= config_.limits.keep_alives) {
        turn_.answers.emplace_back(Turn::KeptAlive{ticket, Failure{Failure::Kind::overloaded}});
        return;
    }
    const std::uint64_t number = ++last_question_;
    keep_alives_[number] = {.ticket = ticket,
                            .session = session,
                            .asked_at = now_,
                            .deadline = now_ + timeout_ms,
                            .caller = std::move(caller)};
    dispatch_keep_alive(number);
}

void Core::dispatch_keep_alive(std::uint64_t number) {
    const paxos::MemberId leader = replica_.leader();
    if (!leader) return;
    auto& own = keep_alives_.at(number);
    own.last_sent = now_;
    const proto::KeepAlive question{number, own.session, own.caller};
    if (leader == config_.self) {
        on(config_.self, question);
    } else {
        send(leader, question);
    }
}

void Core::on(paxos::MemberId, const proto::KeepAliveAnswer& answer) {
    using Verdict = proto::KeepAliveAnswer::Verdict;
    const auto own = keep_alives_.find(answer.number);
    if (own == keep_alives_.end()) return;
    if (answer.verdict == Verdict::not_leader) return;  // Asked again of the next one.
    turn_.answers.emplace_back(Turn::KeptAlive{own->second.ticket, result_of(answer)});
    keep_alives_.erase(own);
}

// ---- Leases -------------------------------------------------------------------------------------

// Asked once: whoever looks at a session would rather do without than wait.
void Core::leases(std::uint64_t ticket, std::vector<statemachine::SessionId> sessions,
                  std::uint64_t timeout_ms) {
    const paxos::MemberId leader = replica_.leader();
    if (!hears_leader() || leases_asks_.size() >= config_.limits.lease_questions ||
        sessions.size() > proto::leases_max) {
        turn_.answers.emplace_back(Turn::Leases{ticket, {}});
        return;
    }
    proto::LeasesAsk ask{++last_question_, std::move(sessions)};
    leases_asks_[ask.number] = {ticket, now_ + timeout_ms};
    if (leader == config_.self) {
        on(config_.self, std::move(ask));
    } else {
        send(leader, std::move(ask));
    }
}

void Core::on(paxos::MemberId, const proto::LeasesAnswer& answer) {
    const auto own = leases_asks_.find(answer.number);
    if (own == leases_asks_.end()) return;
    core::Leases leases;
    for (const auto& lease : answer.leases) {
        leases.emplace(lease.session, std::chrono::milliseconds(lease.expires_in));
    }
    turn_.answers.emplace_back(Turn::Leases{own->second.ticket, std::move(leases)});
    leases_asks_.erase(own);
}

}  // namespace gavel::core
