#include "chance.h"

#include <algorithm>
#include <iterator>

#include "statemachine/keys/content_types.h"

namespace gavel::statemachine {

Entry Chance::entry(const Machine& machine) {
    Entry entry{.request = request(machine),
                .stamp = static_cast<TimeMs>(10'000 + machine.revision() * 50) -
                         static_cast<TimeMs>(prng_.below(200)),
                .command = command(machine),
                .spares_room = prng_.chance(5)};
    if (prng_.chance(15)) {
        entry.idempotency = IdempotencyKey{name("k", 9), prng_.below(3)};
    }
    if (level_ > first_level) add_level_2(machine, entry);
    // Before the caller is drawn, who has to fit the command.
    if (machine.globals().level >= consul_level) add_level_6(machine, entry);
    // Commands on keys and locks do not give way, so that both stay as busy as at other levels.
    const bool is_replaceable = std::visit(
        []<class Kind>(const Kind&) {
            return OneOf<Kind, LeaderStart, ChangeMembers, SetQuota, SetSchema, LeaveQueue>;
        },
        entry.command);
    if (machine.globals().level >= tree_level && is_replaceable && percent(45))
        entry.command = tree_command(machine);
    if (machine.globals().level >= job_level && percent(15)) entry.command = job_command(machine);
    // A tree rarely grows beyond what one command deletes, so that opportunity is used.
    if (machine.globals().level >= stepwise_delete_level &&
        machine.key_count("key/") > machine.limits().deleted_at_once && percent(10)) {
        entry.command = DeletePrefix{.key = "key/", .in_steps = true};
    }
    if (machine.globals().level >= key_ttl_level) add_ttls(machine, entry.command);
    if (level_ >= access_level) add_level_3(machine, entry);
    if (machine.globals().level >= signature_level) add_level_4(machine, entry);
    if (machine.globals().level >= graceful_locks_level) add_level_5(entry);
    if (level_ >= sequence_level) add_level_8(machine, entry);
    if (machine.globals().level >= one_holder_level) add_level_9(entry);
    if (prng_.chance(10) && !sent_.empty()) return sent_[prng_.below(sent_.size())];
    sent_.push_back(entry);
    if (sent_.size() > 20) sent_.pop_front();
    return entry;
}

void Chance::add_level_2(const Machine& machine, Entry& entry) {
    const Globals& globals = machine.globals();
    if (prng_.chance(globals.level < level_ ? 3 : 1)) {
        entry.command = RaiseLevel{level_, globals.epochs.back().number - prng_.below(2)};
        // Some clusters stop at the level between.
        if (level_ >= access_level && percent(25)) std::get<RaiseLevel>(entry.command).level = 2;
        if (level_ >= signature_level && percent(20)) std::get<RaiseLevel>(entry.command).level = 3;
    }
    if (globals.level == first_level) return;
    // Leaders come and go, and some commands are those of the last one, or of level 1.
    if (prng_.chance(4)) reading_ = {reading_.ballot + 1, 1};
    reading_.at += static_cast<DurationMs>(prng_.below(140));
    if (prng_.chance(95))
        entry.reading = {reading_.ballot - (prng_.chance(4) ? 1 : 0), reading_.at};
    if (prng_.chance(3)) entry.stamp = static_cast<TimeMs>(prng_.below(3)) * 9'000;

    if (auto* schema = std::get_if<SetSchema>(&entry.command)) {
        schema->only_replaces = percent(30);
        schema->is_extended = globals.level >= extended_schema_level && percent(50);
    }
    if (auto* quota = std::get_if<SetQuota>(&entry.command)) quota->only_replaces = percent(30);
    auto* members = std::get_if<ChangeMembers>(&entry.command);
    if (members == nullptr) return;
    if (auto* add = std::get_if<AddMember>(&members->changes.front())) {
        add->newest_level = prng_.below(4);
    }
    if (prng_.chance(50)) {
        const auto who = static_cast<MemberNumber>(1 + prng_.below(4));
        members->changes.resize(prng_.below(2));
        members->changes.emplace_back(SetAddress{who, name("n", 9)});
    }
}

void Chance::add_level_4(const Machine& machine, Entry& entry) {
    if (auto* members = std::get_if<ChangeMembers>(&entry.command)) {
        if (percent(50)) members->author = "ann";
        if (percent(50)) members->reason = "why";
    }
    auto* back = std::get_if<RollBack>(&entry.command);
    if (back != nullptr && percent(50))
        back->if_as_at =
            machine.revision() + 1 - prng_.below(std::min<Revision>(machine.revision(), 30) + 1);
}

void Chance::add_level_5(Entry& entry) {
    const auto add = [this]<class Kind>(Kind& command) {
        if constexpr (requires { command.leave_after; })
            command.leave_after = percent(30) ? 5'000 : 0;
        if constexpr (requires { command.asks_first; })
            command.asks_first = command.force && percent(30);
    };
    std::visit(add, entry.command);
}

void Chance::add_level_6(const Machine& machine, Entry& entry) {
    // Consul's sessions take no locks, so there is one at most, and mostly another one asks.
    const auto consuls = std::ranges::count_if(
        machine.sessions(), [](const auto& one) { return one.second->consul.has_value(); });
    if (auto* acquire = std::get_if<AcquireLock>(&entry.command)) {
        for (int tries = 0; tries < 4; ++tries) {
            const auto asking = machine.session(acquire->session);
            if (asking && asking->consul) acquire->session = session(machine);
        }
    }
    // Only commands on keys give way, so that locks stay as busy as at other levels.
    const bool is_of_keys = std::holds_alternative<PutKey>(entry.command) ||
                            std::holds_alternative<Transact>(entry.command);
    if (auto* open = std::get_if<OpenSession>(&entry.command);
        open != nullptr && consuls == 0 && percent(60)) {
        open->consul =
            ConsulTerms{"n1", static_cast<MemberNumber>(prng_.below(2)), percent(40), "1s", 7};
        open->lock_delay *= 5;
        if (percent(30)) open->ttl = 0;
    } else if (const auto ends = machine.ends_of_key_delays();
               is_of_keys && percent(ends.empty() ? 3 : 25)) {
        entry.command = ends.empty() ? EndKeyDelays{1, 1} : ends[prng_.below(ends.size())];
    } else if (is_of_keys && percent(60)) {
        ConsulTransact command{{consul_operation(machine)}};
        while (percent(25)) command.operations.push_back(consul_operation(machine));
        entry.command = command;
        entry.idempotency.reset();
    }
}

void Chance::add_level_8(const Machine& machine, Entry& entry) {
    // Clients send sequenced keys before the upgrade, too.
    if (!std::holds_alternative<ConsulTransact>(entry.command) && percent(25)) {
        entry.idempotency = IdempotencyKey{percent(70) ? sequenced_key(machine) : name("p", 40),
                                           percent(90) ? 0U : 1U};
    }
    if (machine.globals().level < sequence_level) return;
    const auto describe_session = [this]<class Kind>(Kind& command) {
        if constexpr (OneOf<Kind, AcquireLock, AcquireLocks>) {
            if (command.session != 0) return;
            if (percent(50)) command.session_name = name("s", 3);
            if (percent(50)) command.lock_delay = 100;
        }
    };
    std::visit(describe_session, entry.command);
}

void Chance::add_level_9(Entry& entry) {
    const auto add = [this]<class Kind>(Kind& command) {
        if constexpr (requires { command.intervention; }) {
            if (percent(40)) command.intervention = Intervention{"ann", "why", percent(40)};
        }
        if constexpr (requires { command.guard; }) {
            if (command.guard) command.guard->locks_held = prng_.below(3);
        }
        if constexpr (std::is_same_v<Kind, DeletePrefix>) {
            if (percent(50)) command.key += '/';
            command.in_steps = percent(50);
            if (command.in_steps) command.deleted_before = prng_.below(2);
        }
        if constexpr (std::is_same_v<Kind, PinMembers>) {
            const auto letter = static_cast<char>('a' + prng_.below(4));
            command.keys = {
                {static_cast<MemberNumber>(1 + prng_.below(4)), std::string(32, letter)}};
        }
        if constexpr (std::is_same_v<Kind, RollBack>) {
            if (command.is_prefix && percent(30)) command.except = {name("key/", 6)};
        }
    };
    std::visit(add, entry.command);
    if (std::holds_alternative<PinMembers>(entry.command) && percent(30))
        entry.command = ResumeLocks{};
    for_each_put(entry.command, [this](auto& put) {
        if (percent(30)) put.form = static_cast<ValueForm>(1 + prng_.below(3));
    });
}

// Most runs have locks of their own, so that they start often enough to repeat and discard labels.
Command Chance::job_command(const Machine& machine) {
    const std::string lock = percent(70) ? "job/0" : name(percent(50) ? "job/" : "lock/", 2);
    if (percent(4)) return ForgetJob{lock};
    const auto view = machine.lock(lock);
    if (view && !view->holders.empty() && percent(55)) {
        ReleaseLock release{
            .name = lock, .session = view->holders[0]->session, .was_not_started = percent(15)};
        if (!release.was_not_started && percent(85)) release.exit_code = prng_.below(3);
        return release;
    }
    RunTerms terms{.attempts = prng_.between(1, 3)};
    if (percent(25)) terms.every = static_cast<DurationMs>(1'000 * prng_.between(1, 8));
    if (terms.every > 1'000 && percent(50)) terms.offset = 1'000;
    if (terms.every == 0 || percent(30))
        terms.label = 'v' + std::to_string(7 + machine.revision() / 100 + prng_.below(2));
    const bool opens = percent(40);
    return AcquireLock{.name = lock,
                       .session = opens ? 0 : session(machine),
                       .details = {.run = terms},
                       .wait = percent(75) ? 5'000 : 0,
                       .ttl = opens ? 1'000 : 0};
}

void Chance::add_ttls(const Machine& machine, Command& command) {
    const auto add = [this](auto& put) {
        if (put.session == 0 && percent(30))
            put.ttl = static_cast<DurationMs>(prng_.between(1'000, 1'500));
    };
    if (auto* put = std::get_if<PutKey>(&command)) add(*put);
    if (auto* transact = std::get_if<Transact>(&command)) {
        for (Operation& operation : transact->then) {
            if (auto* put = std::get_if<PutOperation>(&operation)) add(*put);
        }
    }
    const bool is_replaceable =
        std::holds_alternative<DeleteKey>(command) || std::holds_alternative<PinMembers>(command);
    if (is_replaceable && percent(machine.expiring_key_count() > 0 ? 60 : 5))
        command = ExpireKeys{};
}

Command Chance::tree_command(const Machine& machine) {
    const auto recent = [&](Revision span) {
        return machine.revision() + 1 - prng_.below(std::min(machine.revision(), span) + 1);
    };
    std::vector<PutOperation> puts;
    while (percent(65)) {
        const std::string key = key_name(machine);
        puts.push_back({.key = key, .value = name("v", 2), .schema = schema_of(machine, key)});
    }
    switch (prng_.below(8)) {
        case 0:
            return StagePuts{"key/", puts};
        case 1:
            return DiscardPuts{"key/", {recent(9)}};
        case 2:
        case 3:
            return SetTag{name("t", 2), "key/",
                          percent(40) ? std::optional(recent(30)) : std::nullopt, percent(50)};
        case 4:
            return RemoveTag{name("t", 3), "key/"};
        default:
            break;
    }
    ApplyTree tree{.prefix = "key/", .puts = puts, .prunes = percent(50)};
    for (const Row& row : machine.rows()) {
        const auto* part = std::get_if<Ptr<StagedPart>>(&row.value);
        if (part != nullptr && percent(70)) tree.parts.push_back((*part)->id);
    }
    if (percent(30)) tree.if_as_at = recent(9);
    return tree;
}

// Usually a client's next write. Some are retries, delayed attempts, or have a revision that is
// too old or in the future.
std::string Chance::sequenced_key(const Machine& machine) {
    const std::string client = name("client-with-number-", 5);
    std::uint64_t& latest = sequences_.try_emplace(client, 2).first->second;
    if (percent(80)) ++latest;
    const std::uint64_t sequence = percent(10) ? latest - 1 : latest;
    const Revision revision = percent(75) ? machine.revision() + (percent(5) ? 1 : 0)
                                          : prng_.below(machine.revision() + 1);
    return "gavel-seq." + client + '.' + std::to_string(sequence) + '.' + std::to_string(revision);
}

ConsulOperation Chance::consul_operation(const Machine& machine) {
    using Verb = ConsulOperation::Verb;
    const auto verb = percent(35) ? Verb::lock : static_cast<Verb>(prng_.below(14));
    ConsulOperation one{.verb = verb, .key = key_name(machine)};
    if (percent(one.names_a_tree() ? 60 : 8)) one.key.resize(prng_.below(5));
    const auto present = machine.key(one.key);
    one.index = present && percent(70) ? present->modified : prng_.below(2);
    one.session = present && present->marks.holder != 0 && percent(70) ? present->marks.holder
                                                                       : session(machine);
    if (!one.puts()) return one;
    one.value = name("v", 2);
    one.flags = prng_.below(2);
    one.schema = schema_of(machine, one.key);
    return one;
}

std::string Chance::name(const char* prefix, std::uint64_t count) {
    return prefix + std::to_string(prng_.below(count));
}

// From level 8 on two of the eight names are long, if the store has room for them.
std::string Chance::key_name(const Machine& machine) {
    std::string key = name("key/", 8);
    const bool allows_long = machine.globals().level >= long_names_level &&
                             machine.limits().key_bytes > key_name_bytes_max;
    if (allows_long && key == "key/6") key.resize(name_bytes_max + 1, 'n');
    if (allows_long && key == "key/7") key.resize(key_name_bytes_max, 'n');
    return key;
}

// Mostly of a member that there is: what comes from one that has gone is not executed.
RequestId Chance::request(const Machine& machine) {
    const auto& members = machine.globals().epochs.back().members;
    const auto member = members.empty() || prng_.chance(10)
                            ? static_cast<MemberNumber>(prng_.below(4))
                            : members[prng_.below(members.size())].id;
    if (prng_.chance(2)) ++boot_[member];
    std::uint64_t& number = number_[member];
    number += prng_.below(3);
    return {member, boot_[member], number - std::min(number, prng_.below(8))};
}

SessionId Chance::session(const Machine& machine) {
    const bool one_that_ends = !machine.ending_sessions().empty() && prng_.chance(30);
    const auto& sessions = one_that_ends ? machine.ending_sessions() : machine.sessions();
    if (sessions.empty() || prng_.chance(5)) return prng_.below(50);
    return std::next(sessions.begin(), static_cast<long>(prng_.below(sessions.size())))->first;
}

Token Chance::token(const Machine& machine, const std::string& lock) {
    const auto found = machine.lock(lock);
    if (!found || prng_.chance(20)) return prng_.below(50);
    const auto& holders = found->holders;
    if (!holders.empty()) return holders[prng_.below(holders.size())]->token;
    return found->lock && found->lock->last_release ? found->lock->last_release->token : 1;
}

Revision Chance::attempt(const Machine& machine, const std::string& lock, SessionId session) {
    const auto found = machine.lock(lock);
    if (!found) return prng_.below(50);
    for (const auto& waiter : found->queue) {
        if (waiter->session == session && prng_.chance(80)) return waiter->attempt;
    }
    return prng_.below(50);
}

Precondition Chance::precondition(const Machine& machine, const std::string& key) {
    const auto value = machine.key(key);
    if (prng_.chance(50)) return {};
    return {static_cast<Precondition::Kind>(prng_.below(5)),
            {value ? value->modified : 1, prng_.below(20)}};
}

Command Chance::member_change(const Machine& machine) {
    const Epoch& newest = machine.globals().epochs.back();
    const auto someone = static_cast<MemberNumber>(1 + prng_.below(newest.members.size() + 2));
    ChangeMembers change{.based_on = newest.number - prng_.below(2)};
    switch (prng_.below(3)) {
        case 0: {
            const std::string who = name("n", 9);
            change.changes.emplace_back(AddMember{who, who, prng_.below(3), prng_.chance(50)});
            break;
        }
        case 1:
            change.changes.emplace_back(RemoveMember{someone});
            break;
        default:
            change.changes.emplace_back(
                SetRole{someone, prng_.chance(70) ? Role::voter : Role::learner});
    }
    return change;
}

Compare Chance::compare(const Machine& machine) {
    const auto kind = static_cast<Compare::Kind>(prng_.below(7));
    if (kind == Compare::Kind::token) {
        const std::string lock = name("lock/", 5);
        return {kind, lock, token(machine, lock), {}};
    }
    const std::string key = key_name(machine);
    const auto present = machine.key(key);
    Compare compare{.kind = kind, .name = key};
    if (present && prng_.chance(80)) {
        compare.number = kind == Compare::Kind::revision ? present->modified : present->version;
        compare.value = present->value;
    }
    return compare;
}

Operation Chance::operation(const Machine& machine) {
    const std::string key = key_name(machine);
    switch (prng_.below(5)) {
        case 0:
            return DeleteOperation{prng_.chance(20) ? "key" : key, prng_.chance(40)};
        case 1:
        case 2:
            return GetOperation{key};
        default:
            return PutOperation{.key = key,
                                .value = Bytes(std::string(prng_.below(40), 't')),
                                .session = prng_.chance(30) ? session(machine) : 0,
                                .schema = schema_of(machine, key)};
    }
}

std::optional<Guard> Chance::guard(const Machine& machine) {
    if (prng_.chance(70)) return std::nullopt;
    const std::string lock = name("lock/", 5);
    return Guard{lock, token(machine, lock)};
}

Command Chance::transaction(const Machine& machine) {
    Transact transact{.author = "t", .guard = guard(machine)};
    while (prng_.chance(50)) transact.compares.push_back(compare(machine));
    while (prng_.chance(60)) transact.then.push_back(operation(machine));
    while (prng_.chance(60)) transact.otherwise.push_back(operation(machine));
    return transact;
}

Command Chance::open_session() {
    return OpenSession{
        .name = "s", .ttl = 1'000, .lock_delay = static_cast<DurationMs>(prng_.below(2) * 100)};
}

// Locks are worth something only where several want them.
bool Chance::is_lonely(const Machine& machine) {
    return machine.sessions().size() < 4 && prng_.chance(70);
}

// Under one limit mostly, or most would be refused.
std::uint64_t Chance::limit(LockMode mode) {
    if (mode == LockMode::exclusive) return 0;
    return prng_.chance(90) ? 2 : prng_.below(3);
}

Command Chance::acquire(const std::string& lock, SessionId who) {
    const auto mode = prng_.chance(35) ? LockMode::exclusive : LockMode::shared;
    const bool opens = prng_.chance(10);
    return AcquireLock{.name = lock,
                       .session = opens ? 0 : who,
                       .details = {name("m", 3)},
                       .wait = prng_.chance(75) ? 5'000 : 0,
                       .mode = mode,
                       .limit = limit(mode),
                       .ttl = opens ? 1'000 : 0};
}

Command Chance::acquire_several(SessionId who) {
    const bool opens = who == 0 || prng_.chance(10);
    AcquireLocks command{.session = opens ? 0 : who,
                         .locks = {},
                         .details = {name("m", 3)},
                         .wait = prng_.chance(75) ? 5'000 : 0,
                         .ttl = opens ? 1'000 : 0};
    for (int i = 0; i < 5; ++i) {
        if (!prng_.chance(50) && (i != 4 || !command.locks.empty())) continue;
        const auto mode = prng_.chance(50) ? LockMode::exclusive : LockMode::shared;
        command.locks.push_back({"lock/" + std::to_string(i), mode, limit(mode)});
    }
    return command;
}

Command Chance::quota() {
    constexpr const char* prefixes[] = {"", "key/", "key/1", "k", "other"};
    SetQuota quota{.prefix = prefixes[prng_.below(5)]};
    if (prng_.chance(40)) quota.bounds.bytes = prng_.below(150);
    if (prng_.chance(40)) quota.bounds.keys = prng_.below(8);
    if (prng_.chance(20)) quota.bounds.sessions = 3 + prng_.below(4);
    return quota;
}

Command Chance::schema() {
    constexpr const char* prefixes[] = {"key/1", "key/2", "k", "other"};
    return SetSchema{.prefix = prefixes[prng_.below(4)], .text = prng_.chance(50) ? "{}" : ""};
}

// Mostly the one that governs.
Revision Chance::schema_of(const Machine& machine, const std::string& key) {
    Revision governing = 0;
    std::size_t longest = 0;
    for (const auto& each : machine.schemas()) {
        if (!key.starts_with(each->prefix) || each->prefix.size() < longest) continue;
        longest = each->prefix.size();
        governing = each->revision;
    }
    return prng_.chance(85) ? governing : prng_.below(50);
}

Command Chance::command(const Machine& machine) {
    const SessionId who = session(machine);
    const std::string lock = name("lock/", 5), key = key_name(machine);
    switch (prng_.below(29)) {
        case 28:
            if (is_lonely(machine)) return open_session();
            return ExpireSessions{{who, session(machine), session(machine)},
                                  prng_.chance(80) ? machine.globals().leader_start : 1};
        case 26:
            return schema();
        case 27:
            return quota();
        case 20:
        case 21:
            return transaction(machine);
        case 22:
            return DeletePrefix{prng_.chance(50) ? "key" : key, "", guard(machine)};
        case 23:
            return PutKey{.key = key,
                          .value = "e",
                          .session = prng_.chance(70) ? who : 0,
                          .guard = guard(machine),
                          .schema = schema_of(machine, key)};
        case 16:
            return PinMembers{{{static_cast<MemberNumber>(1 + prng_.below(4)), prng_.below(9)}}};
        case 17:
            return member_change(machine);
        case 18: {
            const auto back = prng_.below(25);
            RollBack command{.target = prng_.chance(50) ? key : "key/",
                             .to = machine.revision() + 2 - std::min(machine.revision() + 2, back),
                             .guard = guard(machine),
                             .reason = name("r", 3)};
            command.is_prefix = !prng_.chance(40);
            return command;
        }
        case 19:
            return PutKey{.key = key, .value = name("v", 3), .reason = name("r", 3)};
        case 0:
            return LeaderStart{static_cast<MemberNumber>(1 + prng_.below(3))};
        case 1:
        case 2:
            return open_session();
        case 3:
            return is_lonely(machine) ? open_session() : Command(EndSession{who});
        case 4:
            if (is_lonely(machine)) return open_session();
            return ExpireSession{who, prng_.chance(80) ? machine.globals().leader_start : 1};
        case 5: {
            const auto found = machine.lock(lock);
            return EndLockDelay{lock, found && found->lock && prng_.chance(80)
                                          ? found->lock->delayed_at
                                          : prng_.below(50)};
        }
        case 6:
            return LeaveQueue{lock, who, attempt(machine, lock, who)};
        case 7:
        case 8: {
            ReleaseLock release{.name = lock};
            if (prng_.chance(70)) release.session = who;
            if (prng_.chance(50)) release.token = token(machine, lock);
            release.force = prng_.chance(20);
            if (release.force) release.reason = release.author = "x";
            return release;
        }
        case 9:
        case 10:
        case 11:
        case 12:
            return acquire(lock, who);
        case 24:
        case 25:
            return acquire_several(who);
        case 13:
        case 14:
            return PutKey{.key = key,
                          .value = Bytes(std::string(prng_.below(40), 'v')),
                          .precondition = precondition(machine, key),
                          .schema = schema_of(machine, key)};
        default:
            return DeleteKey{.key = key, .precondition = precondition(machine, key)};
    }
}

}  // namespace gavel::statemachine
