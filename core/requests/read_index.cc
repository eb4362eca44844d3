#include "core/requests/read_index.h"

#include <algorithm>

namespace gavel::core {

std::uint64_t ReadIndex::request_confirmation() {
    replica_.step(paxos::ReadRequest{++last_id_});
    return last_id_;
}

void ReadIndex::cancel_confirmation(std::uint64_t id) { replica_.step(paxos::ReadGivenUp{id}); }

void ReadIndex::fail(std::uint64_t ticket, Failure failure) {
    turn_.answers.emplace_back(Turn::ReadReady{ticket, failure});
}

void ReadIndex::add(std::uint64_t ticket, const ReadOptions& options) {
    if (unconfirmed_.size() + ready_at_.size() >= context_.config.limits.reads) {
        return fail(ticket, {Failure::Kind::overloaded});
    }
    if (context_.has_left() && (!options.stale || options.watches)) {
        return fail(ticket, {Failure::Kind::shutting_down});
    }
    const Read read{ticket, options.min_revision, context_.now,
                    deadline_after(context_.now, options.timeout)};
    if (options.stale) {
        ready_at_.emplace(options.min_revision, read);
    } else {
        unconfirmed_.emplace_hint(unconfirmed_.end(), request_confirmation(), read);
    }
}

void ReadIndex::on_confirmed(const paxos::ReadConfirmed& confirmed) {
    const auto read = unconfirmed_.find(confirmed.read);
    if (read == unconfirmed_.end()) return;  // The read has timed out.
    read->second.confirmed = true;
    ready_at_.emplace_hint(
        ready_at_.end(), std::max(confirmed.index.number, read->second.min_revision), read->second);
    unconfirmed_.erase(read);
}

// An index may point at a proposal that only its leader knew. Under another leader that slot may
// never be reached.
void ReadIndex::on_new_leader() {
    const auto known = replica_.known_chosen().number;
    std::erase_if(ready_at_, [&](const auto& entry) {
        const Read& read = entry.second;
        if (!read.confirmed || entry.first <= std::max(known, read.min_revision)) return false;
        unconfirmed_.emplace(request_confirmation(), read);
        return true;
    });
}

void ReadIndex::serve_ready() {
    while (!ready_at_.empty() && ready_at_.begin()->first <= context_.machine.applied()) {
        ++served_;
        turn_.answers.emplace_back(Turn::ReadReady{ready_at_.begin()->second.ticket, {}});
        ready_at_.erase(ready_at_.begin());
    }
}

void ReadIndex::expire(const Expiry& expiry) {
    std::erase_if(unconfirmed_, [&](const auto& entry) {
        const Read& read = entry.second;
        if (!expiry.is_past(read.deadline) && !expiry.is_hopeless(read.received_at)) return false;
        fail(read.ticket, expiry.unconfirmed());
        cancel_confirmation(entry.first);
        return true;
    });
    const statemachine::Revision applied = context_.machine.applied();
    std::erase_if(ready_at_, [&](const auto& entry) {
        // This read is served at the end of the turn, even if its timeout is zero.
        if (entry.first <= applied) return false;
        const Read& read = entry.second;
        // A stopping member may never reach the revision, but another member can wait for it.
        const bool is_abandoned =
            expiry.has_left || (context_.health.shutting_down && read.min_revision > applied);
        if (!expiry.is_past(read.deadline) && !is_abandoned) return false;
        fail(read.ticket, {is_abandoned ? Failure::Kind::shutting_down : Failure::Kind::timed_out});
        return true;
    });
}

}  // namespace gavel::core
