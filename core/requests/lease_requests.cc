#include "core/requests/lease_requests.h"

#include <chrono>
#include <utility>

#include "base/invariant.h"

namespace gavel::core {
namespace {

using paxos::MemberId;
using statemachine::Denied;
using KeepAliveVerdict = proto::KeepAliveAnswer::Verdict;

KeepAliveResult result_of(const proto::KeepAliveAnswer& answer) {
    if (answer.verdict == KeepAliveVerdict::unproved) return Denied{Denied::Why::unproved};
    if (answer.verdict == KeepAliveVerdict::no_sessions) return Denied{Denied::Why::no_sessions};
    if (answer.verdict == KeepAliveVerdict::not_owner) return Denied{Denied::Why::not_owner};
    return KeptAlive{answer.verdict == KeepAliveVerdict::kept,
                     std::chrono::milliseconds(answer.expires_in), answer.leader_start};
}

KeepAliveVerdict verdict_of(const Denied& denied) {
    if (denied.why == Denied::Why::unproved) return KeepAliveVerdict::unproved;
    if (denied.why == Denied::Why::not_owner) return KeepAliveVerdict::not_owner;
    return KeepAliveVerdict::no_sessions;
}

}  // namespace

template <class Message>
void LeaseRequests::deliver(MemberId to, Message message) {
    if (to == context_.self()) {
        receive(to, std::move(message));
    } else {
        turn_.send(to, std::move(message));
    }
}

void LeaseRequests::keep_alive(std::uint64_t ticket, statemachine::SessionId session,
                               std::uint64_t timeout_ms, statemachine::Caller caller) {
    if (own_keep_alives_.size() >= context_.config.limits.keep_alives) {
        turn_.answers.emplace_back(Turn::KeptAlive{ticket, Failure{Failure::Kind::overloaded}});
        return;
    }
    OwnKeepAlive& own = own_keep_alives_[++last_number_];
    own = {.ticket = ticket,
           .session = session,
           .received_at = context_.now,
           .deadline = context_.now + timeout_ms,
           .caller = std::move(caller)};
    dispatch(last_number_, own);
}

void LeaseRequests::dispatch(std::uint64_t number, OwnKeepAlive& own) {
    const MemberId leader = context_.replica.leader();
    if (!leader) return;
    own.last_sent = context_.now;
    deliver(leader, proto::KeepAlive{number, own.session, own.caller});
}

// A query is sent only once, because its client prefers no figure to a late one.
void LeaseRequests::query(std::uint64_t ticket, std::vector<statemachine::SessionId> sessions,
                          std::uint64_t timeout_ms) {
    if (!context_.hears_leader() || own_queries_.size() >= context_.config.limits.lease_questions ||
        sessions.size() > proto::leases_max) {
        turn_.answers.emplace_back(Turn::Leases{ticket, {}});
        return;
    }
    own_queries_[++last_number_] = {ticket, context_.now + timeout_ms};
    deliver(context_.replica.leader(), proto::LeasesAsk{last_number_, std::move(sessions)});
}

void LeaseRequests::receive(MemberId, const proto::KeepAliveAnswer& answer) {
    if (answer.verdict == KeepAliveVerdict::not_leader) return;  // The next leader gets it again.
    const auto own = own_keep_alives_.extract(answer.number);
    if (own.empty()) return;
    turn_.answers.emplace_back(Turn::KeptAlive{own.mapped().ticket, result_of(answer)});
}

void LeaseRequests::receive(MemberId, const proto::LeasesAnswer& answer) {
    const auto own = own_queries_.extract(answer.number);
    if (own.empty()) return;
    Leases leases;
    for (const auto& lease : answer.leases) {
        leases.emplace(lease.session, std::chrono::milliseconds(lease.expires_in));
    }
    turn_.answers.emplace_back(Turn::Leases{own.mapped().ticket, std::move(leases)});
}

void LeaseRequests::on_new_leader() {
    for (auto& [number, own] : own_keep_alives_) own.last_sent = {};
}

void LeaseRequests::resend() {
    constexpr std::uint64_t resend_ms = 200;
    // A response from this member itself arrives at once, and may erase the entry.
    for (auto next = own_keep_alives_.begin(); next != own_keep_alives_.end();) {
        auto& [number, own] = *next++;
        if (context_.now - own.last_sent >= resend_ms) dispatch(number, own);
    }
}

void LeaseRequests::expire(const Expiry& expiry) {
    std::erase_if(own_keep_alives_, [&](const auto& entry) {
        const OwnKeepAlive& own = entry.second;
        if (!expiry.is_past(own.deadline) && !expiry.is_hopeless(own.received_at)) return false;
        turn_.answers.emplace_back(Turn::KeptAlive{own.ticket, expiry.unconfirmed()});
        return true;
    });
    std::erase_if(own_queries_, [&](const auto& entry) {
        if (!expiry.is_past(entry.second.deadline)) return false;
        turn_.answers.emplace_back(Turn::Leases{entry.second.ticket, {}});
        return true;
    });
}

void LeaseRequests::receive(MemberId from, const proto::KeepAlive& request) {
    const bool is_leader = context_.term.is_established();
    // A slow disk may delay the response, so the session is renewed now as well. A later expiry is
    // always safe.
    if (is_leader && !context_.machine.denial_of_keep_alive(request.caller, request.session)) {
        timers_.renew(request.session);
    }
    if (!is_leader || keep_alives_.size() >= context_.config.limits.keep_alives) {
        return deliver(from, proto::KeepAliveAnswer{request.number, KeepAliveVerdict::not_leader});
    }
    keep_alives_[reads_.request_confirmation()] = {from, request};
}

void LeaseRequests::receive(MemberId from, proto::LeasesAsk request) {
    if (!context_.term.is_established() ||
        queries_.size() >= context_.config.limits.lease_questions) {
        return deliver(from, proto::LeasesAnswer{.number = request.number});
    }
    queries_[reads_.request_confirmation()] = {from, std::move(request)};
}

bool LeaseRequests::on_confirmed(const paxos::ReadConfirmed& confirmed) {
    if (!keep_alives_.contains(confirmed.read) && !queries_.contains(confirmed.read)) return false;
    confirmed_at_.emplace(confirmed.index.number, confirmed.read);
    return true;
}

void LeaseRequests::serve_confirmed() {
    while (!confirmed_at_.empty() &&
           confirmed_at_.begin()->first <= context_.machine.slot().number) {
        const std::uint64_t id = confirmed_at_.extract(confirmed_at_.begin()).mapped();
        if (const auto renewal = keep_alives_.extract(id)) {
            deliver(renewal.mapped().from, renew(renewal.mapped().request));
        } else if (const auto lookup = queries_.extract(id)) {
            deliver(lookup.mapped().from, look_up(lookup.mapped().request));
        }
    }
}

proto::KeepAliveAnswer LeaseRequests::renew(const proto::KeepAlive& request) {
    if (const auto denied =
            context_.machine.denial_of_keep_alive(request.caller, request.session)) {
        return {.number = request.number, .verdict = verdict_of(*denied)};
    }
    const auto ttl = timers_.renew(request.session);
    if (!ttl) return {.number = request.number, .verdict = KeepAliveVerdict::not_found};
    return {.number = request.number,
            .verdict = KeepAliveVerdict::kept,
            .expires_in = *ttl,
            .leader_start = context_.globals().leader_start};
}

proto::LeasesAnswer LeaseRequests::look_up(const proto::LeasesAsk& request) const {
    proto::LeasesAnswer answer{.number = request.number};
    for (const auto session : request.sessions) {
        if (const auto left = timers_.expires_in(session))
            answer.leases.push_back({session, *left});
    }
    return answer;
}

void LeaseRequests::on_term_ended() {
    for (const auto& [id, renewal] : keep_alives_) reads_.cancel_confirmation(id);
    keep_alives_.clear();
    for (const auto& [id, lookup] : std::exchange(queries_, {})) {
        reads_.cancel_confirmation(id);
        deliver(lookup.from, proto::LeasesAnswer{.number = lookup.request.number});
    }
    confirmed_at_.clear();
}

void LeaseRequests::check_invariants() const {
    const std::size_t most = context_.config.limits.lease_questions;
    invariant(own_queries_.size() <= most && queries_.size() <= most,
              "questions about leases are bounded");
}

}  // namespace gavel::core
