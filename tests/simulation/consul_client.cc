#include "tests/simulation/consul_client.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <variant>

#include "tests/simulation/failure.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

namespace {

// The timeout is short, so that a fault does not stop the client for most of a run.
constexpr std::chrono::milliseconds consul_timeout{400};
constexpr Time consul_response_limit = 500 * millisecond;

// In Consul any client may delete a held key. The clients leave these keys in place, so that a
// holder can rely on them.
bool is_lock_key(const std::string& key) { return key.contains("/lock/"); }

}  // namespace

ConsulClient::ConsulClient(World& world, std::uint64_t number)
    : world_(world), number_(number), prng_(world.settings().seed * 157 + number) {}

void ConsulClient::schedule_next() {
    world_.schedule().after(prng_.between(1, 60) * millisecond, [this] { act(); });
}

void ConsulClient::act() {
    if (world_.is_healed()) return;
    // Below that level every request would be refused.
    if (world_.observer().machine().globals().level < consul_level) return schedule_next();
    check_held_keys();
    if (!session_ && prng_.chance(50)) return create_session();
    if (session_) {
        const Time renew_at = session_->lease_end - world_.settings().sure_of_session() / 2;
        if (world_.schedule().now() >= renew_at) return renew_session(session_->id);
        if (prng_.chance(2)) return destroy_session();
        // The client crashes and restarts, so its session expires.
        if (prng_.chance(2)) drop_session();
    }
    if (prng_.chance(20)) return read();
    transact();
}

// ---- Sessions -----------------------------------------------------------------------------------

void ConsulClient::create_session() {
    const auto ttl = static_cast<DurationMs>(world_.settings().session_ttl_ms);
    const auto delay = static_cast<DurationMs>(prng_.chance(70) ? prng_.between(10, 2'000) : 0);
    const ConsulTerms terms{.node = "node",
                            .deletes_keys = prng_.chance(30),
                            .ttl = std::to_string(ttl) + "ms",
                            .lock_delay_ns = delay * 1'000'000};
    submit(OpenSession{.name = "consul", .ttl = ttl, .lock_delay = delay, .consul = terms},
           [this, lease_end = lease_end_from(world_.schedule().now())](const auto* executed) {
               if (executed == nullptr || lacks_room(executed->outcome)) return;
               const auto* opened = std::get_if<SessionOpened>(&executed->outcome);
               expect(opened != nullptr, "a Consul session is created");
               if (world_.schedule().now() >= lease_end) return;
               session_ = Session{.id = opened->session, .lease_end = lease_end};
               watch_lease(opened->session);
           });
}

void ConsulClient::renew_session(SessionId id) {
    const Time limit = world_.settings().sure_of_session() / 4;
    const auto on_response = [this, id, lease_end = lease_end_from(world_.schedule().now())](
                                 const core::KeepAliveResult& result) {
        const auto* kept = std::get_if<core::KeptAlive>(&result);
        if (kept != nullptr && session_ && session_->id == id) {
            expect(kept->found, "a Consul session lives until its lease is over");
            session_->lease_end = lease_end;
            world_.counters().count("Consul session renewed");
        }
        schedule_next();
    };
    connection_.send(
        [id, limit](core::Core& core, std::uint64_t ticket) {
            core.keep_alive(ticket, id, limit / millisecond);
        },
        [on_response](const core::Core&, const core::Turn::Answer& answer) {
            return std::bind_front(on_response, std::get<core::Turn::KeptAlive>(answer).result);
        },
        [this] { schedule_next(); }, limit);
}

void ConsulClient::destroy_session() {
    drop_session();
    submit(EndSession{previous_session_}, [](const core::Executed*) {});
}

void ConsulClient::watch_lease(SessionId id) {
    if (!session_ || session_->id != id) return;
    const Time now = world_.schedule().now();
    if (now >= session_->lease_end) return drop_session();
    world_.schedule().after(session_->lease_end - now, [this, id] { watch_lease(id); });
}

void ConsulClient::drop_session() {
    if (!session_) return;
    check_held_keys();
    previous_session_ = session_->id;
    session_.reset();
}

// The leader's clock counts whole milliseconds.
Time ConsulClient::lease_end_from(Time sent) const {
    return sent + world_.settings().sure_of_session() - millisecond;
}

// A key has one holder in the state, so no two clients can pass this check for it at once.
void ConsulClient::check_held_keys() const {
    if (!session_) return;
    const Machine& state = world_.observer().machine();
    expect(state.session(session_->id) != nullptr,
           "a Consul session lives until its lease is over");
    for (const std::string& name : session_->held) {
        const auto key = state.key(name);
        expect(key != nullptr && key->marks.holder == session_->id,
               "a client that has locked a Consul key is its holder until the lease is over");
        world_.counters().count("Consul key found held by its client");
    }
}

// ---- Keys ---------------------------------------------------------------------------------------

std::string ConsulClient::random_key() {
    const char* folder = prng_.chance(50) ? "lock/" : "data/";
    return std::string(ConsulModel::prefix) + folder + std::to_string(prng_.below(2));
}

ConsulOperation ConsulClient::random_operation(const std::string& key) {
    using enum Operation::Verb;
    constexpr std::array on_locks{lock, lock, lock, lock, unlock, unlock, set, cas};
    constexpr std::array on_data{set, set, cas, cas, cas, remove, remove_cas, lock};
    Operation operation{.verb = (is_lock_key(key) ? on_locks : on_data).at(prng_.below(8)),
                        .key = key};
    if (operation.puts()) {
        operation.value = Bytes(std::to_string(number_) + '-' + std::to_string(++values_));
    }
    if (operation.verb == cas || operation.verb == remove_cas) operation.index = indexes_[key];
    if (operation.verb == lock || operation.verb == unlock) {
        operation.session = session_ && prng_.chance(95) ? session_->id : previous_session_;
    }
    return operation;
}

void ConsulClient::transact() {
    std::set<std::string> keys{random_key()};
    while (prng_.chance(25)) keys.insert(random_key());
    ConsulTransact command;
    bool unlocks = false;
    for (const std::string& key : keys) {
        const Operation& operation = command.operations.emplace_back(random_operation(key));
        if (operation.verb == Operation::Verb::unlock && session_ &&
            operation.session == session_->id) {
            session_->held.erase(key);
            unlocks = true;
        }
    }
    submit(command, [this, command, unlocks](const core::Executed* executed) {
        if (executed != nullptr) return on_transacted(command, *executed);
        // The unlock may still be executed, even after this session has locked the key again.
        if (unlocks) drop_session();
    });
}

void ConsulClient::on_transacted(const ConsulTransact& command, const core::Executed& executed) {
    const auto* outcome = std::get_if<ConsulTransacted>(&executed.outcome);
    const bool succeeded = outcome != nullptr && outcome->succeeded();
    for (const Operation& operation : command.operations) {
        if (succeeded) indexes_[operation.key] = operation.puts() ? executed.revision : 0;
        if (!operation.puts()) continue;
        expect(world_.observer().consul().stored_at(operation.value.view()) ==
                   (succeeded ? executed.revision : 0),
               "a Consul write is stored if it is acknowledged, and not if it is refused");
        if (!succeeded) continue;
        written_[operation.key] = executed.revision;
        if (operation.verb == Operation::Verb::lock && is_lock_key(operation.key) && session_ &&
            operation.session == session_->id) {
            session_->held.insert(operation.key);
        }
    }
    check_held_keys();
}

void ConsulClient::read() {
    const std::string key = random_key();
    const auto on_read = [this, key](const Ptr<KeyValue>& found) {
        const Revision changed =
            found ? found->modified : world_.observer().consul().deleted_at(key);
        expect(changed >= written_[key], "a read sees an acknowledged Consul write or a later one");
        if (found && changed == written_[key]) world_.counters().count("Consul write read back");
        indexes_[key] = found ? found->modified : 0;
        schedule_next();
    };
    ClientConnection::Action failed = [this] { schedule_next(); };
    connection_.send(
        [](core::Core& core, std::uint64_t ticket) {
            core.read(ticket, {.timeout = consul_timeout});
        },
        [key, on_read, failed](const core::Core& core,
                               const core::Turn::Answer& answer) -> ClientConnection::Action {
            if (std::get<core::Turn::ReadReady>(answer).failure) return failed;
            return std::bind_front(on_read, core.machine().key(key));
        },
        failed, consul_response_limit);
}

// ---- Requests -----------------------------------------------------------------------------------

void ConsulClient::submit(Command command, const Completion& completion) {
    const core::Submission submission{.command = std::move(command), .timeout = consul_timeout};
    const auto finish = [this, completion](const core::SubmitResult& result) {
        const auto* executed = std::get_if<core::Executed>(&result);
        // A member that was removed meanwhile responds with RequestTooOld.
        const bool failed =
            executed == nullptr || std::holds_alternative<RequestTooOld>(executed->outcome);
        if (failed) connection_.switch_member();
        completion(failed ? nullptr : executed);
        schedule_next();
    };
    connection_.send(
        [submission](core::Core& core, std::uint64_t ticket) {
            core.submit(ticket, core::Submission(submission));
        },
        [finish](const core::Core&, const core::Turn::Answer& answer) {
            return std::bind_front(finish, std::get<core::Turn::Submitted>(answer).result);
        },
        [finish] { finish(core::Failure{core::Failure::Kind::outcome_unknown}); },
        consul_response_limit);
}

}  // namespace gavel::simulation
