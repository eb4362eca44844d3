// World: when all is well again, everything ends and all agree.

#include <algorithm>
#include <chrono>
#include <memory>
#include <variant>

#include "core/membership/roster.h"
#include "statemachine/access/access_state.h"
#include "tests/simulation/failure.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {

void World::heal() {
    trace_.line(schedule_.now(), "heals");
    healed_ = true;
    reached_.count("leader changed before the healing", reached_.times("leader changed"));
    if (observer_.machine().globals().level == statemachine::newest_level)
        reached_.count("newest level reached before the healing");
    network_.heal();
    handshakes_.disconnect_all();
    for (auto& member : members_) {
        if (member->is_up()) member->crash_soon(~0ULL);
        member->heal();
    }
    for (auto& client : clients_) client->finish();
}

void World::let_clients_go_on() {
    for (auto& client : clients_) client->go_on();
}

void World::finish_clients() {
    for (auto& client : clients_) client->finish();
    demand_idle_clients();
}

// Generous: several elections may fail, and a snapshot's source may leave just before its end.
Time World::patience() const {
    constexpr std::uint64_t row_bytes = 1'000;
    const std::uint64_t chunks = observer_.machine().rows().size() * row_bytes /
                                 std::max<std::uint64_t>(settings_.snapshot_bytes, row_bytes);
    const Time snapshot = chunks * 2 * (settings_.delay + millisecond);
    return 20 * second + 30 * settings_.election_timeout_ms * millisecond + 2 * snapshot;
}

bool World::clients_are_idle() const {
    return std::all_of(clients_.begin(), clients_.end(),
                       [](const auto& client) { return client->is_idle(); });
}

void World::demand_idle_clients() {
    const Time deadline = schedule_.now() + patience();
    while (!clients_are_idle() && schedule_.now() < deadline) {
        run_until(schedule_.now() + 100 * millisecond);
    }
    expect(clients_are_idle(), "healed, every request ends");
}

void World::demand_progress() {
    // Those that were asked to stop still do.
    run_until(schedule_.now() + 2 * second);
    admit_whoever_is_missing();
    for (auto& member : members_) {
        if (!member->is_up()) member->start();
        member->heal();
    }
    finish_the_upgrade();
    demand_replacement();
    demand_idle_clients();

    for (std::size_t i = 0; i < members_.size(); ++i) {
        if (is_member(*members_[i])) demand_service(*members_[i]);
        admit_whoever_is_missing();
    }
}

void World::demand_replacement() {
    if (!forgetful_ || settings_.sabotage != Sabotage::none) return;
    const auto is_replaced = [this] {
        return core::is_gone(observer_.machine().globals(), forgetful_->number);
    };
    const Time deadline = schedule_.now() + patience();
    while (!is_replaced() && schedule_.now() < deadline) {
        run_until(schedule_.now() + 100 * millisecond);
    }
    expect(is_replaced(), "healed, a member that forgot is replaced");
}

void World::demand_service(Member& member) {
    const auto executed = std::make_shared<bool>(false);
    const core::Submission submission{
        statemachine::PutKey{"last", "of " + std::to_string(member.id().number)},
        {},
        std::chrono::milliseconds(patience() / millisecond)};
    const auto answered = [executed](const core::Core*, const core::Turn::Answer* answer) {
        if (answer == nullptr) return;
        const auto& result = std::get<core::Turn::Submitted>(*answer).result;
        *executed = *executed || std::holds_alternative<core::Executed>(result);
    };
    const Time limit = schedule_.now() + patience();
    while (!*executed && schedule_.now() < limit) {
        // Again and again: one that refuses, being full, may not do so for long.
        member.call(
            [submission](core::Core& core, std::uint64_t ticket) {
                core.submit(ticket, core::Submission(submission));
            },
            answered);
        for (int waits = 0; waits < 100 && !*executed; ++waits) {
            run_until(schedule_.now() + 10 * millisecond);
        }
    }
    expect(*executed || !is_member(member), "healed, every member serves");
}

// One whose peers of old have all ended is told by nobody, or by strangers. It is called on at the
// last address that they know, so it has to find them itself if it has moved since.
bool World::may_find_out(const Member& removed) const {
    if (!removed.is_up()) return true;
    const auto everyone = removed.core().replica().membership().everyone();
    const MemberAddresses& own = removed.addresses();
    return std::ranges::any_of(members_, [&](const auto& other) {
        const MemberAddresses& theirs = other->addresses();
        const auto* recorded =
            core::find_removed(observer_.machine().globals(), removed.id().number);
        const bool is_recorded = recorded != nullptr && !own.has_moved() &&
                                 recorded->peer_address == to_string(own.listen_address());
        const bool meet = is_recorded || theirs.knows_address_of_removed(own) ||
                          own.has_seen_address_of(theirs) || own.was_given_address_of(theirs);
        return meet && is_member(*other) && std::ranges::binary_search(everyone, other->id()) &&
               removed.would_believe(other->id());
    });
}

bool World::agrees(const Member& member) const {
    if (!is_member(member)) return member.has_ended() || !may_find_out(member);
    if (!member.is_up()) return false;  // It installs a snapshot.
    const std::uint64_t chosen = observer_.chosen_prefix();
    const auto& machine = member.core().machine();
    return machine.slot().number == chosen && machine.hash() == observer_.hash_at(chosen);
}

bool World::all_agree() const {
    return std::ranges::all_of(members_, [this](const auto& member) { return agrees(*member); });
}

void World::demand_end_of_lock_delays() {
    const Time deadline = schedule_.now() + patience();
    const auto are_over = [this] {
        const auto& state = observer_.machine();
        return state.delayed_locks().empty() && state.ends_of_key_delays().empty();
    };
    while (!are_over() && schedule_.now() < deadline) {
        run_until(schedule_.now() + 100 * millisecond);
    }
    expect(are_over(), "healed, lock-delays end");
}

void World::demand_agreement() {
    const Time of_tokens =
        settings_.access_every != 0 ? AccessWorkload::longest_ttl_ms * millisecond : 0;
    const Time deadline =
        schedule_.now() + patience() + 4 * settings_.session_ttl_ms * millisecond + of_tokens;
    // Sessions that nobody keeps alive lapse, newcomers get their votes, and the last change of
    // members comes to govern; then nothing changes any more.
    const auto& state = observer_.machine();
    const auto waits_for_a_vote = [&state] {
        return std::ranges::any_of(state.globals().epochs.back().members, [](const auto& member) {
            return member.role == statemachine::Role::learner && member.wants_vote;
        });
    };
    const auto ages_stand_still = [&] {
        return std::ranges::any_of(members_, [&](const auto& member) {
            if (!is_member(*member) || !member->is_up()) return false;
            const auto& replica = member->core().replica();
            return replica.role() == paxos::Role::leader &&
                   replica.ballot().number() < state.globals().reading.ballot;
        });
    };
    const auto disks_are_normal = [&] {
        return std::ranges::all_of(members_, [&](const auto& member) {
            if (!is_member(*member) || !member->is_up()) return true;
            const core::DiskCondition disk = member->disk_condition();
            return disk.state == core::DiskState::normal && !disk.stands_still() &&
                   !disk.holds_back;
        });
    };
    const auto settled = [&] {
        return state.sessions().empty() && state.ending_sessions().empty() &&
               state.globals().epochs.size() == 1 && !waits_for_a_vote() &&
               !is_finalisation_pending() && !ages_stand_still() && !state.access()->next_expiry &&
               state.expiring_key_count() == 0;
    };
    while (schedule_.now() < deadline && (!all_agree() || !settled() || !disks_are_normal())) {
        run_until(schedule_.now() + 100 * millisecond);
    }
    for (const auto& member : members_) {
        if (agrees(*member)) continue;
        trace_.line(schedule_.now(), member->id().number, "does not agree");
        throw Failure(is_member(*member) ? "healed, all members agree"
                                         : "healed, a member that was removed ends");
    }
    expect(disks_are_normal(), "healed, every disk policy returns to its normal state");
    expect(!is_finalisation_pending(), "healed, a rise that has begun is done");
    expect(!ages_stand_still(), "healed, things age by the leader's clock");
    expect(!waits_for_a_vote(), "healed, a newcomer that is to vote does");
    expect(!state.access()->next_expiry, "healed, tokens expire though nobody writes");
    expect(state.expiring_key_count() == 0, "healed, keys expire though nobody writes");
    expect(state.sessions().empty(), "healed, sessions lapse that nobody keeps");
    expect(state.ending_sessions().empty(), "healed, what ended sessions held is free");
    expect(state.globals().epochs.size() == 1, "healed, a change of members comes to govern");
    for (const auto& member : members_) {
        if (member->is_up()) member->core().check_invariants();
    }
    for (const auto& watcher : watchers_) {
        const Time limit = schedule_.now() + patience();
        while (schedule_.now() < limit && !observer_.all_seen_after(watcher->position())) {
            run_until(schedule_.now() + 100 * millisecond);
        }
        expect(observer_.all_seen_after(watcher->position()), "healed, watchers see everything");
    }
}

}  // namespace gavel::simulation
