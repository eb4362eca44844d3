#include "daemon/node/clients.h"

#include <algorithm>
#include <utility>

namespace gavel::daemon {
namespace {

using core::Failure;
using statemachine::Machine;
using Waiting = Clients::Waiting;

constexpr std::chrono::milliseconds rest_max{100};   // The process may have been stopped meanwhile.
constexpr std::uint64_t of_any_state = 1ULL << 63U;  // In a ticket.

core::Query& query_of(Waiting& waiting) {
    if (auto* read = std::get_if<Clients::LargeRead>(&waiting)) return read->query;
    return std::get<core::Query>(waiting);
}

// What an answer of the core is to him who waits for one of that kind.

void tell(Waiting& waiting, core::Turn::Submitted& answer, const Machine&) {
    std::get<std::function<void(core::SubmitResult)>>(waiting)(std::move(answer.result));
}
void tell(Waiting& waiting, core::Turn::ReadReady& answer, const Machine& machine) {
    auto* large = std::get_if<Clients::LargeRead>(&waiting);
    if (large != nullptr && !answer.failure && std::chrono::steady_clock::now() > large->deadline) {
        answer.failure = Failure{Failure::Kind::overloaded};
    }
    query_of(waiting)(answer.failure ? nullptr : &machine, answer.failure);
}
void tell(Waiting& waiting, core::Turn::KeptAlive& answer, const Machine&) {
    std::get<std::function<void(core::KeepAliveResult)>>(waiting)(std::move(answer.result));
}
void tell(Waiting& waiting, core::Turn::Leases& answer, const Machine&) {
    std::get<std::function<void(core::Leases)>>(waiting)(std::move(answer.leases));
}
void tell(Waiting& waiting, core::Turn::HandedOver& answer, const Machine&) {
    std::get<std::function<void(core::HandOverResult)>>(waiting)(std::move(answer.result));
}

// ... and what he is told when none comes.

void give_up(std::function<void(core::SubmitResult)>& done, Failure::Kind) {
    done(Failure{Failure::Kind::outcome_unknown});
}
void give_up(core::Query& query, Failure::Kind why) { query(nullptr, Failure{why}); }
void give_up(Clients::LargeRead& read, Failure::Kind why) { give_up(read.query, why); }
void give_up(std::function<void(core::KeepAliveResult)>& done, Failure::Kind why) {
    done(Failure{why});
}
void give_up(std::function<void(core::Leases)>& done, Failure::Kind) { done({}); }
void give_up(std::function<void(core::HandOverResult)>& done, Failure::Kind why) {
    done(Failure{why});
}

void fail_one(Waiting& waiting, Failure::Kind why) {
    std::visit([why](auto& each) { give_up(each, why); }, waiting);
}

}  // namespace

void Clients::enter(Call call) {
    bool first = false;
    {
        const std::lock_guard lock(mutex_);
        first = inbox_.empty();
        inbox_.push_back(std::move(call));
    }
    if (first) callbacks_.post([this] { call_all(); });
}

void Clients::call_all() {
    std::vector<Call> calls;
    {
        const std::lock_guard lock(mutex_);
        calls.swap(inbox_);
    }
    for (auto& call : calls) call();
    callbacks_.on_entered();
}

std::uint64_t Clients::await(Waiting waiting, bool takes_any_state) {
    const std::uint64_t ticket = ++last_ticket_ | (takes_any_state ? of_any_state : 0);
    waiting_.emplace(ticket, std::move(waiting));
    return ticket;
}

std::uint64_t Clients::await_read(const core::ReadOptions& options, core::Query query,
                                  bool takes_any_state) {
    if (options.large) {
        return await(LargeRead{std::move(query), callbacks_.now() + options.timeout},
                     takes_any_state);
    }
    return await(std::move(query), takes_any_state);
}

void Clients::deliver(core::Turn::Answer&& answer, const Machine& machine) {
    const auto found =
        waiting_.find(std::visit([](const auto& each) { return each.ticket; }, answer));
    if (found == waiting_.end()) return;
    Waiting waiting = std::move(found->second);
    waiting_.erase(found);
    std::visit([&](auto& each) { tell(waiting, each, machine); }, answer);
}

bool Clients::deliver(std::vector<core::Turn::Answer> answers, const Machine& machine,
                      std::chrono::milliseconds reads_time,
                      std::vector<statemachine::Ptr<statemachine::Change>> changes) {
    for (auto& answer : answers) {
        const auto* read = std::get_if<core::Turn::ReadReady>(&answer);
        if (read == nullptr) {
            deliver(std::move(answer), machine);
        } else if (read->failure || !is_large(*read)) {
            reads_.push_back(*read);
        } else if (large_reads_.size() < large_reads_max) {
            large_reads_.push_back(*read);
        } else {
            reads_.push_back({read->ticket, Failure{Failure::Kind::overloaded}});
        }
    }
    publish(std::move(changes));
    const auto end = callbacks_.now() + reads_time;
    serve(reads_, machine, end);
    if (large_reads_.empty()) return reads_.empty();

    const auto began = callbacks_.now();
    if (began < rests_until_) return reads_.empty();
    serve(large_reads_, machine, end);
    const auto ended = callbacks_.now();
    repaid_at_ = std::min(std::max(repaid_at_, began) + 3 * (ended - began), ended + rest_max);
    // Only a tick ends a rest on a quiet member, so shorter ones are saved up.
    if (repaid_at_ - ended >= reads_time) rests_until_ = repaid_at_;
    return reads_.empty() && (large_reads_.empty() || ended < rests_until_);
}

bool Clients::is_large(const core::Turn::ReadReady& read) const {
    const auto found = waiting_.find(read.ticket);
    return found != waiting_.end() && std::holds_alternative<LargeRead>(found->second);
}

void Clients::serve(Reads& reads, const Machine& machine,
                    std::chrono::steady_clock::time_point end) {
    while (!reads.empty()) {
        deliver(reads.front(), machine);
        reads.pop_front();
        if (callbacks_.now() >= end) break;
    }
}

void Clients::fail(Failure::Kind why) {
    reads_.clear();
    large_reads_.clear();
    for (auto& [ticket, waiting] : std::exchange(waiting_, {})) fail_one(waiting, why);
}

void Clients::fail_but_stale_reads(Failure::Kind why) {
    for (auto& [ticket, waiting] : std::exchange(waiting_, {})) {
        if ((ticket & of_any_state) != 0) {
            waiting_.emplace(ticket, std::move(waiting));
        } else {
            fail_one(waiting, why);
        }
    }
}

void Clients::publish(std::vector<statemachine::Ptr<statemachine::Change>> changes) {
    if (changes.empty() || sinks_.empty()) return;
    tell_sinks(std::make_shared<const std::vector<statemachine::Ptr<statemachine::Change>>>(
        std::move(changes)));
}

void Clients::tell_sinks(const Changes& changes) {
    std::erase_if(sinks_, [&](const auto& weak) {
        const auto sink = weak.lock();
        if (sink) (*sink)(changes);
        return !sink;
    });
}

}  // namespace gavel::daemon
