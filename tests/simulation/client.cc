#include "tests/simulation/client.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "tests/simulation/failure.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {

using linearizability::Register;
using statemachine::Precondition;
using statemachine::SessionId;

namespace {

WriteKeys::Style style_of_keys(Prng& prng) {
    if (prng.chance(60)) return WriteKeys::Style::sequenced;
    return prng.chance(50) ? WriteKeys::Style::one_shot : WriteKeys::Style::plain;
}

}  // namespace

Client::Client(World& world, std::uint64_t number)
    : world_(world),
      number_(number),
      prng_(world.settings().seed * 131 + number),
      past_prng_(world.settings().seed * 139 + number),
      more_(world.settings().seed * 149 + number),
      keys_(number, style_of_keys(more_)) {}

void Client::start() { think(); }
void Client::finish() { finishing_ = true; }

void Client::think() {
    world_.schedule().after(random_think(), [this] { act(); });
}

Time Client::random_think() { return prng_.below(2 * world_.settings().think) + 1; }

void Client::next() {
    busy_ = false;
    if (!finishing_) think();
}

void Client::act() {
    if (finishing_) return;
    busy_ = true;
    if (more_.chance(25)) return act_on_store();
    if (past_prng_.chance(world_.settings().looks_back_percent)) return act_on_the_past();
    if (prng_.chance(55)) return act_on_key();
    if (!session_) return open_session();
    if (prng_.chance(4)) return end_session();
    if (prng_.chance(3)) vanish();
    act_on_lock();
}

std::optional<Client::Held> Client::believes_in(const std::string& lock, Time now) const {
    if (!session_ || now >= session_->kept_until) return std::nullopt;
    const auto held = session_->held.find(lock);
    return held == session_->held.end() ? std::nullopt : std::optional(held->second);
}

// ---- Keys ---------------------------------------------------------------------------------------

void Client::act_on_key() {
    const std::string key = "k" + std::to_string(prng_.below(world_.settings().keys));
    const std::uint64_t dice = prng_.below(10);
    if (dice < 4) return get(key);
    if (dice < 8) return put(key);
    remove(key);
}

void Client::get(const std::string& key) {
    const bool stale = prng_.chance(world_.settings().stale_clients_percent);
    const std::size_t call = stale ? 0
                                   : world_.histories().keys.call(number_, world_.schedule().now(),
                                                                  Register::get().of(key));
    read(
        stale,
        [this, key, stale, call](const core::Core& core) -> Copied {
            const auto found = core.machine().key(key);
            const std::uint64_t applied = core.machine().revision();
            return [this, key, stale, call, found, applied] {
                expect(!stale || applied >= seen_revision_, "a client reads its own writes");
                seen_revision_ = std::max(seen_revision_, applied);
                key_revisions_[key] = found ? found->modified : 0;
                if (stale) return;
                world_.histories().keys.answer(
                    call, world_.schedule().now(),
                    found ? Register::found(std::string(found->value.view()), found->modified)
                          : Register::absent());
            };
        },
        4);
}

Register::Input Client::conditional(Register::Input input, const std::string& key) {
    using Condition = Register::Input::Condition;
    const bool puts = input.kind == Register::Input::Kind::put;
    const std::uint64_t dice = prng_.below(10);
    if (dice < 3 && key_revisions_[key] != 0) {
        input.condition = Condition::matches;
        input.revisions = {key_revisions_[key]};
    } else if (dice == 3) {
        input.condition = Condition::present;
    } else if (dice == 4 && puts) {
        input.condition = Condition::absent;
    } else if (dice == 5 && puts && key_revisions_[key] != 0) {
        input.condition = Condition::none_matches;
        input.revisions = {key_revisions_[key]};
    }
    return input;
}

namespace {

Precondition precondition(const Register::Input& input) {
    // The enumerations are alike.
    return {static_cast<Precondition::Kind>(input.condition), input.revisions};
}

}  // namespace

void Client::put(const std::string& key) {
    const std::string value = std::to_string(number_) + "-" + std::to_string(++last_value_);
    const auto input = conditional(Register::put(value), key);
    const std::size_t call =
        world_.histories().keys.call(number_, world_.schedule().now(), input.of(key));
    submit({.command = statemachine::PutKey{.key = key,
                                            .value = value,
                                            .content_type = "text/plain",
                                            .precondition = precondition(input),
                                            .guard = guard()},
            .done =
                [this, key, call](const core::Executed& executed) {
                    if (std::holds_alternative<statemachine::KeyPut>(executed.outcome)) {
                        key_revisions_[key] = executed.revision;
                    }
                    finish_key(call, executed);
                },
            .gave_up =
                [this, call](bool may_be_done) {
                    if (!may_be_done) world_.histories().keys.forget(call);
                }});
}

void Client::remove(const std::string& key) {
    const auto input = conditional(Register::remove(), key);
    const std::size_t call =
        world_.histories().keys.call(number_, world_.schedule().now(), input.of(key));
    submit({.command =
                statemachine::DeleteKey{
                    .key = key, .precondition = precondition(input), .guard = guard()},
            .done = [this, call](const core::Executed& executed) { finish_key(call, executed); },
            .gave_up =
                [this, call](bool may_be_done) {
                    if (!may_be_done) world_.histories().keys.forget(call);
                }});
}

void Client::finish_key(std::size_t call, const core::Executed& executed) {
    auto& keys = world_.histories().keys;
    const Time now = world_.schedule().now();
    using namespace statemachine;
    if (std::holds_alternative<KeyPut>(executed.outcome)) {
        keys.answer(call, now, Register::written(executed.revision));
    } else if (std::holds_alternative<KeyDeleted>(executed.outcome)) {
        keys.answer(call, now, Register::removed(executed.revision));
    } else if (std::holds_alternative<KeyNotFound>(executed.outcome)) {
        keys.answer(call, now, Register::absent());
    } else if (const auto* failed = std::get_if<PreconditionFailed>(&executed.outcome)) {
        keys.answer(call, now, Register::refused(failed->present));
    } else if (std::holds_alternative<StaleToken>(executed.outcome)) {
        keys.forget(call);
    } else {
        throw Failure("a key command has an outcome of its kind");
    }
}

// ---- The past ----------------------------------------------------------------------------------

void Client::act_on_the_past() {
    const std::string key = "p" + std::to_string(past_prng_.below(4));
    const std::uint64_t dice = past_prng_.below(10);
    if (dice < 4) return look_back();
    const bool has_trees = world_.observer().machine().globals().level >= statemachine::tree_level;
    if (has_trees && (dice == 4 || staged_part_ != 0)) return change_tree();
    if (dice < 7) {
        return change(statemachine::PutKey{
            .key = key,
            .value = std::to_string(number_) + "/" + std::to_string(past_prng_.below(5))});
    }
    if (dice < 8) return change(statemachine::DeleteKey{.key = key});
    statemachine::RollBack back{.target = past_prng_.chance(50) ? "p" : key};
    back.is_prefix = back.target == "p";
    back.to = seen_revision_ - std::min(seen_revision_, past_prng_.below(80));
    if (tagged_revision_ != 0 && past_prng_.chance(30)) back.to = tagged_revision_;
    change(back);
}

void Client::change_tree() {
    using namespace statemachine;
    const std::string tag = "t" + std::to_string(past_prng_.below(2));
    const auto put = [this](const char* key) {
        return PutOperation{.key = key, .value = std::to_string(past_prng_.below(3))};
    };
    const std::uint64_t dice = past_prng_.below(10);
    if (dice < 1) return change(RemoveTag{tag, "p"});
    if (dice < 4) {
        return submit({.command = SetTag{.name = tag, .prefix = "p", .replaces = true},
                       .done =
                           [this](const core::Executed& executed) {
                               if (const auto* set = std::get_if<TagSet>(&executed.outcome))
                                   tagged_revision_ = set->revision;
                           },
                       .gave_up = [](bool) {}});
    }
    if (dice < 6 || staged_part_ != 0) {
        ApplyTree tree{.prefix = "p", .puts = {put("p2")}, .prunes = past_prng_.chance(50)};
        if (staged_part_ != 0) tree.parts = {std::exchange(staged_part_, 0)};
        return change(tree);
    }
    submit({.command = StagePuts{"p", {put("p0"), put("p1")}},
            .done = [this](const core::Executed& executed) { staged_part_ = executed.revision; },
            .gave_up = [](bool) {}});
}

// What it changes is compared by the observer.
void Client::change(statemachine::Command command) {
    submit({.command = std::move(command),
            .done = [](const core::Executed&) {},
            .gave_up = [](bool) {}});
}

void Client::look_back() {
    const std::uint64_t back = past_prng_.below(past_prng_.chance(50) ? 20 : 400);
    const bool lists = past_prng_.chance(30);
    const std::string prefix = past_prng_.chance(50) ? "p" : "";
    const std::string key = past_prng_.chance(60)
                                ? "p" + std::to_string(past_prng_.below(4))
                                : "k" + std::to_string(past_prng_.below(world_.settings().keys));
    const std::size_t limit = 1 + past_prng_.below(5);
    const bool stale = past_prng_.chance(world_.settings().stale_clients_percent);
    read(
        stale,
        [this, back, lists, prefix, key, limit](const core::Core& core) -> Copied {
            const auto& machine = core.machine();
            const auto revision = machine.revision() - std::min(machine.revision(), back);
            const auto& archive = world_.observer().archive();
            if (lists) {
                archive.check_list(machine, prefix, limit, revision);
            } else {
                archive.check_key(machine, key, revision);
            }
            return [] {};
        },
        4);
}

// ---- Sessions -----------------------------------------------------------------------------------

void Client::open_session() {
    const Settings& settings = world_.settings();
    const Time sent = world_.schedule().now();
    const auto ttl = static_cast<std::int64_t>(settings.session_ttl_ms);
    submit(
        {.command =
             statemachine::OpenSession{"c" + std::to_string(number_), ttl,
                                       static_cast<std::int64_t>(settings.lock_delay_ms), ""},
         .done =
             [this, sent](const core::Executed& executed) {
                 const auto* opened = std::get_if<statemachine::SessionOpened>(&executed.outcome);
                 expect(opened != nullptr, "a session is opened");
                 on_session(opened->session, sent + world_.settings().session_ttl_ms * millisecond);
             },
         .gave_up = [](bool) {}});
}

void Client::on_session(SessionId id, Time kept_until) {
    kept_until -= world_.settings().lease_margin();
    if (world_.schedule().now() >= kept_until) return;  // It took too long.
    session_ = Session{.id = id, .kept_until = kept_until};
    world_.trace().line(world_.schedule().now(), "client", number_, "session", id, kept_until);
    watch_lease(id);
    keep_alive(id);
}

void Client::watch_lease(SessionId id) {
    world_.schedule().after(session_->kept_until - world_.schedule().now(), [this, id] {
        if (!session_ || session_->id != id) return;
        if (world_.schedule().now() >= session_->kept_until) return lose_session(false);
        watch_lease(id);
    });
}

void Client::keep_alive(SessionId id) {
    const Time ttl = world_.settings().sure_of_session();
    world_.schedule().after(ttl / 6 + prng_.below(ttl / 4), [this, id, ttl] {
        if (finishing_ || !session_ || session_->id != id || !session_->keeps_alive) return;
        const Time sent = world_.schedule().now();
        const std::size_t call = world_.histories().sessions.call(
            number_, sent, {SessionModel::Input::Kind::keep_alive, std::to_string(id)});
        const auto forget = [this, call, id] {
            world_.histories().sessions.forget(call);
            if (session_ && session_->id == id) keep_alive(id);
        };
        connection_.send(
            [id, ttl](core::Core& core, std::uint64_t ticket) {
                core.keep_alive(ticket, id, ttl / 2 / millisecond);
            },
            [this, id, ttl, sent, call, forget](const core::Core&,
                                                const core::Turn::Answer& answer) -> Copied {
                const auto* kept =
                    std::get_if<core::KeptAlive>(&std::get<core::Turn::KeptAlive>(answer).result);
                if (kept == nullptr) return forget;
                return [this, id, ttl, sent, call, found = kept->found] {
                    auto& sessions = world_.histories().sessions;
                    if (found) {
                        sessions.answer(call, world_.schedule().now(), {true});
                    } else {
                        sessions.forget(call);
                    }
                    if (!session_ || session_->id != id) return;
                    if (!found) return lose_session(true);
                    session_->kept_until = std::max(session_->kept_until, sent + ttl);
                    world_.trace().line(world_.schedule().now(), "client", number_, "keeps", id,
                                        session_->kept_until);
                    keep_alive(id);
                };
            },
            forget, ttl / 2);
    });
}

bool Client::is_dismissed(SessionId id) const {
    const auto session = world_.observer().machine().session(id);
    return session != nullptr && session->dismissed != 0;
}

// Told, or by its own clock, the client learns that its session has lapsed.
void Client::lose_session(bool told) {
    // In the worst case, a holder that is asked to stop works on for as long as its lease lasts.
    if (told && is_dismissed(session_->id)) return;
    const Time now = world_.schedule().now();
    world_.trace().line(now, "client", number_, "loses", session_->id, session_->kept_until);
    expect(!told || now >= session_->kept_until, "a session lives for its full time");
    world_.counters().count(told ? "client told that its session ended"
                                 : "client gave its session up");
    const bool delays = world_.settings().lock_delay_ms > 0;
    const std::string object = std::to_string(session_->id);
    for (const auto& lock : session_->touched) {
        world_.histories().locks.end(number_, session_->kept_until, lock, session_->id, delays);
    }
    world_.histories().sessions.call(number_, session_->kept_until,
                                     {SessionModel::Input::Kind::end, object});
    for (const auto& [lock, held] : session_->held) old_tokens_[lock] = held.token;
    session_.reset();
}

void Client::end_session() {
    const Time now = world_.schedule().now();
    for (const auto& [lock, held] : session_->held) old_tokens_[lock] = held.token;
    const Session session = std::move(*session_);
    session_.reset();
    std::vector<LockHistories::Call> calls;
    for (const auto& lock : session.touched) {
        calls.push_back(world_.histories().locks.end(number_, now, lock, session.id, false));
    }
    const std::string object = std::to_string(session.id);
    const std::size_t call =
        world_.histories().sessions.call(number_, now, {SessionModel::Input::Kind::end, object});
    // Unless it ends in time, it lapses.
    const auto lapses = [this, session, object] {
        const bool delays = world_.settings().lock_delay_ms > 0;
        for (const auto& lock : session.touched) {
            world_.histories().locks.end(number_, session.kept_until, lock, session.id, delays);
        }
        world_.histories().sessions.call(number_, session.kept_until,
                                         {SessionModel::Input::Kind::end, object});
    };
    submit({.command = statemachine::EndSession{session.id},
            .done =
                [this, session, calls, call, lapses](const core::Executed& executed) {
                    const Time then = world_.schedule().now();
                    // Ended, but what it held is freed by and by.
                    const bool ending =
                        std::holds_alternative<statemachine::SessionEnding>(executed.outcome);
                    const bool ended = ending || std::holds_alternative<statemachine::SessionEnded>(
                                                     executed.outcome);
                    expect(ended || then >= session.kept_until,
                           "a session lives until it is ended or its time is over");
                    if (!ended) lapses();
                    for (const auto& each : calls) {
                        if (ending) break;
                        world_.histories().locks.answer_end(each, then, ended);
                    }
                    world_.histories().sessions.answer(call, then, {ended});
                },
            .gave_up =
                [this, calls, call, lapses](bool may_be_done) {
                    lapses();
                    if (may_be_done) return;
                    for (const auto& each : calls) world_.histories().locks.forget(each);
                    world_.histories().sessions.forget(call);
                }});
}

// ---- Requests -----------------------------------------------------------------------------------

std::chrono::milliseconds Client::timeout() const {
    return std::chrono::milliseconds(world_.settings().request_timeout / millisecond);
}

void Client::submit(Operation operation) {
    operation.attempts = static_cast<unsigned>(prng_.between(1, 6));
    if (prng_.chance(70))
        operation.key = keys_.begin_write(world_.schedule().now(), seen_revision_);
    attempt(std::make_shared<Operation>(std::move(operation)));
}

void Client::attempt(const std::shared_ptr<Operation>& operation) {
    const core::Submission submission{operation->command, operation->key, timeout()};
    if (operation->key && !world_.is_healed() &&
        more_.chance(world_.settings().duplicated_percent)) {
        operation->may_be_done = true;
        deliver_duplicate(submission);
    }
    connection_.send(
        [submission](core::Core& core, std::uint64_t ticket) {
            core.submit(ticket, core::Submission(submission));
        },
        [this, operation](const core::Core&, const core::Turn::Answer& answer) -> Copied {
            const auto& result = std::get<core::Turn::Submitted>(answer).result;
            return [this, operation, result] { on_result(operation, result); };
        },
        [this, operation] { on_result(operation, std::nullopt); },
        world_.settings().request_timeout + operation->wait_ms * millisecond + second);
}

// As a proxy does that retries on its own. The copy may arrive before the request or long after it.
void Client::deliver_duplicate(const core::Submission& submission) {
    const Time delay = more_.below(more_.chance(50) ? 4 * world_.settings().think : 5 * second);
    world_.schedule().after(delay, [this, submission] {
        if (world_.is_healed()) return;
        world_.counters().count("request duplicated");
        world_.member(more_.next())
            .call(
                [submission](core::Core& core, std::uint64_t ticket) {
                    core.submit(ticket, core::Submission(submission));
                },
                [](const core::Core*, const core::Turn::Answer*) {});
    });
}

void Client::on_expired(const std::shared_ptr<Operation>& operation,
                        statemachine::Revision revision, statemachine::DurationMs retained) {
    const auto key = keys_.replace_expired(world_.schedule().now(), revision, retained);
    if (key) {
        world_.observer().writes().check_resent(*operation->key);
        operation->key = key;
        operation->may_be_done = false;
        if (operation->resends-- > 0) return attempt(operation);
    } else {
        world_.counters().count("outcome unknown after a key expired");
    }
    operation->gave_up(operation->may_be_done);
    next();
}

void Client::on_result(const std::shared_ptr<Operation>& operation,
                       const std::optional<core::SubmitResult>& result) {
    // Asked of a member that was removed meanwhile: nothing was done.
    const auto* executed = result ? std::get_if<core::Executed>(&*result) : nullptr;
    const bool too_old = executed != nullptr &&
                         std::holds_alternative<statemachine::RequestTooOld>(executed->outcome);
    if (executed != nullptr && !too_old) {
        seen_revision_ = std::max(seen_revision_, executed->revision);
        if (const auto* expired =
                std::get_if<statemachine::IdempotencyKeyExpired>(&executed->outcome)) {
            return on_expired(operation, executed->applied, expired->retained);
        }
        if (statemachine::lacks_room(executed->outcome)) {
            world_.counters().count("client refused for want of room");
            operation->gave_up(operation->may_be_done);
            return next();
        }
        if (operation->key) world_.observer().writes().check_acknowledged(*operation->key);
        check_grant(operation->command, *executed);
        operation->done(*executed);
        if (operation->key && prng_.chance(15)) ask_again(*operation, *executed);
        return next();
    }
    const bool unknown = !too_old && (!result || std::get<core::Failure>(*result).kind ==
                                                     core::Failure::Kind::outcome_unknown);
    operation->may_be_done = operation->may_be_done || unknown;
    const bool may_repeat = operation->key || !operation->may_be_done;
    if (operation->attempts > 0) --operation->attempts;
    connection_.switch_member();
    if (may_repeat && (operation->attempts > 0 || finishing_)) {
        world_.counters().count(unknown ? "request repeated" : "request refused");
        world_.schedule().after(random_think() / 2, [this, operation] { attempt(operation); });
        return;
    }
    world_.counters().count("request given up");
    operation->gave_up(operation->may_be_done);
    next();
}

namespace {

bool is_acquire(const statemachine::Command& command) {
    return std::holds_alternative<statemachine::AcquireLock>(command) ||
           std::holds_alternative<statemachine::AcquireLocks>(command);
}

SessionId session_of(const statemachine::Command& acquire) {
    const auto* one = std::get_if<statemachine::AcquireLock>(&acquire);
    return one != nullptr ? one->session : std::get<statemachine::AcquireLocks>(acquire).session;
}

bool makes_session(const statemachine::Command& acquire) { return session_of(acquire) == 0; }

}  // namespace

bool Client::had_all(const statemachine::Command& command, const statemachine::LockGranted& grant,
                     statemachine::Revision at) const {
    const auto had = [&](const std::string& lock, SessionId session) {
        return world_.observer().was_held(lock, grant.token, session != 0 ? session : grant.session,
                                          at);
    };
    if (const auto* one = std::get_if<statemachine::AcquireLock>(&command)) {
        return had(one->name, one->session);
    }
    const auto& several = std::get<statemachine::AcquireLocks>(command);
    return std::ranges::all_of(
        several.locks, [&](const auto& wanted) { return had(wanted.name, several.session); });
}

// Be it the first answer or that of a repeat.
void Client::check_grant(const statemachine::Command& command,
                         const core::Executed& executed) const {
    if (executed.over) world_.counters().count("repeat told that what it was given is over");
    const auto* granted = std::get_if<statemachine::LockGranted>(&executed.outcome);
    if (granted == nullptr || !is_acquire(command)) return;
    expect(had_all(command, *granted, executed.applied),
           "who is told that he has a lock had it when he was answered");
}

// Repeats are answered alike, but for what was given for a time that is over.
void Client::check_repeat(const Operation& operation, const core::Executed& first,
                          const core::Executed& again) const {
    using namespace statemachine;
    check_grant(operation.command, again);
    const auto* granted = std::get_if<LockGranted>(&first.outcome);
    if (again.over) {
        const auto* put = std::get_if<PutKey>(&operation.command);
        expect(
            first.over || granted != nullptr || put != nullptr || makes_session(operation.command),
            "nobody loses what he was refused");
        if (granted != nullptr) {
            const SessionId session =
                makes_session(operation.command) ? granted->session : session_of(operation.command);
            expect(!had_all(operation.command, *granted, again.applied) ||
                       world_.observer().was_ending(session, again.applied),
                   "who is told that he has lost a lock has lost it");
        }
        expect(put == nullptr || world_.observer().machine().session(put->session) == nullptr,
               "who is told that a session has ended is told the truth");
        return;
    }
    expect(again.outcome.index() == first.outcome.index(), "repeats are answered alike");
    if (granted != nullptr) {
        expect(std::get<LockGranted>(again.outcome).token == granted->token,
               "a repeated acquire is given the same token");
    } else if (operation.wait_ms == 0) {
        expect(again.outcome == first.outcome && again.revision == first.revision,
               "a repeat has the first outcome and revision");
    }
}

// The same request again, long after its answer: it does nothing.
void Client::ask_again(const Operation& operation, const core::Executed& first) {
    const core::Submission submission{operation.command, operation.key, timeout()};
    connection_.send(
        [submission](core::Core& core, std::uint64_t ticket) {
            core.submit(ticket, core::Submission(submission));
        },
        [this, first, operation](const core::Core&, const core::Turn::Answer& answer) -> Copied {
            const auto& result = std::get<core::Turn::Submitted>(answer).result;
            const auto* executed = std::get_if<core::Executed>(&result);
            if (executed == nullptr ||
                std::holds_alternative<statemachine::RequestTooOld>(executed->outcome) ||
                std::holds_alternative<statemachine::IdempotencyKeyExpired>(executed->outcome)) {
                return [] {};
            }
            world_.counters().count("request repeated after its answer");
            check_repeat(operation, first, *executed);
            return [] {};
        },
        [] {}, world_.settings().request_timeout + operation.wait_ms * millisecond + second);
}

void Client::read(bool stale, std::function<Copied(const core::Core&)> copy, unsigned attempts) {
    const bool unconfirmed =
        stale || world_.settings().sabotage == Sabotage::reads_are_not_confirmed;
    const core::ReadOptions options{
        .stale = unconfirmed, .min_revision = stale ? seen_revision_ : 0, .timeout = timeout()};
    const auto again = [this, stale, copy, attempts] {
        if (attempts == 0 && !finishing_) return next();
        world_.counters().count("read repeated");
        world_.schedule().after(random_think() / 2, [this, stale, copy, attempts] {
            read(stale, copy, attempts == 0 ? 0 : attempts - 1);
        });
    };
    // What anybody executed before a linearizable read was asked it has to see.
    const auto seen_anywhere = unconfirmed ? 0 : world_.observer().executed_anywhere();
    connection_.send(
        [this, options](core::Core& core, std::uint64_t ticket) {
            const auto& replica = core.replica();
            if (!options.stale && replica.role() == paxos::Role::leader &&
                replica.ballot() < world_.observer().leading()) {
                world_.counters().count("read asked of a leader that was replaced");
            }
            core.read(ticket, options);
        },
        [this, copy, again, seen_anywhere](const core::Core& core,
                                           const core::Turn::Answer& answer) -> Copied {
            if (std::get<core::Turn::ReadReady>(answer).failure) return again;
            expect(core.machine().revision() >= seen_anywhere,
                   "a read sees what was executed anywhere before it was asked");
            const Copied copied = copy(core);
            return [this, copied] {
                copied();
                next();
            };
        },
        again, world_.settings().request_timeout + second);
}

}  // namespace gavel::simulation
