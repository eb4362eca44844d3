#include "tests/simulation/scenarios/scripted_cluster.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace gavel::scenarios {
namespace {

constexpr std::uint64_t step_ms = 10;
// More rounds than this without time passing mean that the members exchange messages endlessly.
constexpr int rounds_max = 1'000;

}  // namespace

ScriptedCluster::ScriptedCluster(const Options& options) {
    std::vector<statemachine::Member> members;
    const auto add = [&](Id id, statemachine::Role role) {
        members.push_back({.id = id, .name = "n" + std::to_string(id), .role = role});
    };
    for (const Id id : options.voters) add(id, statemachine::Role::voter);
    for (const Id id : options.learners) add(id, statemachine::Role::learner);
    std::ranges::sort(members, {}, &statemachine::Member::id);
    for (const auto& member : members) {
        // The scripts count on slots and ballots that an upgrade of the level would change.
        const core::Core::Config config{.self = {member.id},
                                        .boot = 1,
                                        .seed = member.id,
                                        .elections = options.elections,
                                        .newest_level = statemachine::first_level};
        members_[member.id].core = std::make_unique<core::Core>(
            config, statemachine::Machine(options.limits, options.alpha, members), paxos::Durable{},
            now_, wall_);
    }
}

void ScriptedCluster::run_for(std::uint64_t duration_ms) {
    for (std::uint64_t passed = 0; passed < duration_ms; passed += step_ms) {
        now_ = now_ + step_ms;
        wall_ += step_ms;
        for (auto& [id, member] : members_) {
            if (member.stopped) continue;
            auto& unreported = member.disk.unreported;
            while (!member.frozen && !unreported.empty() && unreported.begin()->first <= now_)
                member.core->on_log_commit(unreported.extract(unreported.begin()).mapped());
            member.core->tick(now_, wall_);
            if (member.seen) {
                member.policy.tick(observe(member));
                member.core->on_overload(member.seen->log_is_overloaded);
            }
            if (!member.has_unsynced) {
                member.core->on_state_durable(member.core->machine().slot());
            }
        }
        settle();
    }
}

bool ScriptedCluster::run_until(const std::function<bool()>& done, std::uint64_t time_limit_ms) {
    for (std::uint64_t passed = 0; !done() && passed < time_limit_ms; passed += step_ms) {
        run_for(step_ms);
    }
    return done();
}

void ScriptedCluster::start_election(Id id) {
    // This fakes a leadership transfer from the member that it considers the leader.
    const auto& replica = core(id).replica();
    core(id).receive(replica.leader(), paxos::Message(paxos::HandOver{replica.ballot()}));
    settle();
}

bool ScriptedCluster::elect(Id id) {
    start_election(id);
    return run_until([&] { return leads(id); }, 200);
}

void ScriptedCluster::cut(const std::vector<Id>& some, const std::vector<Id>& from_others) {
    for (const Id one : some) {
        for (const Id other : from_others) cuts_.insert({{one, other}, {other, one}});
    }
}

void ScriptedCluster::join(const std::vector<Id>& some, const std::vector<Id>& to_others) {
    for (const Id one : some) {
        for (const Id other : to_others) {
            cuts_.erase({one, other});
            cuts_.erase({other, one});
        }
    }
}

void ScriptedCluster::thaw_disk(Id id) {
    Member& member = members_.at(id);
    member.frozen = false;
    member.has_unsynced = false;
    for (auto& outgoing : std::exchange(member.held, {})) post(id, std::move(outgoing), now_);
    settle();
}

void ScriptedCluster::report_progress(Id from, Id to) {
    const paxos::Canvass canvass{0, core(from).replica().chosen_prefix()};
    core(to).receive({from}, paxos::Message(canvass));
    settle();
}

core::DiskObservation ScriptedCluster::observe(const Member& member) const {
    core::DiskObservation seen = *member.seen;
    seen.now = now_;
    seen.core = core::observe_core(*member.core);
    return seen;
}

void ScriptedCluster::settle() {
    int rounds = 0;
    while (take_turns() || deliver()) {
        if (++rounds == rounds_max) {
            ADD_FAILURE() << "members talk without end";
            return;
        }
    }
}

// Returns whether any member sent a message.
bool ScriptedCluster::take_turns() {
    const std::size_t before = in_flight_.size();
    for (auto& [id, member] : members_) {
        if (member.stopped) continue;
        if (member.seen) member.policy.steer(*member.core, observe(member));
        core::Turn turn = member.core->end_turn();
        EXPECT_FALSE(turn.diverged) << "member " << id;
        member.core->check_invariants();
        for (auto& outgoing : turn.at_once) post(id, std::move(outgoing), now_);
        member.has_unsynced |= member.frozen && !turn.records.empty();
        if (!turn.records.empty()) member.disk.write(now_);
        for (auto& outgoing : turn.once_durable) {
            if (member.has_unsynced) {
                member.held.push_back(std::move(outgoing));
            } else {
                post(id, std::move(outgoing), std::max(now_, member.disk.next_ends));
            }
        }
        for (const auto& answer : turn.answers) record_response(answer);
    }
    return in_flight_.size() != before;
}

void ScriptedCluster::Disk::write(paxos::Tick now) {
    if (now >= commit_ends) commit_ends = next_ends;
    next_ends = std::max(now, commit_ends) + commit_ms;
    if (now >= commit_ends) commit_ends = next_ends;
    unreported[next_ends] = commit_ms;
}

void ScriptedCluster::post(Id from, core::Outgoing outgoing, paxos::Tick at) {
    const auto delay = delays_.find({from, outgoing.to.number});
    in_flight_.push_back(
        {from, std::move(outgoing), at + (delay == delays_.end() ? 0 : delay->second)});
}

// Returns whether any message was due.
bool ScriptedCluster::deliver() {
    bool any = false;
    for (InFlight& in_flight : std::exchange(in_flight_, {})) {
        const Id to = in_flight.outgoing.to.number;
        if (in_flight.at > now_) {
            in_flight_.push_back(std::move(in_flight));
            continue;
        }
        any = true;
        const auto receiver = members_.find(to);
        if (receiver == members_.end() || receiver->second.stopped || is_lost(in_flight)) continue;
        Member& member = receiver->second;
        if (member.seen && to != in_flight.from &&
            member.policy.drops(in_flight.outgoing.message, observe(member),
                                member.core->replica().chosen_prefix())) {
            continue;
        }
        member.core->receive({in_flight.from}, std::move(in_flight.outgoing.message));
    }
    return any;
}

bool ScriptedCluster::is_lost(const InFlight& in_flight) const {
    const Id to = in_flight.outgoing.to.number;
    if (in_flight.from == to) return false;
    if (cuts_.contains({in_flight.from, to})) return true;
    const auto* message = std::get_if<paxos::Message>(&in_flight.outgoing.message);
    return message != nullptr && loses_ && loses_(in_flight.from, to, *message);
}

void ScriptedCluster::record_response(const core::Turn::Answer& answer) {
    if (const auto* done = std::get_if<core::Turn::Submitted>(&answer)) {
        submitted_.emplace(done->ticket, done->result);
    } else if (const auto* alive = std::get_if<core::Turn::KeptAlive>(&answer)) {
        kept_.emplace(alive->ticket, alive->result);
    }
}

void ScriptedCluster::begin(Id id, statemachine::Command command, std::uint64_t timeout_ms) {
    core(id).submit(++ticket_, {.command = std::move(command),
                                .timeout = std::chrono::milliseconds(timeout_ms)});
    settle();
}

std::optional<core::SubmitResult> ScriptedCluster::submit(Id id, statemachine::Command command,
                                                          std::uint64_t timeout_ms) {
    begin(id, std::move(command), timeout_ms);
    const std::uint64_t ticket = ticket_;
    run_until([&] { return submitted_.contains(ticket); }, timeout_ms + 100);
    const auto found = submitted_.find(ticket);
    if (found == submitted_.end()) return std::nullopt;
    return found->second;
}

bool ScriptedCluster::write(Id id, std::uint64_t timeout_ms) {
    const auto result = submit(id, put("k"), timeout_ms);
    return result && std::holds_alternative<core::Executed>(*result);
}

std::optional<std::uint64_t> ScriptedCluster::keep_alive(Id id, statemachine::SessionId session) {
    constexpr std::uint64_t timeout_ms = 300;
    const std::uint64_t ticket = ++ticket_;
    core(id).keep_alive(ticket, session, timeout_ms);
    settle();
    run_until([&] { return kept_.contains(ticket); }, timeout_ms + 100);
    const auto found = kept_.find(ticket);
    const auto* kept =
        found == kept_.end() ? nullptr : std::get_if<core::KeptAlive>(&found->second);
    if (kept == nullptr || !kept->found) return std::nullopt;
    return static_cast<std::uint64_t>(kept->expires_in.count());
}

statemachine::PutKey put(std::string_view key) {
    return {
        .key = std::string(key), .value = Bytes(std::string("1")), .content_type = "text/plain"};
}

}  // namespace gavel::scenarios
