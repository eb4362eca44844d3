#include "statemachine/refounding.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "base/invariant.h"
#include "statemachine/access/registry.h"
#include "statemachine/legacy/upgrade.h"
#include "statemachine/lock_pause.h"
#include "statemachine/rows/row_hash.h"

namespace gavel::statemachine {
namespace {

bool is_left_behind(const Row& row) {
    const auto* token = std::get_if<Ptr<AccessToken>>(&row.value);
    const bool is_invitation = token != nullptr && !(*token)->invites.empty();
    const auto* gap = std::get_if<Ptr<HistoryGap>>(&row.value);
    if (gap != nullptr) return (*gap)->kind == HistoryGap::Kind::watch_history;
    return is_invitation || row.key.table == Table::history || row.key.table == Table::requests;
}

// A repeat of a change of access would be told that it is done.
bool is_of_access(const Row& row) {
    const Outcome* kept = nullptr;
    if (const auto* key = std::get_if<Ptr<IdempotencyRecord>>(&row.value)) kept = &(*key)->outcome;
    if (const auto* write = std::get_if<Ptr<WriteRecord>>(&row.value)) kept = &(*write)->outcome;
    if (kept == nullptr) return row.key.table == Table::access;
    return std::holds_alternative<AccessChanged>(*kept) ||
           std::holds_alternative<AccessRefused>(*kept);
}

// Everyone of the epochs that were known, each once.
void remove_members(const std::vector<Epoch>& epochs, Revision first_slot, std::size_t most,
                    std::vector<RemovedMember>& removed) {
    std::set<MemberNumber> listed;
    for (auto& one : removed) {
        listed.insert(one.id);
        // The old cluster may live on at these addresses, and nobody there is to be called on.
        one.peer_address.clear();
        one.left_at = 0;
    }
    for (const Epoch& epoch : epochs) {
        for (const Member& member : epoch.members) {
            if (listed.insert(member.id).second) {
                removed.push_back({member.id, member.name, first_slot});
            }
        }
    }
    const std::size_t excess = removed.size() - std::min(removed.size(), most);
    removed.erase(removed.begin(), removed.begin() + static_cast<std::ptrdiff_t>(excess));
}

// A holder may believe in its lock for a TTL.
void delay_by_its_ttl(Row& row) {
    const auto* session = std::get_if<Ptr<Session>>(&row.value);
    if (session == nullptr) return;
    Session longer = **session;
    // No operator can end the delay of a key, and Consul's sessions may live for days.
    constexpr DurationMs consul_ttl_max = 120'000;
    const bool is_long = longer.consul && (!longer.has_ttl() || longer.ttl > consul_ttl_max);
    longer.lock_delay += is_long ? consul_ttl_max : std::max<DurationMs>(longer.ttl, 1);
    // One that is being ended, too: how far that came in the old cluster is not known.
    if (longer.ending) longer.ending = ReleaseReason::session_expired;
    row.value = std::make_shared<const Session>(std::move(longer));
}

std::uint64_t sum_of_hashes(const std::vector<Row>& rows) {
    std::uint64_t sum = 0;
    for (const Row& row : rows) sum += row_hash(row.key, row.value);
    return sum;
}

// By one command, so that nothing is granted to any of them on the way.
void let_all_lapse(Machine& machine) {
    ExpireSessions all{.sessions = {}, .leader_start = machine.globals().leader_start};
    for (const auto& [id, session] : machine.sessions()) all.sessions.push_back(id);
    for (const auto& [id, session] : machine.ending_sessions()) all.sessions.push_back(id);
    machine.apply(machine.slot().next(), {.command = std::move(all)});
    invariant(machine.sessions().empty() && machine.ending_sessions().empty(),
              "a new cluster begins without sessions");
}

}  // namespace

Refounding refound(const Machine& old, Revision base, Member founder, OldAccess access) {
    invariant(base > old.revision(), "a new cluster begins beyond the old one");
    invariant(founder.id >= old.globals().next_member, "a member's number is never used again");

    std::vector<Row> rows = old.rows();
    std::erase_if(rows, is_left_behind);
    if (access == OldAccess::dropped) {
        std::erase_if(rows, is_of_access);
        for (Row& row : closed_access_rows(base)) rows.push_back(std::move(row));
    }
    std::ranges::for_each(rows, delay_by_its_ttl);
    Globals globals = old.globals();
    globals.rows_hash = sum_of_hashes(rows);
    globals.history_floor = base - 1;
    globals.slot = {base - 1};
    globals.batched = 0;
    globals.reading = {};  // Ballots begin anew.
    globals.request_windows.clear();
    remove_members(globals.epochs, base + 1, old.limits().removed_members, globals.removed);
    globals.next_member = static_cast<MemberNumber>(founder.id + 1);
    const std::uint64_t epoch = globals.epochs.back().number + 1;
    globals.epochs = {{.number = epoch, .first_slot = base, .members = {std::move(founder)}}};

    Limits limits = old.limits();
    limits.ended_per_command = std::numeric_limits<std::size_t>::max();
    Machine machine(limits, globals.alpha, {});
    for (Row& row : rows) machine.load(std::move(row));
    invariant(machine.finish_load(globals), "a state is one without its history, too");
    let_all_lapse(machine);  // In slot `base`.

    Refounding fresh{.rows = machine.rows(), .globals = machine.globals()};
    std::erase_if(fresh.rows, is_left_behind);
    fresh.globals.rows_hash = sum_of_hashes(fresh.rows);
    fresh.globals.history_floor = base;
    fresh.globals.epochs.front().first_slot = base + 1;
    return fresh;
}

DurationMs safe_lock_pause(const Machine& old) {
    const LongestLeases& recorded = old.globals().longest_leases;
    DurationMs pause = std::max({lock_pause_ms_min, recorded.current, recorded.previous});
    // Below level 9 nothing is recorded, and a waiter may have been granted its lock since.
    for (const auto& [id, session] : old.sessions()) {
        const std::size_t locked_keys = session->consul ? old.key_count_of(id) : 0;
        if (old.held_count_of(id) + old.waited_for_count_of(id) + locked_keys > 0)
            pause = std::max(pause, session->ttl + session->lock_delay);
    }
    return pause;
}

void succeed(Globals& fresh, std::uint32_t fingerprint, DurationMs pause) {
    // The state has no sessions, so the upgrade changes no row. The first command converts the
    // history.
    initialise_new_globals(fresh, newest_level, fresh.revision());
    fresh.level = newest_level;
    fresh.inherited_fingerprint = fingerprint;
    fresh.locks_paused_until = pause > 0 ? fresh.elapsed + pause : 0;
}

LeftBehind left_behind(const Machine& old) {
    LeftBehind left;
    std::set<SessionId> releasing;
    for (const auto* sessions : {&old.sessions(), &old.ending_sessions()}) {
        for (const auto& [id, session] : *sessions) {
            left.locks += old.held_count_of(id);
            left.keys += old.key_count_of(id);
            if (session->consul && !session->consul->deletes_keys) releasing.insert(id);
        }
    }
    // What those hold is kept.
    for (std::string after; !releasing.empty();) {
        const auto keys = old.keys("", after, 1'000);
        if (keys.empty()) break;
        for (const auto& key : keys) left.keys -= releasing.count(key->marks.holder);
        after = keys.back()->key;
    }
    left.sessions = old.sessions().size();
    left.places = old.waiters().size();
    return left;
}

}  // namespace gavel::statemachine
