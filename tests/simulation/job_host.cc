#include "tests/simulation/job_host.h"

#include <chrono>
#include <utility>
#include <variant>

#include "tests/simulation/failure.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

namespace {

constexpr std::chrono::milliseconds job_timeout{400};
constexpr DurationMs job_wait_ms = 600;
constexpr DurationMs job_session_ttl_ms = 1'500;  // No host renews its session.

}  // namespace

JobHost::JobHost(World& world, std::uint64_t number)
    : world_(world),
      prng_(world.settings().seed * 163 + number),
      keys_(1'000 + number,
            number % 2 == 0 ? WriteKeys::Style::plain : WriteKeys::Style::sequenced) {}

void JobHost::schedule_next() {
    world_.schedule().after(prng_.between(1, 300) * millisecond, [this] { act(); });
}

void JobHost::act() {
    if (world_.is_healed()) return;
    if (world_.observer().machine().globals().level < job_level) return schedule_next();
    const std::uint64_t job = prng_.chance(60) ? prng_.below(2) : prng_.below(4);
    const std::string lock = "job/" + std::to_string(job);
    if (prng_.chance(2)) return submit_and_go_on(ForgetJob{lock});
    if (prng_.chance(3)) {
        return submit_and_go_on(
            ReleaseLock{.name = lock, .force = true, .asks_first = prng_.chance(50)});
    }
    AcquireLock command{.name = lock, .wait = prng_.chance(80) ? job_wait_ms : 0};
    if (prng_.chance(90)) command.details.run = random_terms(job);
    if (prng_.chance(50)) {
        command.ttl = job_session_ttl_ms;
        return acquire(command);
    }
    const DurationMs delay = prng_.chance(30) ? 200 : 0;
    submit(OpenSession{.name = "host", .ttl = job_session_ttl_ms, .lock_delay = delay},
           [this, command](const core::Executed* executed) mutable {
               const auto* opened =
                   executed != nullptr ? std::get_if<SessionOpened>(&executed->outcome) : nullptr;
               if (opened == nullptr) return schedule_next();
               command.session = opened->session;
               acquire(command);
           });
}

// Half of the jobs have a period. The others have a new label each second, and some hosts are late.
RunTerms JobHost::random_terms(std::uint64_t job) {
    RunTerms terms{.attempts = prng_.chance(80) ? 1 + (job + 2) % 3 : prng_.between(1, 4)};
    if (job == 1) terms.every = 1'000;
    if (job == 3) terms = {.every = 2'000, .offset = 1'000, .attempts = terms.attempts};
    if (terms.every != 0) return terms;
    const std::uint64_t late_by = prng_.chance(20) ? prng_.below(8) : 0;
    terms.label = 'v' + std::to_string(7 + world_.schedule().now() / second - late_by);
    return terms;
}

void JobHost::acquire(const AcquireLock& command) {
    submit(command, [this, command](const core::Executed* executed) {
        if (executed == nullptr) {
            // A host that does not know whether it was granted the run undoes it.
            if (command.session == 0) return schedule_next();
            return submit_and_go_on(ReleaseLock{
                .name = command.name, .session = command.session, .was_not_started = true});
        }
        if (const auto& terms = command.details.run) {
            const JobModel& model = world_.observer().job_model();
            model.check_response(command.name, *terms, executed->outcome);
            expect(executed->repeated || !std::holds_alternative<LockHeld>(executed->outcome) ||
                       !model.was_turned_away(command.name, command.session, executed->revision),
                   "a waiter learns that its label cannot run again");
        }
        const auto* granted = std::get_if<LockGranted>(&executed->outcome);
        if (granted == nullptr) return schedule_next();
        const SessionId session = command.session != 0 ? command.session : granted->session;
        world_.schedule().after(
            prng_.between(1, 250) * millisecond,
            [this, lock = command.name, session] { finish_run(lock, session); });
    });
}

void JobHost::finish_run(const std::string& lock, SessionId session) {
    const std::uint64_t dice = prng_.below(100);
    if (dice < 5) return schedule_next();  // The host crashes.
    if (dice < 10) return submit_and_go_on(EndSession{session});
    ReleaseLock release{.name = lock, .session = session, .was_not_started = dice < 22};
    if (dice >= 28) release.exit_code = dice < 60 ? 0 : prng_.between(1, exit_code_max);
    submit_and_go_on(release);
}

void JobHost::submit_and_go_on(Command command) {
    submit(std::move(command), [this](const core::Executed*) { schedule_next(); });
}

void JobHost::submit(Command command, const Completion& completion) {
    attempt({.command = std::move(command),
             .idempotency = keys_.begin_write(world_.schedule().now(), seen_revision_),
             .timeout = job_timeout},
            completion, 2);
}

void JobHost::attempt(const core::Submission& submission, const Completion& completion,
                      int retries) {
    const auto retry = [this, submission, completion, retries] {
        if (retries == 0 || world_.is_healed()) return completion(nullptr);
        connection_.switch_member();
        attempt(submission, completion, retries - 1);
    };
    const auto on_response = [this, completion, retry](const core::SubmitResult& result) {
        const auto* executed = std::get_if<core::Executed>(&result);
        if (executed == nullptr) return retry();
        seen_revision_ = executed->revision;
        completion(executed);
    };
    connection_.send(
        [submission](core::Core& core, std::uint64_t ticket) {
            core.submit(ticket, core::Submission(submission));
        },
        [on_response](const core::Core&, const core::Turn::Answer& answer) {
            return std::bind_front(on_response, std::get<core::Turn::Submitted>(answer).result);
        },
        retry, static_cast<Time>(job_timeout.count() + job_wait_ms + 100) * millisecond);
}

}  // namespace gavel::simulation
