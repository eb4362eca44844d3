#include "tests/simulation/campaign.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <filesystem>

#include "tests/simulation/commit.h"
#include "tests/simulation/failure.h"
#include "tests/simulation/last_words.h"
#include "tests/simulation/world.h"

namespace gavel::simulation {
namespace {

// A campaign of at least this size fails when one of these was never seen. The rarest of them
// occurs only a few times in 1,000 seeds, so a smaller campaign would fail by chance.
constexpr std::uint64_t seeds_that_reach_all = 2'000;
constexpr std::array must_be_reached{
    "Consul cas done",
    "Consul cas refused",
    "Consul key deleted with its session",
    "Consul key found held by its client",
    "Consul key locked",
    "Consul key released with its session",
    "Consul key unlocked",
    "Consul lock refused: held",
    "Consul lock refused: lock-delay",
    "Consul lock refused: no session",
    "Consul lock-delay ended",
    "Consul session renewed",
    "Consul unlock refused",
    "Consul write read back",
    "access control switched on",
    "acknowledged write found executed",
    "address recorded anew",
    "all voters replaced at once",
    "another's LeaderStart executed under a leader",
    "ballot rejected",
    "bulk executed",
    "change watched",
    "chosen command carried over by a recovery",
    "chosen commands left for the next turn",
    "client gave its session up",
    "client row evicted",
    "clock ahead at level 1",
    "clock behind at level 1",
    "clock drifted",
    "clock jumped ahead",
    "clock jumped back",
    "clock leapt ahead by years",
    "clock leapt back by years",
    "cluster stayed mixed",
    "collected log batch lost in a crash",
    "command dated beside one wrong clock",
    "command denied",
    "command forwarded",
    "command of level 1 executed at level 2",
    "command repeated",
    "crash after a snapshot was installed",
    "crash after a turn",
    "crash before a client is answered",
    "crash before a snapshot is installed",
    "crash before messages leave",
    "crash before records reach the disk",
    "crash before watchers are told",
    "crash between the two marks",
    "crash between two answers that waited for the disk",
    "crash between two messages",
    "crash between two turns",
    "crash when a batch is durable and its answers wait",
    "cut under way lost in a crash",
    "cut under way survived a crash",
    "damaged entry asked for",
    "deadlock refused",
    "directory recorded",
    "directory set back",
    "directory wiped",
    "disk filling",
    "disk frozen",
    "disk full",
    "disk normal again",
    "disk of a leader frozen",
    "disk of a leader full",
    "disk reported as jammed",
    "disk reported as stalled",
    "disk short of space",
    "disk slow",
    "disk stalled",
    "ephemeral key deleted with an ended session",
    "ephemeral key deleted with an expired session",
    "executed entry spoiled in the leader's log",
    "execution took its time",
    "faulty reported",
    "gap filled by a no-op",
    "graceful shutdown begun",
    "guarded write done",
    "guarded write refused",
    "hand-over on request done",
    "hand-over on request failed",
    "healthy leader kept while others suffered",
    "healthy member left out by a leader that serves others",
    "held state batch lost in a crash",
    "identity at its limit of lock_bytes",
    "identity at its limit of locks",
    "install under way lost in a crash",
    "install under way survived a crash",
    "keep-alive denied",
    "key expired by a later write",
    "key of a new write expired by an eviction",
    "key of an executed write expired by an eviction",
    "key read in the past",
    "key watched",
    "key with a long name stored",
    "lapsed session left to the next command",
    "leader changed",
    "leader stayed while voters were removed",
    "leaders of two sets at once",
    "leadership handed over",
    "learned by Learn",
    "learned by a notice",
    "learned by votes",
    "level rose after a replay of level 1",
    "level rose after an upgrade",
    "level rose in a new cluster",
    "list of the past forgotten",
    "list of the past read",
    "lock broken",
    "lock freed by an expiry",
    "lock granted after an expiry",
    "lock held",
    "lock passed on after its holder was asked to stop",
    "lock watched",
    "log batch under way lost in a crash",
    "log batch under way survived a crash",
    "log cut",
    "log cut before a laggard asked",
    "log entry spoiled",
    "log nearly full",
    "log overloaded",
    "log read served",
    "member left behind by its disk",
    "member moved alone",
    "member started with a learner mode of its own",
    "member that forgot replaced",
    "member that forgot told so",
    "member that moved found by its own call",
    "member waited for the initial members",
    "member watched",
    "member paused",
    "member restarted",
    "log replayed ahead of the core",
    "member went back to the old program",
    "members changed",
    "members moved together",
    "members swapped addresses",
    "message cut off",
    "message cut off on its way",
    "message dropped for the disk",
    "message late",
    "message lost",
    "message overtaken",
    "message repeated",
    "monotonic clock too fast or too slow",
    "no leader, said a member without a majority",
    "old program refused a marked directory",
    "outcome unknown after a key expired",
    "partition, a member is deaf",
    "partition, one-way",
    "partition, partial",
    "partition, symmetric",
    "past of a key forgotten",
    "peer known dead",
    "place given up by another acquire",
    "place kept by a repeated acquire",
    "plain key refused by a full table",
    "power failed",
    "promise in parts",
    "promise set aside",
    "quota exceeded",
    "quota of everything exceeded",
    "quota of sessions exceeded",
    "read allowed",
    "read asked of a leader that was replaced",
    "read denied",
    "reader put behind a writer that waits",
    "refused: an earlier start",
    "refused: an old program",
    "refused: another directory",
    "refused: another start",
    "refused: fewer writes",
    "refused: removed before it was met",
    "recovery ended before what the lost alone had chosen",
    "recovery executed what may not have been chosen",
    "recovery of a minority found what was chosen by its votes",
    "recovery left out what stood behind a gap",
    "removed member ended",
    "removed member executed its last slot",
    "removed member told so",
    "repeat told that what it was given is over",
    "request duplicated",
    "request refused",
    "request repeated",
    "request repeated after its answer",
    "rise begun beside an obstacle",
    "rise without effect: the members had changed",
    "roll back changed something",
    "roll back refused",
    "roll back refused by a quota",
    "session ended with its owner's last credential",
    "session ended with its rights",
    "session freed in portions",
    "session that an acquire made ended with its wait",
    "sessions abandoned at once",
    "sessions lapsed together",
    "several locks granted at once from the queue",
    "shared lock granted to several together",
    "room spared",
    "schema changed before a put was executed",
    "sequenced key repeated",
    "sequenced key repeated across an upgrade",
    "snapshot 0 slots after a change, alpha 1",
    "snapshot 0 slots after a change, alpha 2",
    "snapshot 0 slots after a change, alpha 3",
    "snapshot 1 slots after a change, alpha 2",
    "snapshot 1 slots after a change, alpha 3",
    "snapshot 2 slots after a change, alpha 3",
    "snapshot abandoned for lack of space",
    "snapshot above a value that was not chosen",
    "snapshot below what was accepted",
    "snapshot fetch begun anew",
    "snapshot fetch resumed",
    "snapshot inside the window",
    "snapshot installed",
    "snapshot waited for a commit",
    "snapshot with an epoch pending",
    "state batch under way lost in a crash",
    "state batch under way survived a crash",
    "state committed",
    "state fetched rather than learned",
    "state written anew",
    "token expired",
    "token rotated",
    "transaction did its else branch",
    "transaction did its then branch",
    "transaction refused by a quota",
    "value of the largest size sent",
    "value proposed again",
    "voters changed while some suffered",
    "wait ended with its right",
    "watch began anew with what is there",
    "watch found its position compacted",
    "segment dropped",
    "segment written",
    "several commands in a slot",
    "version moved into the change log",
    "watch resumed",
    "watch resumed at a bookmark",
    "watch resumed from retained changes",
    "watch resumed over a snapshot",
    "watch snapshot broken off",
    "watch snapshot followed a change",
    "write done where a quota was passed already",
    "write sent again under the next sequence number",
    "value put under a schema",
    "due key left to the next command",
    "expiry watched",
    "job forgotten",
    "key expired",
    "key expired under another leader",
    "key made permanent",
    "label too old",
    "person withdrawn",
    "run attempted again",
    "run discarded",
    "run discarded from a full table",
    "run failed",
    "run interrupted",
    "run labelled with its period",
    "run refused by the limit of jobs",
    "run skipped after a success",
    "run skipped after the last attempt",
    "run undone",
    "TTL of a key renewed",
    "waiter turned away with its label",
};

bool run_next(Progress& progress) {
    using Clock = std::chrono::steady_clock;
    const auto began = Clock::now();
    const std::uint64_t seed = progress.first + progress.done++;
    const RunResult outcome = run(Settings::of_seed(seed));
    progress.simulated += outcome.simulated;
    progress.took += Clock::now() - began;
    progress.reached.add(outcome.reached);
    if (outcome.failure) {
        progress.failures.emplace(seed, *outcome.failure);
        std::printf("%s", failure_report(seed, *outcome.failure).c_str());
        std::fflush(stdout);
    }
    if (progress.done % 50 == 0) {
        std::fprintf(stderr, "%s of %s seeds\n", std::to_string(progress.done).c_str(),
                     std::to_string(progress.count).c_str());
    }
    return !outcome.failure;
}

void announce(const Progress& progress) {
    name_seed_at_the_end(progress.first + progress.done);
    std::fprintf(stderr, "seeds %s to %s at commit %s\n", std::to_string(progress.first).c_str(),
                 std::to_string(progress.first + progress.count - 1).c_str(), commit());
}

// A broken invariant ends the process. The file then names its seed.
bool run_in_a_child(Progress progress, const std::string& file) {
    name_seed_at_the_end(progress.first + progress.done);
    std::fflush(nullptr);
    const pid_t child = ::fork();
    if (child != 0) {
        int status = -1;
        if (child > 0) ::waitpid(child, &status, 0);
        // A sanitizer's report ends it by a code, and leaves no note.
        return status == 0 || WIFSIGNALED(status);
    }
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    do {
        run_next(progress);
    } while (save(progress, file) && progress.done < progress.count);
    std::exit(0);
}

// True: nothing failed, and nothing is missing.
bool sum_up(const Progress& progress) {
    const double hours = static_cast<double>(progress.simulated) / (3600.0 * second);
    const double seconds = std::chrono::duration<double>(progress.took).count();
    std::printf("%s seeds passed, %.2f simulated hours in %.1f s (%.1f hours per minute)\n",
                std::to_string(progress.count - progress.failures.size()).c_str(), hours, seconds,
                hours * 60 / seconds);
    for (const auto& [what, times] : progress.reached.counts()) {
        std::printf("%12llu  %s\n", static_cast<unsigned long long>(times), what.c_str());
    }
    for (const auto& [seed, what] : progress.failures) {
        std::printf("%s", failure_report(seed, what).c_str());
    }
    if (progress.count < seeds_that_reach_all) return progress.failures.empty();
    const auto missing = never_reached(progress.reached);
    for (const auto& what : missing) std::printf("never reached: %s\n", what.c_str());
    return progress.failures.empty() && missing.empty();
}

}  // namespace

std::vector<std::string> never_reached(const Reached& reached) {
    std::vector<std::string> missing;
    for (const char* what : must_be_reached) {
        if (reached.times(what) == 0) missing.emplace_back(what);
    }
    return missing;
}

RunResult run(const Settings& settings, bool print) {
    name_seed_at_the_end(settings.seed);
    RunResult outcome;
    Trace trace(print);
    World world(settings, trace);
    try {
        world.run();
    } catch (const Failure& failure) {
        outcome.failure = failure.what();
    }
    outcome.trace_hash = trace.hash();
    outcome.trace_lines = trace.lines();
    outcome.simulated = world.simulated();
    outcome.reached = world.reached();
    return outcome;
}

bool run_until_one_fails(Progress progress) {
    announce(progress);
    while (progress.done < progress.count) {
        if (!run_next(progress)) return false;
    }
    return sum_up(progress);
}

bool run_campaign(Progress progress, const std::optional<std::string>& file) {
    const std::string kept = file.value_or(std::filesystem::temp_directory_path() /
                                           ("gavel-sim-" + std::to_string(::getpid())));
    name_seeds_in(kept);
    announce(progress);
    bool is_sound = save(progress, kept);
    while (is_sound && progress.done < progress.count) {
        is_sound = run_in_a_child(progress, kept);
        Progress later{.first = progress.first, .count = progress.count};
        is_sound =
            is_sound && !resume(later, kept) && later.done > progress.done && save(later, kept);
        progress = std::move(later);
    }
    if (!file) std::remove(kept.c_str());
    if (is_sound) return sum_up(progress);
    std::fprintf(stderr, "gavel-sim: cannot go on: %s cannot be written, or a run ended unnamed\n",
                 kept.c_str());
    return false;
}

}  // namespace gavel::simulation
