#include "tests/simulation/observer.h"

#include <algorithm>
#include <array>
#include <variant>

#include "base/hash.h"
#include "core/membership/roster.h"
#include "proto/codec.h"
#include "tests/simulation/failure.h"
#include "tests/simulation/member_addresses.h"

namespace gavel::simulation {

using paxos::Ballot;
using paxos::MemberId;
using paxos::Slot;
using statemachine::Revision;

Observer::Observer(const Settings& settings, const Schedule& schedule, Reached& reached,
                   Trace& trace)
    : settings_(settings),
      schedule_(schedule),
      reached_(reached),
      trace_(trace),
      sabotaged_(settings.sabotage != Sabotage::none),
      machine_(fresh_machine(settings)),
      rules_(machine_, reached),
      archive_(reached),
      leaders_(reached) {
    epochs_.learn(machine_.globals());
    hashes_.push_back(machine_.hash());
    revisions_.push_back(0);
    for (const auto& filter : watch_filters()) known_.push_back(Known::of(machine_, filter));
    learn({});
}

statemachine::Machine Observer::fresh_machine(const Settings& settings) {
    std::vector<statemachine::Member> members;
    for (std::uint16_t id = 1; id <= settings.members; ++id) {
        members.push_back({.id = id,
                           .name = "m" + std::to_string(id),
                           .peer_address = to_string(MemberAddresses::address_of(id))});
    }
    return {settings.state_limits, settings.alpha, std::move(members)};
}

// ---- What is durable, and what that chooses -----------------------------------------------------

void Observer::on_start(MemberId member, std::uint64_t boot, Slot restored,
                        const core::Core& core) {
    Seen& seen = members_[member];
    expect(sabotaged_ || core.replica().promised() >= seen.promised,
           "a promise outlives a restart");
    expect(sabotaged_ || boot > seen.boot, "no two runs have one boot number");
    expect(sabotaged_ || (restored.number <= chosen_prefix() &&
                          core.machine().hash() == hash_at(core.machine().slot().number)),
           "a member starts from a state that all had at that slot");
    seen.boot = boot;
    seen.applied = restored.number;
    seen.change = seen.revision =
        restored.number < revisions_.size() ? revisions_[restored.number] : 0;
    seen.role = {};
    seen.reached = {};
    seen.learned_by_votes = 0;
    seen.learned_by_notice = 0;
}

void Observer::on_kept(const paxos::Durable& log, Slot restored) const {
    if (sabotaged_) return;
    const auto end = log.log.upper_bound(restored);
    for (auto each = log.log.begin(); each != end; ++each) {
        expect(slots_[each->first].chosen == each->second.proposal.value,
               "of what the state executed the log holds what was chosen, or nothing");
    }
}

void Observer::on_snapshot(MemberId member, const core::Core& core,
                           const statemachine::Machine& snapshot) {
    const std::uint64_t slot = snapshot.slot().number;
    expect(slot <= chosen_prefix() && snapshot.hash() == hash_at(slot),
           "a snapshot is the state that all had at that slot");
    expect(snapshot.slot() > core.machine().slot(), "a snapshot leads ahead");
    snapshot.check_invariants();
    installed_[member] = snapshot.revision();
    if (slot + settings_.alpha > chosen_prefix()) reached_.count("snapshot inside the window");
    if (snapshot.globals().epochs.size() > 1) reached_.count("snapshot with an epoch pending");
    // How far behind the command that changed the members, up to where the new set governs.
    const auto newest = snapshot.globals().epochs.back().first_slot;
    const auto alpha = settings_.alpha;
    if (newest > slot && newest > alpha && alpha <= 8) {
        reached_.count("snapshot " + std::to_string(slot + alpha - newest) +
                       " slots after a change, alpha " + std::to_string(alpha));
    }
    for (Slot above{slot + 1}; above < slots_.end(); above = above.next()) {
        if (!slots_[above].accepted.contains(member)) continue;
        reached_.count("snapshot below what was accepted");
        break;
    }
    for (Slot each = core.machine().slot().next(); each.number <= slot; each = each.next()) {
        const auto& [proposals, accepted, chosen] = slots_[each];
        if (!accepted.contains(member)) continue;
        if (proposals.at(accepted.at(member)).value != hash64(chosen.value().command.view())) {
            reached_.count("snapshot above a value that was not chosen");
        }
    }
}

void Observer::on_durable(MemberId member, const std::vector<paxos::Record>& records) {
    Seen& seen = members_[member];
    for (const auto& record : records) {
        if (const auto* promise = std::get_if<paxos::PromiseRecord>(&record)) {
            expect(sabotaged_ || promise->ballot >= seen.promised, "promises only grow");
            seen.promised = promise->ballot;
        } else if (const auto* attempt = std::get_if<paxos::AttemptRecord>(&record)) {
            expect(sabotaged_ || attempt->ballot > seen.attempted, "attempted ballots only grow");
            seen.attempted = attempt->ballot;
        } else if (const auto* accept = std::get_if<paxos::AcceptRecord>(&record)) {
            const auto& [ballot, value] = accept->proposal;
            expect(sabotaged_ || ballot >= seen.promised, "nothing is accepted below the promise");
            seen.promised = ballot;
            note_value(accept->slot, ballot, value);
            Slots::Seen& in_slot = slots_.record(accept->slot);
            in_slot.accepted[member] = ballot;
            auto& acceptors = in_slot.proposals.at(ballot).acceptors;
            acceptors.insert(member);
            if (epochs_.is_quorum(accept->slot, acceptors)) note_chosen(accept->slot, value);
        } else if (const auto* learned = std::get_if<paxos::ChosenRecord>(&record)) {
            expect(slots_[learned->slot].chosen == learned->value,
                   "only a value that was chosen is learned");
        }
    }
}

void Observer::on_cut(MemberId member, Slot through) {
    expect(through.number <= chosen_prefix(), "only what is chosen is cut");
    members_[member].cut = through;
}

void Observer::on_state_durable(MemberId member, Revision applied) {
    // One that was set back had it on its disk, as one that is gone for good.
    Revision& durable = members_[member].state_durable;
    durable = std::max(durable, applied);
}

void Observer::on_forgotten(MemberId member) {
    members_[member] = {.state_durable = members_[member].state_durable};
}

void Observer::note_value(Slot slot, Ballot ballot, const paxos::Value& value) {
    const std::uint64_t hash = hash64(value.command.view());
    const auto [known, added] = slots_.record(slot).proposals.try_emplace(ballot);
    if (added) known->second.value = hash;
    expect(known->second.value == hash, "at one ballot one value is proposed in a slot");
    if (added) check_promises(slot, ballot);
}

// What a promise says of slots up to its prefix is only that they are chosen. What was unreadable
// may be known when it is repeated.
void Observer::note_promise(MemberId from, const paxos::Promise& promise) {
    const Slot first = std::max(promise.first, promise.chosen_prefix.next());
    if (first > promise.last) return;
    Promised& promised = promises_[promise.ballot][{from, promise.boot}];
    auto& last = promised.ranges[first];
    last = std::max(last, promise.last);
    promised.faulty.erase(promised.faulty.lower_bound(first),
                          promised.faulty.upper_bound(promise.last));
    for (const auto& [slot, report] : promise.reports) {
        if (std::holds_alternative<paxos::Faulty>(report)) promised.faulty.insert(slot);
    }
}

// What was accepted below a promised ballot was accepted before that was promised. Of slots up to
// its prefix a promise need not say more than that they are chosen.
void Observer::check_reports(MemberId from, const paxos::Promise& promise) {
    std::map<Slot, Ballot> reported;  // Zero: chosen, or unreadable.
    for (const auto& [slot, report] : promise.reports) {
        Ballot& at = reported[slot];
        const auto* proposal = std::get_if<paxos::Proposal>(&report);
        if (proposal == nullptr) continue;
        at = proposal->ballot;
        note_value(slot, at, proposal->value);
    }
    const Slot first = std::max(promise.first, promise.chosen_prefix.next());
    for (Slot slot = first; slot <= promise.last && slot < slots_.end(); slot = slot.next()) {
        const auto& accepted = slots_[slot].accepted;
        const auto own = accepted.find(from);
        if (own == accepted.end() || own->second >= promise.ballot) continue;
        const auto report = reported.find(slot);
        expect(report != reported.end() && (!report->second || report->second >= own->second),
               "a promise reports all that was accepted, or says that it cannot be read");
    }
}

void Observer::check_promises(Slot slot, Ballot ballot) const {
    if (sabotaged_) return;
    std::set<MemberId> reporters;
    const auto at_ballot = promises_.find(ballot);
    expect(at_ballot != promises_.end(), "nothing is proposed without promises");
    for (const auto& [run, promised] : at_ballot->second) {
        const bool covers = std::ranges::any_of(promised.ranges, [slot](const auto& range) {
            return range.first <= slot && slot <= range.second;
        });
        if (covers && !promised.faulty.contains(slot)) reporters.insert(run.first);
    }
    expect(epochs_.is_quorum(slot, reporters),
           "nothing is proposed before a majority of those who govern the slot reported on it");
}

void Observer::note_chosen(Slot slot, const paxos::Value& value) {
    auto& chosen = slots_.record(slot).chosen;
    if (chosen) return expect(*chosen == value, "one value is chosen in a slot");
    chosen = value;
    execute_chosen();
}

void Observer::execute_chosen() {
    for (;;) {
        const Slot slot{hashes_.size()};
        const auto& next = slots_[slot].chosen;
        if (!next) return;
        const auto [entries, has_undecodable] = proto::decode_slot(*next);
        expect(!has_undecodable, "a chosen command can be decoded");
        if (entries.size() > 1) {
            expect(machine_.globals().level >= statemachine::batch_level,
                   "no batch is chosen below its level");
            reached_.count("several commands in a slot");
        }
        for (const auto& entry : entries) {
            const Revision revision = known_at_.size();
            entry ? execute(slot, *entry) : machine_.apply_noop(slot);
            expect(machine_.revision() == revision, "each command takes the next revision");
            if (!entry) learn({});
        }
        epochs_.learn(machine_.globals());
        check_members();
        hashes_.push_back(machine_.hash());
        revisions_.push_back(machine_.revision());
        if (slot.number % 64 == 0) check_state();
    }
}

void Observer::execute(Slot slot, const statemachine::Entry& entry) {
    levels_.before(entry, machine_.globals());
    const bool had_change_log = machine_.globals().next_segment != 0;
    const auto applied = machine_.apply(slot, entry);
    const Revision revision = machine_.revision();
    levels_.after(applied, machine_.globals());
    if (applied.repeated) reached_.count("command repeated");
    if (std::holds_alternative<statemachine::RequestTooOld>(applied.outcome)) {
        reached_.count("request too old");
    }
    if (!applied.repeated) outcomes_.emplace(revision, applied.outcome);
    if (!applied.events.empty())
        changes_.emplace(revision, statemachine::change_of(applied.events));
    for (const auto& [key, value] : applied.changed) {
        const bool is_gone = std::holds_alternative<std::monostate>(value);
        if (key.table == statemachine::Table::segments)
            reached_.count(is_gone ? "segment dropped" : "segment written");
        if (key.table == statemachine::Table::versions && !had_change_log &&
            machine_.globals().next_segment != 0) {
            reached_.count("version moved into the change log");
        }
    }
    if (std::holds_alternative<statemachine::LeaderStart>(entry.command)) {
        leaders_.on_leader_start(revision, entry.request.number);
    }
    tell(slot.number, entry, applied);
    writes_.check(entry, applied);
    consul_.check(entry, applied);
    ttls_.check(entry, applied);
    rules_.check(entry, applied);
    learn(applied.events);
    archive_.note(applied);
    if (const auto* back = std::get_if<statemachine::RollBack>(&entry.command)) {
        archive_.check_roll_back(*back, applied);
    }
    archive_.check_trees(machine_, entry, applied);
}

void Observer::tell(Revision slot, const statemachine::Entry& entry,
                    const statemachine::Applied& applied) {
    constexpr std::array commands{
        "LeaderStart",   "OpenSession",   "EndSession",   "ExpireSession",  "AcquireLock",
        "ReleaseLock",   "LeaveQueue",    "EndLockDelay", "PutKey",         "DeleteKey",
        "ChangeMembers", "PinMembers",    "AcquireLocks", "Transact",       "DeletePrefix",
        "RollBack",      "SetQuota",      "SetSchema",    "ExpireSessions", "RaiseLevel",
        "ChangeAccess",  "NoteTokenUses", "ErasePast",    "ConsulTransact", "EndKeyDelays",
        "ResumeLocks",   "StagePuts",     "DiscardPuts",  "ApplyTree",      "SetTag",
        "RemoveTag",     "ForgetJob",     "ExpireKeys"};
    static_assert(commands.size() == std::variant_size_v<statemachine::Command>,
                  "every command needs a name");

    trace_.line(schedule_.now(), "chosen", slot, commands.at(entry.command.index()), "of",
                entry.request.member, entry.request.boot, entry.request.number, "outcome",
                applied.outcome.index(), applied.repeated ? "repeated" : "first",
                entry.idempotency ? entry.idempotency->key : std::string());
    for (const auto& event : applied.events) {
        const auto* lock = std::get_if<statemachine::LockEvent>(&event.body);
        if (lock == nullptr) continue;
        trace_.line(schedule_.now(), "lock", lock->lock, static_cast<unsigned>(lock->change),
                    "session", lock->session, "token", lock->token);
    }
}

// Once it is known which directory a member has, it is that one for good.
void Observer::check_members() {
    for (const auto& member : machine_.globals().epochs.back().members) {
        std::uint64_t& directory = directories_[member.id];
        expect(directory == 0 || directory == member.incarnation, "a member keeps its directory");
        if (directory == 0 && member.incarnation == Settings::incarnation_of(member.id)) {
            reached_.count("directory recorded");
        }
        directory = member.incarnation;
    }
}

// What the old set's quorum held stands on the disks of a majority of those who follow.
void Observer::check_retirement(MemberId member, Slot at) const {
    const auto& removed = machine_.globals().removed;
    const auto left = std::ranges::find(removed, member.number, &statemachine::RemovedMember::id);
    expect(core::is_gone(machine_.globals(), member.number), "who ends was removed");
    if (left == removed.end()) return;  // Long ago.
    expect(has_followers({left->first_slot}, at),
           "nobody leaves before a majority of those who follow has what it had");
}

// Whether everything below `first` is on the disks of a majority of C(at).
bool Observer::has_followers(Slot first, Slot at) const {
    std::set<MemberId> have_it;
    for (const auto& [other, seen] : members_) {
        if (seen.state_durable + 1 >= first.number) have_it.insert(other);
    }
    return epochs_.is_quorum(at, have_it);
}

void Observer::on_dismissed(MemberId member, MemberId by) const {
    check_retirement(member, Slot{members_.at(by).applied}.next());
}

bool Observer::is_replaced(statemachine::MemberNumber member) const {
    const auto& globals = machine_.globals();
    if (!core::is_gone(globals, member)) return false;
    const auto left = std::ranges::find(globals.removed, member, &statemachine::RemovedMember::id);
    return left == globals.removed.end() || has_followers({left->first_slot}, globals.slot.next());
}

// At each revision, what one knows who heard all events.
void Observer::learn(const std::vector<statemachine::Event>& events) {
    std::vector<std::uint64_t> hashes;
    for (std::size_t i = 0; i < known_.size(); ++i) {
        const auto& filter = watch_filters()[i];
        for (const auto& event : events) {
            if (filter.matches(event.body)) known_[i].learn(event.body);
        }
        hashes.push_back(known_[i].hash());
    }
    known_at_.push_back(std::move(hashes));
}

void Observer::check_state() const {
    machine_.check_invariants();
    for (std::size_t i = 0; i < known_.size(); ++i) {
        expect(known_[i].hash() == Known::of(machine_, watch_filters()[i]).hash(),
               "whatever changes is told by an event");
    }
}

// Whoever accepted at the ballot at which a value was chosen, or later, has that value (P2).
bool Observer::has_the_chosen(Slot slot, const std::set<MemberId>& lost) const {
    for (const auto& [at, proposal] : slots_[slot].proposals) {
        if (!epochs_.is_quorum(slot, proposal.acceptors)) continue;
        return std::ranges::any_of(slots_[slot].accepted, [&, ballot = at](const auto& one) {
            return one.second >= ballot && !lost.contains(one.first);
        });
    }
    return false;
}

// docs/recovery.md: the new cluster has every command that was chosen by a majority with one of the
// directories in it, up to the first slot that was chosen without them.
void Observer::on_carried_over(const core::CarriedOver& carried, Slot applied,
                               const std::set<MemberId>& lost) const {
    expect(!carried.contradiction, "no two directories say that different values were chosen");
    std::size_t at = 0;
    for (Slot slot = applied.next(); slot <= carried.sure; slot = slot.next(), ++at) {
        expect(carried.values[at] == slots_[slot].chosen, "what a recovery is sure of was chosen");
    }
    std::size_t by_votes = 0;
    for (Slot slot = applied.next() + at; slots_[slot].chosen; slot = slot.next(), ++at) {
        if (!epochs_.knows(slot) || !has_the_chosen(slot, lost)) {
            reached_.count("recovery ended before what the lost alone had chosen");
            break;
        }
        if (carried.damaged.contains(slot)) break;
        expect(slot <= carried.last && carried.values[at] == slots_[slot].chosen,
               "what was chosen with a directory that is left is in the new cluster");
        if (epochs_.is_quorum(slot, lost)) ++by_votes;
    }
    if (at > 0) reached_.count("chosen command carried over by a recovery", at);
    if (by_votes > 0) reached_.count("recovery of a minority found what was chosen by its votes");
    if (carried.unsure > 0) reached_.count("recovery executed what may not have been chosen");
    if (!carried.left.empty()) reached_.count("recovery left out what stood behind a gap");
}

// ---- What members say ---------------------------------------------------------------------------

void Observer::on_send(MemberId from, MemberId to, const proto::PeerMessage& message) {
    if (const auto* inner = std::get_if<paxos::Message>(&message)) check_message(from, *inner);
    if (from != to && std::holds_alternative<proto::Forward>(message)) {
        const auto& entry = std::get<proto::Forward>(message).entry;
        expect(proto::decode_entry(entry.view(), machine_.globals().level).has_value(),
               "nothing is forwarded that the level lacks");
        reached_.count("command forwarded");
    }
}

void Observer::check_message(MemberId from, const paxos::Message& message) {
    if (sabotaged_) return;
    const Seen& seen = members_[from];
    if (const auto* prepare = std::get_if<paxos::Prepare>(&message)) {
        expect(seen.attempted >= prepare->ballot, "a ballot is durable before it is used");
        const auto known = prepared_.emplace(prepare->ballot, seen.boot).first;
        expect(known->second == seen.boot, "a ballot is used in one run only");
        expect(prepare->ballot.member == from, "a member uses ballots of its own");
    } else if (const auto* promise = std::get_if<paxos::Promise>(&message)) {
        expect(seen.promised >= promise->ballot, "a promise is durable before it is given");
        for (const auto& [slot, report] : promise->reports) {
            if (std::holds_alternative<paxos::Faulty>(report)) reached_.count("faulty reported");
        }
        if (promise->last != paxos::last_slot) reached_.count("promise in parts");
        check_reports(from, *promise);
        note_promise(from, *promise);
    } else if (const auto* accepted = std::get_if<paxos::Accepted>(&message)) {
        expect(seen.promised >= accepted->ballot, "a vote rests on a durable promise");
        const auto& at = slots_[accepted->slot].accepted;
        const auto own = at.find(from);
        const bool durable = own != at.end() && own->second >= accepted->ballot;
        expect(durable || slots_[accepted->slot].chosen, "a vote rests on a durable record");
    } else if (const auto* accept = std::get_if<paxos::Accept>(&message)) {
        expect(accept->ballot.member == from, "a member proposes at ballots of its own");
        expect(accept->slot.number <= seen.applied + settings_.alpha,
               "nothing is proposed beyond the window");
        note_value(accept->slot, accept->ballot, accept->value);
    } else if (const auto* notice = std::get_if<paxos::Notice>(&message)) {
        for (auto slot = notice->first; slot <= notice->last; slot = slot.next()) {
            expect(slots_[slot].chosen.has_value(), "a notice tells only of what is chosen");
        }
    } else if (const auto* answer = std::get_if<paxos::LearnAnswer>(&message)) {
        if (!answer->values.empty()) reached_.count("learned by Learn");
    } else if (std::holds_alternative<paxos::HandOver>(message)) {
        reached_.count("leadership handed over");
    } else if (std::holds_alternative<paxos::Reject>(message)) {
        reached_.count("ballot rejected");
    }
}

// ---- What members execute -----------------------------------------------------------------------

void Observer::look_at(MemberId member, const core::Core& core) {
    core.replica().check_invariants();
    Seen& seen = members_[member];
    const std::uint64_t applied = core.machine().slot().number;
    expect(applied <= chosen_prefix(), "only what a durable quorum chose is executed");
    expect(applied >= seen.applied, "the applied slot only grows");
    if (applied != seen.applied) {
        expect(core.machine().hash() == hash_at(applied), "at one slot all states are equal");
    }
    seen.applied = applied;
    seen.revision = core.machine().revision();
    executed_ = std::max(executed_, seen.revision);
}

void Observer::on_turn(MemberId member, const core::Core& core, const core::Turn& turn) {
    look_at(member, core);
    Seen& seen = members_[member];
    check_changes(seen, turn);
    if (turn.retired) check_retirement(member, Slot{seen.applied}.next());
    for (const auto& role : turn.roles) {
        if (role.role == paxos::Role::leader && leading_ != role.ballot) {
            if (leading_) reached_.count("leader changed");
            leading_ = role.ballot;
        }
    }
    count_reached(seen, core);
    leaders_.on_turn(member, core);
}

// The stream of changes is complete and in order: it is the stream of the observer's own machine.
void Observer::check_changes(Seen& seen, const core::Turn& turn) {
    for (const auto& change : turn.changes) {
        const auto expected = changes_.upper_bound(seen.change);
        expect(expected != changes_.end() && expected->first == change->revision,
               "subscribers miss no change and see none twice");
        expect(text_of(*expected->second) == text_of(*change), "a change is the same everywhere");
        seen.change = change->revision;
    }
    const auto next = changes_.upper_bound(seen.change);
    expect(next == changes_.end() || next->first > seen.revision,
           "subscribers see a change when it is executed");
}

void Observer::count_reached(Seen& seen, const core::Core& core) {
    const auto& now = core.replica().reached();
    const auto& before = seen.reached;
    const auto count = [this](const char* what, std::uint64_t times) {
        if (times > 0) reached_.count(what, times);
    };
    count("gap filled by a no-op", now.gaps_filled - before.gaps_filled);
    count("value proposed again", now.values_proposed_again - before.values_proposed_again);
    count("promise set aside", now.promises_set_aside - before.promises_set_aside);
    seen.reached = now;
    const auto& replica = core.replica();
    count("learned by votes", replica.learned_by_votes() - seen.learned_by_votes);
    count("learned by a notice", replica.learned_by_notice() - seen.learned_by_notice);
    seen.learned_by_votes = replica.learned_by_votes();
    seen.learned_by_notice = replica.learned_by_notice();
}

// ---- What clients are told ----------------------------------------------------------------------

void Observer::on_answer(MemberId by, const core::Executed& answer) const {
    expect(answer.revision <= machine_.revision() && answer.applied <= machine_.revision(),
           "a client is told only of what is chosen");
    if (std::holds_alternative<statemachine::RequestTooOld>(answer.outcome)) {
        expect(core::is_gone(machine_.globals(), by.number),
               "a request that is still waited for is never too old");
        return;
    }
    // A wait ends by another command than the one that began it.
    using namespace statemachine;
    const bool of_a_wait = std::holds_alternative<LockGranted>(answer.outcome) ||
                           std::holds_alternative<LockHeld>(answer.outcome) ||
                           std::holds_alternative<RunRefused>(answer.outcome) ||
                           std::holds_alternative<SessionNotFound>(answer.outcome);
    if (of_a_wait) return;
    if (answer.over) return;  // The client who knows what it was holds that to be true.
    const auto executed = outcomes_.find(answer.revision);
    Outcome outcome = answer.outcome;
    // The answer may name another of the locks that were asked for
    // (statemachine/client_response.cc).
    auto* told = std::get_if<LockRefused>(&outcome);
    if (told != nullptr && told->reason == LockRefused::Reason::held &&
        executed != outcomes_.end()) {
        if (const auto* kept = std::get_if<LockRefused>(&executed->second)) told->lock = kept->lock;
    }
    expect(executed != outcomes_.end() && executed->second == outcome,
           "an acknowledged command has the outcome that was told");
}

void Observer::on_watched(Revision since, const statemachine::Change& change) const {
    const auto expected = changes_.upper_bound(since);
    expect(expected != changes_.end() && expected->first == change.revision,
           "a watcher misses no change and sees none twice");
    expect(text_of(*expected->second) == text_of(change), "a watcher sees a change as it was made");
}

void Observer::on_watched_all(Revision since, Revision through) const {
    const auto next = changes_.upper_bound(since);
    expect(next == changes_.end() || next->first > through,
           "a watcher sees every change of the history");
}

void Observer::on_resumed(const core::WatchFilter& filter, Revision since, Revision through,
                          const std::vector<statemachine::Ptr<statemachine::Change>>& read) const {
    const auto append_matching = [&filter](std::string& text, statemachine::Change change) {
        std::erase_if(change.events,
                      [&](const auto& event) { return !filter.matches(event.body); });
        for (auto& event : change.events) event.last = false;
        if (!change.events.empty()) text += text_of(change) + '\n';
    };
    std::string expected, found;
    for (auto at = changes_.upper_bound(since); at != changes_.end() && at->first <= through; ++at)
        append_matching(expected, *at->second);
    for (const auto& change : read) append_matching(found, *change);
    expect(found == expected, "a page of the history has exactly the events that a filter matches");
}

std::string Observer::text_of(const statemachine::Change& change) {
    std::string text = std::to_string(change.revision) + "@" + std::to_string(change.at);
    for (const auto& event : change.events) {
        text += ' ' + std::to_string(event.index) + (event.last ? "." : ",");
        if (const auto* put = std::get_if<statemachine::KeyPutEvent>(&event.body)) {
            text += "put " + put->value->key + '=';
            text += put->value->value.view();
            text += " v" + std::to_string(put->value->version);
            if (put->value->ttl != 0) text += " ttl " + std::to_string(put->value->ttl);
        } else if (const auto* gone = std::get_if<statemachine::KeyDeletedEvent>(&event.body)) {
            text += "deleted " + gone->key + " v" + std::to_string(gone->version);
            if (gone->is_expiry) text += " expired";
        } else if (const auto* member = std::get_if<statemachine::MemberEvent>(&event.body)) {
            text += "member " + std::to_string(member->member) + ' ' + member->name + ' ' +
                    std::to_string(static_cast<int>(member->change)) + ' ' +
                    std::to_string(static_cast<int>(member->role)) + ' ' +
                    std::to_string(member->epoch) + ' ' + std::to_string(member->first_slot);
        } else {
            const auto& lock = std::get<statemachine::LockEvent>(event.body);
            text += "lock " + lock.lock + ' ' + std::to_string(static_cast<int>(lock.change)) +
                    ' ' + std::to_string(lock.session) + ' ' + std::to_string(lock.token) +
                    (lock.mode == statemachine::LockMode::shared ? " shared" : "") +
                    (lock.author.empty() ? "" : " by " + lock.author) +
                    (lock.comment.empty() ? "" : ": " + lock.comment);
        }
    }
    return text;
}

}  // namespace gavel::simulation
