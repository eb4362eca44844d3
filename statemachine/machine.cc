#include "statemachine/machine.h"

#include <algorithm>
#include <array>
#include <span>
#include <type_traits>
#include <utility>

#include "base/invariant.h"
#include "base/prefetch.h"
#include "statemachine/access/authoriser.h"
#include "statemachine/access/registry.h"
#include "statemachine/access_enforcer.h"
#include "statemachine/clocks.h"
#include "statemachine/consul/dry_run.h"
#include "statemachine/consul/key_delays.h"
#include "statemachine/deduplication/deduplication.h"
#include "statemachine/deduplication/requests.h"
#include "statemachine/history.h"
#include "statemachine/keys/keys.h"
#include "statemachine/keys/quotas.h"
#include "statemachine/keys/schemas.h"
#include "statemachine/keys/timeline.h"
#include "statemachine/keys/transaction.h"
#include "statemachine/keys/versions.h"
#include "statemachine/legacy/upgrade.h"
#include "statemachine/locks/locks.h"
#include "statemachine/members.h"
#include "statemachine/rows/prepared_rows.h"
#include "statemachine/rows/row_hash.h"
#include "statemachine/rows/rows.h"
#include "statemachine/session_cleanup.h"
#include "statemachine/sessions.h"
#include "statemachine/step.h"
#include "statemachine/usage_ledger.h"

namespace gavel::statemachine {

namespace {

// What is told to whoever sent a command.
struct Answer {
    Outcome outcome{};
    Revision revision{};
    bool repeated{};
};

std::vector<std::string> first_names(const std::map<std::string_view, std::uint64_t>& of,
                                     std::size_t most) {
    std::vector<std::string> names;
    names.reserve(std::min(most, of.size()));
    for (const auto& [name, number] : of) {
        if (names.size() == most) break;
        names.emplace_back(name);
    }
    return names;
}

void add_held_key_charges(UsageLedger& usage, const Sessions& sessions, const Keys& keys) {
    for (const auto* table : {&sessions.all(), &sessions.ending()}) {
        for (const auto& [id, session] : *table) {
            if (!session->consul) continue;
            for (const std::string_view name : keys.names_of(id)) {
                const auto key = keys.find(name);
                if (key->marks.holder == id) usage.add(charge_of(*session, *key));
            }
        }
    }
}

}  // namespace

// Joins the tables: decides what is executed and what is a repeat; each table knows the rest.
class Machine::Impl {
public:
    Impl(Limits limits, std::uint64_t alpha, std::vector<Member> members) : limits_(limits) {
        globals_.alpha = alpha;
        members_.found(std::move(members));
    }
    Impl(const Impl&) = delete;  // The tables refer to the limits and to each other.
    Impl& operator=(const Impl&) = delete;
    ~Impl() = default;

    Applied apply(Revision slot, const Entry& entry) {
        advance(slot);
        advance_clocks(globals_, entry);

        Step step{.revision = slot,
                  .level = globals_.level,
                  .time = globals_.time,
                  .age_clock = age_clock(globals_),
                  .spares_room = entry.spares_room,
                  .rows = rows_,
                  .usage = &usage_,
                  .member = entry.request.member};
        deduplication_.expire(step);
        versions_.expire(step);
        pins_.expire(step.age_clock);
        if (!globals_.removed.empty()) {
            requests_.forget(step, [this](MemberNumber id) { return members_.is_gone(id); });
        }
        const bool is_certified = entry.caller.by == Caller::By::certificate;
        auto certified = is_certified ? registry_.state()->rights_of(entry.caller) : nullptr;
        Answer answer = answer_once(step, entry);
        cleanup_.end_unclaimed(step);
        for (const SettledWait& wait : step.settled) deduplication_.settle(step, wait);
        // What keys were goes before anybody is told for long that there is no room.
        if (step.spares_room) versions_.make_room(step);
        versions_.trim(step);
        members_.forget_the_past();  // With alpha 1 the set that was left governs the next slot.

        if (step.level >= consul_level) note_indexes(step);

        Applied applied{.request = entry.request,
                        .revision = answer.revision,
                        .repeated = answer.repeated,
                        .outcome = std::move(answer.outcome),
                        .certified = std::move(certified)};
        applied.got = answer.repeated ? got_before(entry, applied.outcome) : std::move(step.got);
        applied.events = history_.add(step);
        history_.trim(step);
        applied.changed = rows_.take_changed();
        collect_wait_events(applied.changed, wait_events_);
        applied.waits = wait_events_;
        globals_.history_floor = history_.floor();
        globals_.versions_floor = versions_.floor();
        globals_.rows_hash = rows_.hash();
        return applied;
    }

    void advance(Revision slot) {
        invariant(slot == globals_.applied + 1, "slots are applied one after the other");
        globals_.applied = slot;
        members_.forget_the_past();
    }

    void load(Row row) {
        const std::uint64_t hash = row_hash(row.key, row.value);
        rows_.load(hash);
        place(std::move(row), hash);
    }

    void load(PreparedRows rows) {
        rows_.load(rows.hash());
        std::move(rows).drain([this](PackedKey::Owned key) { keys_.load(std::move(key)); },
                              [this](Row row, std::uint64_t hash) { place(std::move(row), hash); });
    }

    bool finish_load(const Globals& globals) {
        globals_ = globals;
        history_.finish_load(globals.history_floor);
        quotas_.count([this](std::string_view prefix) { return keys_.use_of(prefix); });
        if (!locks_.finish_load() || !keys_.finish_load()) return false;
        usage_ = count_usage();
        return versions_.finish_load(globals.versions_floor) && registry_.finish_load() &&
               rows_.hash() == globals.rows_hash && members_.is_sound();
    }

    UsageLedger count_usage() const {
        UsageLedger usage;
        sessions_.add_charges(usage);
        locks_.add_charges(usage);
        delays_.add_charges(usage);
        add_held_key_charges(usage, sessions_, keys_);
        return usage;
    }

    Authoriser authoriser_for(const Caller& caller) const {
        return {*registry_.state(), sessions_,      locks_, keys_,
                history_.floor(),   globals_.level, caller};
    }

    // Returns the result that the command would have as the next one, and changes nothing.
    template <class Previewed>
    Applied look(const Previewed& command) {
        Rows untouched;
        Step step{.revision = globals_.applied + 1,
                  .level = globals_.level,
                  .age_clock = age_clock(globals_),
                  .rows = untouched,
                  .usage = &usage_};
        Outcome outcome = preview(step, command);
        return {.revision = globals_.applied,
                .outcome = std::move(outcome),
                .got = std::move(step.got)};
    }

    Limits limits_;
    Globals globals_;
    Members members_{limits_, globals_};
    Rows rows_;
    UsageLedger usage_;
    std::vector<WaitEvent> wait_events_;  // Every command reuses this, to save an allocation.
    Requests requests_{limits_};
    Deduplication deduplication_{limits_, globals_};
    Quotas quotas_{limits_};
    Sessions sessions_{limits_, quotas_};
    Locks locks_{limits_, globals_.level, sessions_};
    Versions versions_{limits_};
    Schemas schemas_{limits_};
    ListPins pins_;
    Keys keys_{limits_, sessions_, versions_, pins_, quotas_, schemas_};
    Timeline timeline_{limits_, keys_, versions_};
    Transaction transaction_{keys_, locks_, sessions_};
    KeyDelays delays_;
    History history_{limits_};
    AccessRegistry registry_{limits_};
    SessionCleanup cleanup_{limits_, sessions_, locks_, keys_, delays_};
    AccessEnforcer enforcer_{registry_, sessions_, locks_, keys_, cleanup_};

private:
    Outcome preview(Step& step, const ConsulTransact& command) const {
        ConsulDryRun planned = dry_run(step, command, {keys_, sessions_, delays_});
        step.got = std::move(planned.results);
        return std::move(planned.outcome);
    }
    Outcome preview(Step& step, const Transact& command) {
        const auto is_get = [](const Operation& operation) {
            return std::holds_alternative<GetOperation>(operation);
        };
        invariant(std::ranges::all_of(command.then, is_get) &&
                      std::ranges::all_of(command.otherwise, is_get),
                  "a transaction outside the log only reads");
        return on(step, command);
    }

    void note_indexes(const Step& step) {
        const auto is_of_a_key = [](const EventBody& event) {
            return std::holds_alternative<KeyPutEvent>(event) ||
                   std::holds_alternative<KeyDeletedEvent>(event);
        };
        if (std::ranges::any_of(step.events, is_of_a_key)) globals_.keys_changed = step.revision;
        if (step.changes_consul_session) globals_.sessions_changed = step.revision;
    }

    // A request id is executed once; whatever it was answered is its answer for ever.
    Answer answer_once(Step& step, const Entry& entry) {
        if (requests_.too_old(entry.request) || members_.is_gone(entry.request.member)) {
            return {RequestTooOld{}, step.revision, false};
        }
        if (const auto seen = requests_.find(entry.request)) {
            return {seen->outcome, seen->revision, true};
        }
        Answer answer = answer_if_allowed(step, entry);
        requests_.record(step, entry.request, answer.revision, answer.outcome);
        return answer;
    }

    // Before the Idempotency-Key is looked up: a repeat is told only what its caller may know now.
    Answer answer_if_allowed(Step& step, const Entry& entry) {
        const bool is_leaders_promotion =
            entry.request.member == 0 && std::holds_alternative<ChangeMembers>(entry.command);
        if (is_leaders_promotion) return answer_once_per_key(step, entry);
        const Authoriser authoriser = authoriser_for(entry.caller);
        if (auto denied = authoriser.denial(entry.command)) {
            return {*std::move(denied), step.revision, false};
        }
        if (registry_.state()->is_on()) {
            step.caller = &entry.caller;
            step.rights = authoriser.rights().get();
            step.identity = &authoriser.rights()->identity();
        }
        Answer answer = answer_once_per_key(step, entry);
        if (!step.events.empty()) step.signer = step.identity_name();
        step.caller = nullptr;
        step.identity = nullptr;
        step.rights = nullptr;
        return answer;
    }

    // The token of the first try may be on its way out, and its member may be gone.
    void pass_wait_on(Step& step, const Command& command, const LockQueued& queued) {
        const auto pass_on = [&](const std::string& lock, SessionId session) {
            locks_.change_asker(step, lock, session != 0 ? session : queued.session,
                                queued.attempt);
        };
        if (const auto* one = std::get_if<AcquireLock>(&command)) pass_on(one->name, one->session);
        if (const auto* several = std::get_if<AcquireLocks>(&command)) {
            for (const auto& wanted : several->locks) pass_on(wanted.name, several->session);
        }
    }

    // An Idempotency-Key likewise, but for refusals for want of room, or for too much at once: they
    // changed nothing, and the client may try again with the same key.
    Answer answer_once_per_key(Step& step, const Entry& entry) {
        const Revision now = step.revision;
        if (!entry.idempotency) return {execute(step, entry, {}), now, false};

        const IdempotencyKey& key = *entry.idempotency;
        const admission::Decision decision = deduplication_.admit(step, key, entry.command);
        if (const auto* seen = std::get_if<admission::Repeat>(&decision)) {
            if (seen->fingerprint != key.fingerprint) return {IdempotencyKeyReused{}, now, false};
            const auto* queued = std::get_if<LockQueued>(&seen->outcome);
            if (queued != nullptr) pass_wait_on(step, entry.command, *queued);
            return {seen->outcome, seen->revision, true};
        }
        if (const auto* refuse = std::get_if<admission::Refuse>(&decision)) {
            return {refuse->outcome, now, false};
        }
        const auto* record = std::get_if<admission::Record>(&decision);
        if (record == nullptr) return {execute(step, entry, {}), now, false};
        Outcome outcome = execute(step, entry, key.key);
        if (!is_passing(outcome)) deduplication_.record(step, key, record->pool, outcome);
        return {std::move(outcome), now, false};
    }

    Outcome execute(Step& step, const Entry& entry, std::string_view idempotency_key) {
        const auto run = [&](const auto& command) -> Outcome {
            if constexpr (requires { command.author, command.reason; }) {
                step.author = command.author;
                step.reason = command.reason;
            }
            using Kind = std::decay_t<decltype(command)>;
            if constexpr (std::is_same_v<Kind, AcquireLock> || std::is_same_v<Kind, AcquireLocks>) {
                return locks_.acquire(step, command, idempotency_key);
            } else {
                return on(step, command);
            }
        };
        return std::visit(run, entry.command);
    }

    Outcome on(Step& step, const LeaderStart&) {
        if (globals_.leader_start == 0) globals_.founded_at = step.time;
        globals_.leader_start = step.revision;
        return Done{};
    }

    Outcome on(Step& step, const RaiseLevel& command) {
        if (command.level <= globals_.level) return Done{};
        const std::uint64_t newest = globals_.epochs.back().number;
        if (globals_.epochs.size() > 1 || command.epoch != newest) return EpochMismatch{newest};
        initialise_new_globals(globals_, command.level, step.revision);
        globals_.level = command.level;
        if (globals_.level >= sequence_level) locks_.hand_on_all(step);
        if (globals_.level >= tenant_level) enforcer_.on_upgrade(step);
        return Done{};
    }

    Outcome on(Step& step, const OpenSession& command) { return sessions_.open(step, command); }

    Outcome on(Step& step, const EndSession& command) { return cleanup_.end(step, command); }

    Outcome on(Step& step, const ExpireSession& command) {
        return expire(step, command.leader_start, {&command.session, 1});
    }
    Outcome on(Step& step, const ExpireSessions& command) {
        return expire(step, command.leader_start, command.sessions);
    }

    // A leader's judgement of time counts only while it is the latest to have started: one that
    // has been replaced may not know of the keep-alives since.
    Outcome expire(Step& step, Revision leader_start, std::span<const SessionId> sessions) {
        if (leader_start != globals_.leader_start) return Done{};
        cleanup_.end(step, sessions, ReleaseReason::session_expired);
        return Done{};
    }

    Outcome on(Step& step, const ReleaseLock& command) { return locks_.release(step, command); }
    Outcome on(Step& step, const LeaveQueue& command) { return locks_.leave_queue(step, command); }
    Outcome on(Step& step, const EndLockDelay& command) {
        locks_.end_delay(step, command);
        return Done{};
    }
    Outcome on(Step& step, const EndKeyDelays& command) {
        delays_.end(step, command);
        return Done{};
    }
    Outcome on(Step& step, const ChangeMembers& command) {
        Outcome outcome = members_.change(step.revision, command, step.events);
        if (step.owner() == invited_id && std::holds_alternative<MembersChanged>(outcome)) {
            const auto& newcomer = std::get<AddMember>(command.changes.front());
            registry_.redeem_invitation(step, step.caller->token, newcomer.incarnation);
        }
        registry_.remove_spent_invitations(step, globals_.epochs.back().members);
        return outcome;
    }
    Outcome on(Step& step, const ChangeAccess& command) { return enforcer_.change(step, command); }
    Outcome on(Step& step, const NoteTokenUses& command) {
        registry_.record_token_uses(step, command);
        enforcer_.expire_tokens(step);
        return Done{};
    }
    Outcome on(Step& step, const ErasePast& command) {
        const auto present = keys_.find(command.key);
        history_.erase(step, command.key, present ? present->modified : 0);
        pins_.drop_covering(command.key);
        return PastErased{versions_.erase(step, command.key, present != nullptr)};
    }
    Outcome on(Step&, const PinMembers& command) {
        members_.pin(command);
        return Done{};
    }
    Outcome on(Step& step, const PutKey& command) {
        return guarded(command, [&] { return keys_.put(step, command); });
    }
    Outcome on(Step& step, const DeleteKey& command) {
        return guarded(command, [&] { return keys_.remove(step, command); });
    }
    Outcome on(Step& step, const DeletePrefix& command) {
        return guarded(command, [&] { return keys_.remove_prefix(step, command); });
    }
    Outcome on(Step& step, const Transact& command) {
        return guarded(command, [&] { return transaction_.execute(step, command); });
    }
    Outcome on(Step& step, const ConsulTransact& command) {
        ConsulDryRun planned = dry_run(step, command, {keys_, sessions_, delays_});
        for (const KeyChange& change : planned.changes) keys_.change(step, change);
        step.got = std::move(planned.results);
        return std::move(planned.outcome);
    }

    Outcome on(Step& step, const RollBack& command) {
        return guarded(command, [&] {
            return keys_.roll_back(step, timeline_.plan(command, step.revision - 1, step.level),
                                   command.judged);
        });
    }
    Outcome on(Step& step, const SetSchema& command) {
        if (step.spares_room && !command.text.empty()) return StorageFull{};
        return schemas_.set(step, command);
    }
    Outcome on(Step& step, const SetQuota& command) {
        if (step.spares_room && command.bounds.any()) return StorageFull{};
        return quotas_.set(step, command, keys_.use_of(command.prefix));
    }

    // Here and nowhere earlier: whoever had the lock when the command was sent may have lost it on
    // the way, and another may have written since.
    template <class WrittenCommand, class Write>
    Outcome guarded(const WrittenCommand& command, Write write) {
        const auto& guard = command.guard;
        if (guard && !locks_.is_live(guard->lock, guard->token, guard->session)) {
            return StaleToken{locks_.live_token(guard->lock)};
        }
        return write();
    }

    std::vector<Ptr<KeyValue>> got_before(const Entry& entry, const Outcome& outcome) const {
        const auto* command = std::get_if<Transact>(&entry.command);
        const auto* transacted = std::get_if<Transacted>(&outcome);
        if (command == nullptr || transacted == nullptr) return {};
        return transaction_.got_before(*command, *transacted);
    }

    void place(Row row, std::uint64_t hash) {
        std::visit([this, hash](auto&& value) { place(std::move(value), hash); },
                   std::move(row.value));
    }
    void place(std::monostate, std::uint64_t) { invariant(false, "a row to load has a value"); }
    void place(Ptr<Session> value, std::uint64_t) { sessions_.load(std::move(value)); }
    void place(Ptr<Lock> value, std::uint64_t hash) { locks_.load(std::move(value), hash); }
    void place(Ptr<Waiter> value, std::uint64_t) { locks_.load(std::move(value)); }
    void place(Ptr<Holder> value, std::uint64_t hash) { locks_.load(std::move(value), hash); }
    void place(const Ptr<KeyValue>& value, std::uint64_t) { keys_.load(*value); }
    void place(Ptr<Change> value, std::uint64_t hash) { history_.load(std::move(value), hash); }
    void place(Ptr<RequestRecord> value, std::uint64_t hash) {
        requests_.load(std::move(value), hash);
    }
    void place(Ptr<IdempotencyRecord> value, std::uint64_t hash) {
        deduplication_.load(std::move(value), hash);
    }
    void place(const Ptr<WriteRecord>& value, std::uint64_t) { deduplication_.load(*value); }
    void place(Ptr<PastVersion> value, std::uint64_t hash) {
        versions_.load(std::move(value), hash);
    }
    void place(Ptr<HistoryGap> value, std::uint64_t hash) {
        if (value->kind == HistoryGap::Kind::key_history)
            return versions_.load(std::move(value), hash);
        history_.load(std::move(value), hash);
    }
    void place(Ptr<KeyDelay> value, std::uint64_t) { delays_.load(std::move(value)); }
    void place(Ptr<Quota> value, std::uint64_t hash) { quotas_.load(std::move(value), hash); }
    void place(Ptr<Schema> value, std::uint64_t hash) { schemas_.load(std::move(value), hash); }
    template <OneOf<AccessSwitch, Policy, Identity, AccessToken, Issuer> OfAccess>
    void place(Ptr<OfAccess> value, std::uint64_t) {
        registry_.load(std::move(value));
    }
};

Machine::Machine(Limits limits, std::uint64_t alpha, std::vector<Member> members)
    : impl_(std::make_unique<Impl>(limits, alpha, std::move(members))) {}
Machine::~Machine() = default;
Machine::Machine(Machine&&) noexcept = default;
Machine& Machine::operator=(Machine&&) noexcept = default;

Applied Machine::apply(Revision slot, const Entry& entry) { return impl_->apply(slot, entry); }
void Machine::apply_noop(Revision slot) { impl_->advance(slot); }

// Each step follows the pointers that the one before has fetched.
void Machine::expect(std::span<const std::string_view> keys) const {
    std::array<const PackedKey*, expected_max> packed{};
    std::array<const Versions::Record*, expected_max> pasts{};
    const std::size_t count = std::min(keys.size(), expected_max);
    for (std::size_t at = 0; at < count; ++at) {
        packed[at] = impl_->keys_.guess(keys[at]);
        prefetch(packed[at], sizeof(PackedKey) + keys[at].size());
        pasts[at] = impl_->versions_.guess(keys[at]);
        prefetch(pasts[at], sizeof(Versions::Record));
    }
    for (std::size_t at = 0; at < count; ++at) {
        if (packed[at] != nullptr) packed[at]->prefetch_value();
        if (pasts[at] != nullptr) pasts[at]->prefetch_parts();
    }
}

void Machine::expect_reads(std::span<const std::string_view> keys) const {
    std::array<const PackedKey*, expected_max> packed{};
    const std::size_t count = std::min(keys.size(), expected_max);
    for (std::size_t at = 0; at < count; ++at) {
        packed[at] = impl_->keys_.guess(keys[at]);
        prefetch(packed[at], sizeof(PackedKey) + keys[at].size());
    }
    for (std::size_t at = 0; at < count; ++at) {
        if (packed[at] != nullptr) packed[at]->prefetch_value();
    }
}

void Machine::load(Row row) { impl_->load(std::move(row)); }
void Machine::load_prepared(PreparedRows rows) { impl_->load(std::move(rows)); }
bool Machine::finish_load(const Globals& globals) { return impl_->finish_load(globals); }

const Globals& Machine::globals() const { return impl_->globals_; }
std::uint64_t Machine::hash() const { return state_hash(impl_->globals_); }
const Limits& Machine::limits() const { return impl_->limits_; }

void Machine::check_invariants() const {
    invariant(impl_->rows_.hash() == impl_->globals_.rows_hash, "the rows' hash is current");
    invariant(impl_->history_.floor() == impl_->globals_.history_floor, "the floor is current");
    invariant(impl_->globals_.leader_start <= applied(), "the leader started in the past");
    const auto& ending = impl_->sessions_.ending();
    const bool has_reserve = globals().level >= tenant_level && access()->is_on();
    const std::size_t reserve = has_reserve ? limits().operator_reserve : 0;
    invariant(impl_->sessions_.all().size() + ending.size() <= limits().sessions + reserve,
              "there are no more sessions than allowed");
    for (const auto& [id, session] : ending) {
        invariant(session->ending.has_value(), "a session that is kept aside has ended");
        invariant(!impl_->sessions_.contains(id), "a session that has ended does not live");
    }
    impl_->members_.check_invariants();
    impl_->locks_.check_invariants(reserve);
    invariant(impl_->versions_.floor() == impl_->globals_.versions_floor &&
                  impl_->versions_.floor() <= applied(),
              "the floor of the past is current, and in the past");
    impl_->keys_.check_invariants();
    impl_->versions_.check_invariants();
    impl_->timeline_.check_invariants();
    invariant(impl_->schemas_.all().size() <= limits().schemas,
              "there are no more schemas than allowed");
    impl_->quotas_.check_invariants(
        [this](std::string_view prefix) { return impl_->keys_.use_of(prefix); });
    impl_->requests_.check_invariants();
    impl_->deduplication_.check_invariants();
    impl_->history_.check_invariants();
    impl_->delays_.check_invariants();
    impl_->registry_.check_invariants();
    impl_->enforcer_.check_invariants(globals().level);
    invariant(impl_->usage_ == impl_->count_usage(), "the use of each identity is counted");
}

std::vector<Row> Machine::rows() const {
    std::vector<Row> rows = unsorted_rows();
    std::sort(rows.begin(), rows.end(), [](const Row& a, const Row& b) { return a.key < b.key; });
    return rows;
}

std::vector<Row> Machine::unsorted_rows() const {
    std::vector<Row> rows;
    impl_->sessions_.append_rows(rows);
    impl_->locks_.append_rows(rows);
    impl_->keys_.append_rows(rows);
    impl_->history_.append_rows(rows);
    impl_->requests_.append_rows(rows);
    impl_->deduplication_.append_rows(rows);
    impl_->versions_.append_rows(rows);
    impl_->quotas_.append_rows(rows);
    impl_->schemas_.append_rows(rows);
    impl_->registry_.append_rows(rows);
    impl_->delays_.append_rows(rows);
    return rows;
}

const Ptr<AccessState>& Machine::access() const { return impl_->registry_.state(); }
IdentityUsage Machine::usage_of(IdentityId identity) const {
    IdentityUsage usage = impl_->usage_.of(identity);
    usage.idempotency_keys = impl_->deduplication_.plain_keys_of(identity);
    usage.clients = impl_->deduplication_.clients_of(identity);
    usage.tokens = access()->token_count(identity);
    return usage;
}
std::optional<Denied> Machine::denial(const Caller& caller, const Command& command) const {
    return impl_->authoriser_for(caller).denial(command);
}
std::optional<Denied> Machine::denial_of_keep_alive(const Caller& caller, SessionId session) const {
    return impl_->authoriser_for(caller).denial_of_keep_alive(session);
}

std::vector<SessionId> Machine::sessions_of(IdentityId owner, SessionId after,
                                            std::size_t limit) const {
    return impl_->sessions_.of(owner, after, limit);
}
Ptr<Session> Machine::session(SessionId id) const { return impl_->sessions_.find(id); }
const std::map<SessionId, Ptr<Session>>& Machine::sessions() const {
    return impl_->sessions_.all();
}

const std::map<SessionId, Ptr<Session>>& Machine::ending_sessions() const {
    return impl_->sessions_.ending();
}

std::vector<std::string> Machine::held_by(SessionId id, std::size_t most) const {
    return first_names(impl_->locks_.claim_of(id).held, most);
}

std::vector<std::string> Machine::waited_for_by(SessionId id, std::size_t most) const {
    return first_names(impl_->locks_.claim_of(id).places, most);
}

std::size_t Machine::held_count_of(SessionId id) const {
    return impl_->locks_.claim_of(id).held.size();
}

std::size_t Machine::waited_for_count_of(SessionId id) const {
    return impl_->locks_.claim_of(id).places.size();
}

std::size_t Machine::key_count_of(SessionId id) const { return impl_->keys_.count_of(id); }

std::optional<LockView> Machine::lock(std::string_view name, LockShown shown) const {
    return impl_->locks_.find(name, shown);
}
Ptr<Holder> Machine::holder(std::string_view lock, SessionId session) const {
    return impl_->locks_.holder(lock, session);
}
Ptr<Holder> Machine::holder_with(std::string_view lock, Token token) const {
    return impl_->locks_.holder_with(lock, token);
}
bool Machine::is_live(std::string_view lock, Token token, SessionId session) const {
    return impl_->locks_.is_live(lock, token, session);
}
std::size_t Machine::queue_length(std::string_view name) const {
    return impl_->locks_.queue_length(name);
}
Revision Machine::place(std::string_view name, SessionId session) const {
    return impl_->locks_.place(name, session);
}
Revision Machine::attempt(std::string_view name, SessionId session) const {
    return impl_->locks_.attempt(name, session);
}
std::uint64_t Machine::position(std::string_view name, SessionId session) const {
    return impl_->locks_.position(name, session);
}
std::vector<LockView> Machine::locks(std::string_view prefix, std::string_view after,
                                     std::size_t limit, LockShown shown) const {
    return impl_->locks_.list(prefix, after, limit, shown);
}
std::vector<LockView> Machine::waited_locks(std::string_view prefix, std::string_view after,
                                            std::size_t limit, LockShown shown) const {
    return impl_->locks_.list_waited(prefix, after, limit, shown);
}
const LockActivity& Machine::lock_activity() const { return impl_->locks_.lock_activity(); }
std::vector<Ptr<Waiter>> Machine::waiters() const { return impl_->locks_.waiters(); }
std::vector<Ptr<Lock>> Machine::delayed_locks() const { return impl_->locks_.delayed(); }
std::vector<EndKeyDelays> Machine::ends_of_key_delays() const { return impl_->delays_.ends(); }

Ptr<KeyValue> Machine::key(std::string_view key) const { return impl_->keys_.find(key); }
std::vector<Ptr<KeyValue>> Machine::keys(std::string_view prefix, std::string_view after,
                                         std::size_t limit) const {
    return impl_->keys_.list(prefix, after, limit);
}
Revision Machine::last_change(std::string_view name, bool is_prefix) const {
    if (is_prefix)
        return std::max(impl_->keys_.last_change(name), impl_->versions_.last_deletion(name));
    if (const auto present = key(name)) return present->modified;
    const auto* past = impl_->versions_.find(name);
    return past != nullptr ? revision_of(past->back().version->change) : 0;
}

Applied Machine::look(const ConsulTransact& command) const { return impl_->look(command); }
Applied Machine::look(const Transact& command) const { return impl_->look(command); }

std::uint64_t Machine::key_bytes(std::string_view prefix) const {
    return impl_->keys_.use_of(prefix).bytes;
}

std::size_t Machine::name_count(std::string_view prefix, std::size_t most) const {
    return std::min(most,
                    key_count(prefix) + impl_->versions_.list_deleted(prefix, {}, most).size());
}
bool Machine::has_executed(const RequestId& request) const {
    return impl_->requests_.find(request) != nullptr;
}
std::size_t Machine::key_count() const { return impl_->keys_.size(); }
std::size_t Machine::key_count(std::string_view prefix) const {
    return impl_->keys_.use_of(prefix).keys;
}
std::uint64_t Machine::key_bytes() const { return impl_->keys_.bytes(); }

KeyAt Machine::key_at(std::string_view key, Revision revision) const {
    return impl_->timeline_.at(key, revision);
}
KeysAt Machine::keys_at(std::string_view prefix, std::string_view after, std::size_t limit,
                        Revision revision) const {
    return impl_->timeline_.list(prefix, after, limit, revision);
}
void Machine::pin_list(std::string_view prefix) const { impl_->pins_.pin(prefix, applied()); }
bool Machine::renew_list_pin(std::string_view prefix, Revision revision) const {
    return impl_->pins_.renew(prefix, revision);
}
void Machine::release_list_pin(std::string_view prefix, Revision revision) const {
    impl_->pins_.release(prefix, revision);
}
KeysAt Machine::pinned_keys(std::string_view pinned, std::string_view prefix,
                            std::string_view after, std::size_t limit, Revision revision) const {
    return impl_->timeline_.list_pinned(impl_->pins_, pinned, prefix, after, limit, revision);
}
KeyChanges Machine::key_changes(std::string_view key, Revision before, std::size_t limit) const {
    return impl_->timeline_.changes(key, before, limit);
}
RollBackPlan Machine::plan(const RollBack& command) const {
    return impl_->timeline_.plan(command, applied(), globals().level);
}
std::size_t Machine::idempotency_key_count() const {
    return impl_->deduplication_.plain_key_count();
}
DeduplicationUsage Machine::deduplication_use() const { return impl_->deduplication_.use(); }
std::optional<TimeMs> Machine::next_key_expiry() const {
    return impl_->deduplication_.next_early_expiry();
}
std::size_t Machine::version_count() const { return impl_->versions_.size(); }
std::uint64_t Machine::version_bytes() const { return impl_->versions_.bytes(); }
std::size_t Machine::count_oldest_versions(std::uint64_t bytes) const {
    return impl_->versions_.count_to_shed(bytes, globals().level);
}

std::vector<Ptr<Schema>> Machine::schemas() const { return impl_->schemas_.all(); }

std::vector<QuotaView> Machine::quotas() const {
    auto quotas = impl_->quotas_.all();
    if (quotas.empty() || !quotas.front().quota->prefix.empty()) {
        quotas.insert(quotas.begin(), {nullptr, key_bytes(), key_count()});
    }
    return quotas;
}

Revision Machine::history_floor(const Subject& subject, bool is_prefix) const {
    return impl_->history_.floor(subject, is_prefix);
}
std::vector<Ptr<Change>> Machine::history(Revision since, std::size_t limit) const {
    return impl_->history_.since(since, limit);
}
std::vector<Ptr<Change>> Machine::history_before(Revision before, std::size_t limit) const {
    return impl_->history_.before(before, limit);
}

}  // namespace gavel::statemachine
