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
    if (unconfirmed_.size() + awaiting_slot_.size() + awaiting_revision_.size() >=
        context_.config.limits.reads) {
        return fail(ticket, {Failure::Kind::overloaded});
    }
    if (context_.has_left() && (!options.stale || options.watches)) {
        return fail(ticket, {Failure::Kind::shutting_down});
    }
    const Read read{ticket, options.min_revision, context_.now,
                    deadline_after(context_.now, options.timeout)};
    if (options.stale) {
        awaiting_revision_.emplace(options.min_revision, read);
    } else {
        unconfirmed_.emplace_hint(unconfirmed_.end(), request_confirmation(), read);
    }
}

void ReadIndex::on_confirmed(const paxos::ReadConfirmed& confirmed) {
    const auto read = unconfirmed_.find(confirmed.read);
    if (read == unconfirmed_.end()) return;  // The read has timed out.
    awaiting_slot_.emplace_hint(awaiting_slot_.end(), confirmed.index, read->second);
    unconfirmed_.erase(read);
}

// An index may point at a proposal that only its leader knew. Under another leader that slot may
// never be reached.
void ReadIndex::on_new_leader() {
    std::erase_if(awaiting_slot_, [&](const auto& entry) {
        if (entry.first <= replica_.known_chosen()) return false;
        unconfirmed_.emplace(request_confirmation(), entry.second);
        return true;
    });
}

void ReadIndex::serve_ready() {
    const auto serve_through = [this](auto& reads, auto reached) {
        while (!reads.empty() && reads.begin()->first <= reached)
            serve(reads.extract(reads.begin()).mapped());
    };
    serve_through(awaiting_slot_, context_.machine.slot());
    serve_through(awaiting_revision_, context_.machine.revision());
}

void ReadIndex::serve(const Read& read) {
    if (read.min_revision > context_.machine.revision()) {
        awaiting_revision_.emplace(read.min_revision, read);
        return;
    }
    ++served_;
    turn_.answers.emplace_back(Turn::ReadReady{read.ticket, {}});
}

void ReadIndex::expire(const Expiry& expiry) {
    std::erase_if(unconfirmed_, [&](const auto& entry) {
        const Read& read = entry.second;
        if (!expiry.is_past(read.deadline) && !expiry.is_hopeless(read.received_at)) return false;
        fail(read.ticket, expiry.unconfirmed());
        cancel_confirmation(entry.first);
        return true;
    });
    const statemachine::Revision applied = context_.machine.revision();
    const auto expires = [&](const Read& read) {
        // A stopping member may never reach the revision, but another member can wait for it.
        const bool is_abandoned =
            expiry.has_left || (context_.health.shutting_down && read.min_revision > applied);
        if (!expiry.is_past(read.deadline) && !is_abandoned) return false;
        fail(read.ticket, {is_abandoned ? Failure::Kind::shutting_down : Failure::Kind::timed_out});
        return true;
    };
    // The others are served at the end of the turn, even if their timeout is zero.
    std::erase_if(awaiting_slot_, [&](const auto& entry) {
        return entry.first > context_.machine.slot() && expires(entry.second);
    });
    std::erase_if(awaiting_revision_, [&](const auto& entry) {
        return entry.first > applied && expires(entry.second);
    });
}

}  // namespace gavel::core
