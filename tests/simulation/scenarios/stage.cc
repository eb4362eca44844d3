#include "stage.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace gavel::scenarios {
namespace {

constexpr std::uint64_t step_ms = 10;
// More turns than that without time passing: members talk without end.
constexpr int rounds_max = 1'000;

}  // namespace

Stage::Stage(const Cast& cast) {
    std::vector<statemachine::Member> members;
    const auto add = [&](Id id, statemachine::Role role) {
        members.push_back({.id = id, .name = "n" + std::to_string(id), .role = role});
    };
    for (const Id id : cast.voters) add(id, statemachine::Role::voter);
    for (const Id id : cast.learners) add(id, statemachine::Role::learner);
    std::ranges::sort(members, {}, &statemachine::Member::id);
    for (const auto& member : members) {
        const core::Core::Config config{
            .self = {member.id}, .boot = 1, .seed = member.id, .elections = cast.elections};
        members_[member.id].core = std::make_unique<core::Core>(
            config, statemachine::Machine(cast.limits, cast.alpha, members), paxos::Durable{}, now_,
            wall_);
    }
}

void Stage::run_for(std::uint64_t duration_ms) {
    for (std::uint64_t passed = 0; passed < duration_ms; passed += step_ms) {
        now_ = now_ + step_ms;
        wall_ += step_ms;
        for (auto& [id, member] : members_) {
            if (member.stopped) continue;
            auto& untold = member.disk.untold;
            while (!member.frozen && !untold.empty() && untold.begin()->first <= now_)
                member.core->on_log_commit(untold.extract(untold.begin()).mapped());
            member.core->tick(now_, wall_);
            if (!member.has_unsynced) {
                member.core->on_state_durable(member.core->machine().applied());
            }
        }
        settle();
    }
}

bool Stage::run_until(const std::function<bool()>& done, std::uint64_t patience_ms) {
    for (std::uint64_t passed = 0; !done() && passed < patience_ms; passed += step_ms) {
        run_for(step_ms);
    }
    return done();
}

void Stage::stand(Id id) {
    // A hand-over from whomever it believes in.
    const auto& replica = core(id).replica();
    core(id).receive(replica.leader(), paxos::Message(paxos::HandOver{replica.ballot()}));
    settle();
}

bool Stage::elect(Id id) {
    stand(id);
    return run_until([&] { return leads(id); }, 200);
}

void Stage::cut(const std::vector<Id>& some, const std::vector<Id>& from_others) {
    for (const Id one : some) {
        for (const Id other : from_others) cuts_.insert({{one, other}, {other, one}});
    }
}

void Stage::join(const std::vector<Id>& some, const std::vector<Id>& to_others) {
    for (const Id one : some) {
        for (const Id other : to_others) {
            cuts_.erase({one, other});
            cuts_.erase({other, one});
        }
    }
}

void Stage::thaw_disk(Id id) {
    Member& member = members_.at(id);
    member.frozen = false;
    member.has_unsynced = false;
    for (auto& outgoing : std::exchange(member.held, {})) post(id, std::move(outgoing), now_);
    settle();
}

void Stage::tell_progress(Id from, Id to) {
    const paxos::Canvass canvass{0, core(from).replica().chosen_prefix()};
    core(to).receive({from}, paxos::Message(canvass));
    settle();
}

void Stage::settle() {
    int rounds = 0;
    while (take_turns() || deliver()) {
        if (++rounds == rounds_max) {
            ADD_FAILURE() << "members talk without end";
            return;
        }
    }
}

// False: nobody said anything.
bool Stage::take_turns() {
    const std::size_t before = letters_.size();
    for (auto& [id, member] : members_) {
        if (member.stopped) continue;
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
        for (const auto& answer : turn.answers) take(answer);
    }
    return letters_.size() != before;
}

void Stage::Disk::write(paxos::Tick now) {
    if (now >= commit_ends) commit_ends = next_ends;
    next_ends = std::max(now, commit_ends) + commit_ms;
    if (now >= commit_ends) commit_ends = next_ends;
    untold[next_ends] = commit_ms;
}

void Stage::post(Id from, core::Outgoing outgoing, paxos::Tick at) {
    const auto delay = delays_.find({from, outgoing.to.number});
    letters_.push_back(
        {from, std::move(outgoing), at + (delay == delays_.end() ? 0 : delay->second)});
}

// False: nothing was due.
bool Stage::deliver() {
    bool any = false;
    for (Letter& letter : std::exchange(letters_, {})) {
        const Id to = letter.outgoing.to.number;
        if (letter.at > now_) {
            letters_.push_back(std::move(letter));
            continue;
        }
        any = true;
        const auto receiver = members_.find(to);
        if (receiver == members_.end() || receiver->second.stopped || is_lost(letter)) continue;
        receiver->second.core->receive({letter.from}, std::move(letter.outgoing.message));
    }
    return any;
}

bool Stage::is_lost(const Letter& letter) const {
    const Id to = letter.outgoing.to.number;
    if (letter.from == to) return false;
    if (cuts_.contains({letter.from, to})) return true;
    const auto* message = std::get_if<paxos::Message>(&letter.outgoing.message);
    return message != nullptr && loses_ && loses_(letter.from, to, *message);
}

void Stage::take(const core::Turn::Answer& answer) {
    if (const auto* done = std::get_if<core::Turn::Submitted>(&answer)) {
        submitted_.emplace(done->ticket, done->result);
    } else if (const auto* alive = std::get_if<core::Turn::KeptAlive>(&answer)) {
        kept_.emplace(alive->ticket, alive->result);
    }
}

void Stage::begin(Id id, statemachine::Command command, std::uint64_t timeout_ms) {
    core(id).submit(++ticket_, {.command = std::move(command),
                                .timeout = std::chrono::milliseconds(timeout_ms)});
    settle();
}

std::optional<core::SubmitResult> Stage::submit(Id id, statemachine::Command command,
                                                std::uint64_t timeout_ms) {
    begin(id, std::move(command), timeout_ms);
    const std::uint64_t ticket = ticket_;
    run_until([&] { return submitted_.contains(ticket); }, timeout_ms + 100);
    const auto found = submitted_.find(ticket);
    if (found == submitted_.end()) return std::nullopt;
    return found->second;
}

bool Stage::write(Id id, std::uint64_t timeout_ms) {
    const auto result = submit(id, put("k"), timeout_ms);
    return result && std::holds_alternative<core::Executed>(*result);
}

std::optional<std::uint64_t> Stage::keep_alive(Id id, statemachine::SessionId session) {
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
