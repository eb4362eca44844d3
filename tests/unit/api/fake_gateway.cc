#include "tests/unit/api/fake_gateway.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "core/leader/key_expiry.h"
#include "proto/codec.h"
#include "proto/levels.h"
#include "statemachine/access/access_state.h"
#include "statemachine/client_response.h"

namespace gavel::api::testing {

statemachine::Member a_member(std::uint16_t id, statemachine::Role role) {
    return {.id = id,
            .name = "n" + std::to_string(id),
            .peer_address = "127.0.0.1:" + std::to_string(7499 + id),
            .role = role};
}

namespace {

// Every member decodes what was proposed from its log, and ends if it cannot.
void expect_to_travel(const statemachine::Entry& entry) {
    const std::string bytes = proto::encode(entry);
    const auto decoded = proto::decode_entry(bytes);
    EXPECT_LE(bytes.size(), proto::command_bytes_max);
    EXPECT_TRUE(decoded && *decoded == entry) << "command " << entry.command.index();
}

}  // namespace

class FakeGateway::FakeBackup final : public core::Backup {
public:
    explicit FakeBackup(FakeGateway& gateway) : gateway_(gateway) { ++gateway_.backups_open; }
    ~FakeBackup() override { --gateway_.backups_open; }
    std::uint64_t applied() const override { return 17; }
    void read(std::function<void(Piece)> done) override {
        ++gateway_.pieces_read;
        const std::string& text = gateway_.backup_pieces.at(next_++);
        done({text.empty() ? nullptr : std::make_shared<const std::string>(text),
              next_ == gateway_.backup_pieces.size()});
    }

private:
    FakeGateway& gateway_;
    std::size_t next_{};
};

FakeGateway::FakeGateway(statemachine::Limits limits, std::vector<statemachine::Member> members)
    : machine_(limits, 64, std::move(members)) {
    status_.member_id = 1;
    status_.name = "n1";
    status_.role = "leader";
    status_.leader_id = 1;
    status_.epoch = 1;
    status_.alpha = 64;
    status_.cluster_id = "c1";
    status_.version = "0.1.0";
    status_.initial_cluster = "n1=127.0.0.1:7500,n2=127.0.0.1:7501";
    status_.marked = 1;
    status_.ready = true;
    views[1] = {.client_address = "127.0.0.1:7400",
                .applied = 3,
                .last_contact = std::chrono::milliseconds(120),
                .version = "0.1.0",
                .newest_level = statemachine::newest_level};
}

FakeGateway::~FakeGateway() = default;

void FakeGateway::submit(core::Submission submission,
                         std::function<void(core::SubmitResult)> done) {
    const std::lock_guard lock(mutex_);
    submissions.push_back(submission);
    const Entry entry{
        {1, 1, ++number_}, now, std::move(submission.idempotency), std::move(submission.command),
        spares_room,       {},  std::move(submission.caller)};
    expect_to_travel(entry);
    if (failure) return done(*failure);
    if (refuses_what_the_level_lacks && proto::level_of(entry) > level()) {
        return done(core::Failure{core::Failure::Kind::needs_level});
    }
    EXPECT_LE(proto::level_of(entry), level()) << "command " << entry.command.index();
    if (hold_submits) return held_.push_back(std::move(done));
    auto applied = execute(entry);
    lags = false;
    // With Queue-For, the time passes at once.
    const auto* queued = std::get_if<statemachine::LockQueued>(&applied.outcome);
    if (queued != nullptr && submissions.back().queue_for.count() == 0) {
        const auto& command = submissions.back().command;
        const bool opened = queued->session != 0;
        const auto place = [&](const std::string& name, statemachine::SessionId asked_for) {
            return std::pair(name, opened ? queued->session : asked_for);
        };
        const auto* one = std::get_if<statemachine::AcquireLock>(&command);
        const auto* several = std::get_if<statemachine::AcquireLocks>(&command);
        Waiter& waiter =
            waiting_[one != nullptr ? place(one->name, one->session)
                                    : place(several->locks.front().name, several->session)];
        // As in the core: who asked before for that session is told that it waits no more.
        if (waiter.done) {
            waiter.done(core::Executed{machine_.revision(), false, statemachine::LockHeld{},
                                       machine_.revision()});
        }
        waiter = {std::move(done), opened};
        return;
    }
    const auto told = statemachine::client_response(machine_, submissions.back().command, applied);
    done(core::Executed{applied.revision, applied.repeated, told.outcome, told.as_of, applied.got,
                        told.is_superseded});
}

void FakeGateway::read(core::ReadOptions options, core::Query query) {
    const std::lock_guard lock(mutex_);
    reads.push_back(options);
    if (failure) return query(nullptr, failure);
    if (!options.stale) lags = false;
    if (options.min_revision > machine_.revision()) {
        return query(nullptr, core::Failure{core::Failure::Kind::timed_out});
    }
    query(&machine_, std::nullopt);
}

void FakeGateway::keep_alive(statemachine::SessionId session, statemachine::Caller caller,
                             std::chrono::milliseconds,
                             std::function<void(core::KeepAliveResult)> done) {
    const std::lock_guard lock(mutex_);
    if (failure) return done(*failure);
    if (const auto denied = machine_.denial_of_keep_alive(caller, session)) return done(*denied);
    const auto found = machine_.session(session);
    done(core::KeptAlive{found != nullptr,
                         std::chrono::milliseconds(found != nullptr ? found->ttl : 0),
                         machine_.globals().leader_start});
}

void FakeGateway::leases(std::vector<statemachine::SessionId> sessions, std::chrono::milliseconds,
                         std::function<void(core::Leases)> done) {
    const std::lock_guard lock(mutex_);
    leases_asked.push_back(sessions);
    core::Leases known;
    for (const auto session : sessions) {
        if (lease) known.emplace(session, *lease);
    }
    done(known);
}

void FakeGateway::hand_over(core::HandOverWish wish, std::chrono::milliseconds,
                            std::function<void(core::HandOverResult)> done) {
    const std::lock_guard lock(mutex_);
    hand_overs.push_back(wish);
    const auto to = wish.to;
    if (failure) return done(*failure);
    status_.leader_id = to != 0 ? to : std::uint16_t{2};
    status_.ballot += 65'536;
    done(core::Led{status_.leader_id, status_.ballot});
}

statemachine::Ptr<statemachine::AccessState> FakeGateway::access() const {
    const std::lock_guard lock(access_mutex_);
    return is_closed ? statemachine::closed_access_state() : access_;
}

void FakeGateway::begin_upgrade() {
    ++rises_begun;
    if (rises) raise_level();
}

void FakeGateway::raise_level() {
    run(statemachine::RaiseLevel{statemachine::newest_level,
                                 machine_.globals().epochs.back().number});
}

void FakeGateway::status(std::function<void(core::Status)> done) {
    const std::lock_guard lock(mutex_);
    core::Status status = status_;
    status.applied = machine_.revision();
    status.chosen = machine_.revision();
    status.epochs = machine_.globals().epochs;
    status.epoch = status.epochs.front().number;
    status.format_level = machine_.globals().level;
    status.claimable_from = machine_.globals().claimable_from;
    status.removed = machine_.globals().removed;
    status.next_member = machine_.globals().next_member;
    status.settled = settled.value_or(status.applied);
    std::map<statemachine::MemberNumber, core::MemberView> known;
    for (const auto& epoch : status.epochs) {
        for (const auto& each : epoch.members) {
            core::MemberView view = views[each.id];
            const std::string moved_to = std::exchange(view.member, each).peer_address;
            if (!moved_to.empty()) view.member.peer_address = moved_to;
            if (view.applied) {
                view.lag = status.applied - std::min(status.applied, *view.applied);
            }
            known.emplace(each.id, view);
        }
    }
    for (const auto& [id, view] : known) status.members.push_back(view);
    done(std::move(status));
}

void FakeGateway::backup(Slot least, std::chrono::milliseconds,
                         std::function<void(core::BackupResult)> done) {
    const std::lock_guard lock(mutex_);
    backups_asked.push_back(least.number);
    if (failure) return done(*failure);
    done(std::make_shared<FakeBackup>(*this));
}

std::shared_ptr<void> FakeGateway::subscribe(std::function<void(Changes)> sink) {
    const std::lock_guard lock(mutex_);
    const auto id = ++sinks_made_;
    sinks_[id] = std::move(sink);
    return {this, [this, id](void*) {
                const std::lock_guard guard(mutex_);
                sinks_.erase(id);
            }};
}

std::uint64_t FakeGateway::applied() const {
    const std::lock_guard lock(mutex_);
    return machine_.revision();
}

statemachine::TimeMs FakeGateway::ttl_clock() const { return core::ttl_clock(machine_, now); }

core::Gateway::Schemas FakeGateway::schemas() const {
    const std::lock_guard lock(mutex_);
    if (lags) return behind;
    auto all = machine_.schemas();
    if (all.empty()) return nullptr;
    return std::make_shared<const std::vector<statemachine::Ptr<statemachine::Schema>>>(
        std::move(all));
}

statemachine::Applied FakeGateway::run(statemachine::Command command, statemachine::Caller caller) {
    const std::lock_guard lock(mutex_);
    const Entry entry{{1, 1, ++number_}, now, {}, std::move(command), false, {}, std::move(caller)};
    expect_to_travel(entry);
    return execute(entry);
}

statemachine::Revision FakeGateway::put(const std::string& key, const std::string& value,
                                        const std::string& type) {
    return run(statemachine::PutKey{key, Bytes(value), type, {}, {}}).revision;
}

void FakeGateway::skip_slots(std::size_t count) {
    const std::lock_guard lock(mutex_);
    while (count-- > 0) machine_.apply_noop(machine_.slot().next());
}

void FakeGateway::extend_batch(std::size_t commands) {
    const std::lock_guard lock(mutex_);
    while (commands-- > 0) machine_.apply_noop(machine_.slot());
}

void FakeGateway::skip() {
    const std::lock_guard lock(mutex_);
    for (auto& [id, sink] : sinks_) sink(nullptr);
}

statemachine::SessionId FakeGateway::open_session(const std::string& name) {
    return std::get<statemachine::SessionOpened>(
               run(statemachine::OpenSession{name, 15'000, 0, "{}"}).outcome)
        .session;
}

void FakeGateway::answer_held(const core::SubmitResult& result) {
    const std::lock_guard lock(mutex_);
    for (auto& done : std::exchange(held_, {})) done(result);
}

void FakeGateway::end_waits(const statemachine::LockHeld& held) {
    const std::lock_guard lock(mutex_);
    for (auto& [who, waiter] : std::exchange(waiting_, {})) {
        waiter.done(core::Executed{machine_.revision(), false, held, machine_.revision()});
    }
}

statemachine::Applied FakeGateway::execute(const Entry& entry) {
    const auto access_state = machine_.access();
    auto applied = machine_.apply(machine_.slot().next(), entry);
    if (machine_.access() != access_state) {
        {
            const std::lock_guard lock(access_mutex_);
            access_ = machine_.access();
        }
        for (auto& [id, sink] : sinks_) sink(std::make_shared<Changes::element_type>());
    }
    level_ = machine_.globals().level;
    if (on_applied) on_applied(entry, applied);
    if (applied.revision == 0) applied.revision = machine_.revision();
    while (fills && machine_.globals().epochs.size() > 1) {
        machine_.apply_noop(machine_.slot().next());
    }
    if (applied.events.empty()) return applied;
    auto change = std::make_shared<statemachine::Change>();
    change->revision = applied.events.front().revision;
    change->at = now;
    change->events = applied.events;
    grant(applied.events);
    const auto batch = std::make_shared<const std::vector<statemachine::Ptr<statemachine::Change>>>(
        1, std::move(change));
    for (auto& [id, sink] : sinks_) sink(batch);
    return applied;
}

void FakeGateway::grant(const std::vector<statemachine::Event>& events) {
    for (const auto& event : events) {
        const auto* change = std::get_if<statemachine::LockEvent>(&event.body);
        if (change == nullptr || change->change != statemachine::LockEvent::Change::acquired) {
            continue;
        }
        const auto at = waiting_.find({change->lock, change->session});
        if (at == waiting_.end()) continue;
        const auto waiter = std::move(at->second);
        waiting_.erase(at);
        const auto opened = waiter.opened_session ? change->session : 0;
        waiter.done(core::Executed{event.revision, false,
                                   statemachine::LockGranted{change->token, now, true, opened},
                                   machine_.revision()});
    }
}

}  // namespace gavel::api::testing
