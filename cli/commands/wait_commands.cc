// `gavel wait` blocks until the cluster, a key or a lock meets a condition.

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>

#include "base/hex.h"
#include "base/text_format.h"
#include "cli/client/client.h"
#include "cli/command_failure.h"
#include "cli/commands.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/doctor/diagnosis.h"
#include "cli/exit_code.h"
#include "cli/output/holders.h"

namespace gavel::cli {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

// A member without a quorum reports that within this time.
constexpr milliseconds check_time_max = 3s;
constexpr milliseconds check_time_min = 1s;
// This bounds the delay that an unresponsive member causes, and stays below proxies' timeouts.
constexpr milliseconds longest_poll = 10s;
constexpr milliseconds check_interval = 200ms;

struct Observation {
    std::string unmet{};  // This says what is missing, and is empty if the condition is met.
    bool changes_silently = false;  // No watch event would announce the change.
};
using CheckResult = Result<Observation, Failure>;

class Waiter {
public:
    Waiter(const Context& context, std::optional<milliseconds> timeout)
        : context_(context), client_(context.client()), timeout_(timeout) {}

    // Repeats `check` until the condition is met. `watched` is the query of a watch on what it
    // checks, or empty if there is none.
    void until(const std::string& watched, const std::function<CheckResult()>& check) {
        for (;;) {
            // The position is read before the check, so that no change is missed between the two.
            const std::string position = has_checked_ ? position_now(watched) : "";
            const bool is_first = !std::exchange(has_checked_, true);
            const CheckResult observed = check();
            if (observed && observed->unmet.empty()) return;
            if (!observed && !observed.error().retryable) throw CommandFailure(observed.error());
            if (left() == 0ms) {
                const std::string why = observed ? observed->unmet : describe(observed.error());
                throw exit_with(
                    exit_timed_out,
                    "timed out after " + format_duration(timeout_.value_or(0ms)) + ": " + why);
            }
            if (!observed && reported_codes_.insert(observed.error().code).second)
                context_.say("waiting: " + describe(observed.error()));
            const bool has_watch = observed && !observed->changes_silently && !position.empty();
            if (has_watch && await_change(watched, position)) continue;
            if (!is_first) client_.pause(std::min(check_interval, left()));
        }
    }

    // Tries each endpoint once, until one responds for the cluster.
    Result<HttpResponse, Failure> get(const std::string& target) {
        std::optional<Failure> worst;
        bool do_all_mismatch = true;
        for (std::size_t tries = 0; tries < context_.endpoints.size(); ++tries) {
            auto response = client_.attempt({.target = target, .attempt_limit = limit()});
            if (response || !response.error().retryable) return response;
            const bool is_from_member =
                response.error().status != 0 && !response.error().is_foreign;
            if (!worst || is_from_member) worst = response.error();
            do_all_mismatch =
                do_all_mismatch && response.error().mismatch != Failure::Mismatch::none;
        }
        Failure failure = worst.value_or(Failure{});
        // A mismatched certificate or scheme is permanent, so waiting would not help.
        if (do_all_mismatch) {
            failure.code = "unreachable";
            failure.retryable = false;
        }
        return failure;
    }

    milliseconds limit() const { return std::clamp(left(), check_time_min, check_time_max); }

private:
    milliseconds left() const {
        if (!timeout_) return milliseconds::max();
        return std::max(std::chrono::ceil<milliseconds>(started_at_ + *timeout_ - Clock::now()),
                        0ms);
    }

    // Returns an empty string if no position is available.
    std::string position_now(const std::string& watched) {
        if (watched.empty() || left() == 0ms) return {};
        const auto response = client_.attempt(
            {.target = "/v1/watch?" + watched + "&wait=1ms", .attempt_limit = limit()});
        return response ? text_of(parse_json(response->body), "position") : "";
    }

    bool await_change(const std::string& watched, const std::string& position) {
        const milliseconds wait = std::clamp(left(), 1ms, longest_poll);
        const auto response =
            client_.attempt({.target = "/v1/watch?" + watched + "&since=" + position +
                                       "&wait=" + format_duration(wait),
                             .attempt_limit = wait + check_time_min,
                             .is_long_poll = true});
        // The pause prevents a frequently changing key or lock from keeping a member busy.
        client_.pause(std::min(10ms, left()));
        return response.has_value();
    }

    const Context& context_;
    Client& client_;
    std::optional<milliseconds> timeout_;
    Clock::time_point started_at_ = Clock::now();
    bool has_checked_ = false;
    std::set<std::string> reported_codes_{};
};

struct WaitOptions {
    std::optional<milliseconds> timeout{};
    std::string name{};
    bool healthy = false;
    std::optional<std::uint64_t> voters{};
    std::optional<std::string> value{};
    std::optional<std::uint64_t> after{};
    bool absent = false;
    bool held = false;
};

// A voter that has just become unresponsive still counts for about 2.4 seconds.
std::string missing_voters(const Survey& survey, std::uint64_t wanted) {
    const auto serves = [&](const KnownMember& member) {
        const Asked* asked = survey.find(member.id);
        const bool is_up = asked != nullptr
                               ? asked->status.ready
                               : member.is_heard() && member.is_connected && member.is_ready;
        return member.voter && is_up && member.lag && *member.lag <= KnownMember::lag_limit;
    };
    const auto count = std::ranges::count_if(survey.best()->members, serves);
    if (std::cmp_greater_equal(count, wanted)) return {};
    return std::to_string(count) + " of " + std::to_string(wanted) + " voters are ready";
}

CheckResult check_cluster_condition(const Context& context, Waiter& waiter,
                                    const WaitOptions& options) {
    if (const auto ready = waiter.get("/readyz"); !ready) return ready.error();
    if (!options.healthy && !options.voters) return Observation{};
    if (const auto allowed = waiter.get("/v1/members"); !allowed) return allowed.error();
    const Survey survey = take_survey(context.endpoints, waiter.limit());
    if (survey.best() == nullptr) return Observation{"no member responded"};
    if (options.healthy) {
        const auto findings = diagnose(survey);
        if (!is_healthy(findings)) {
            const Finding& worst = findings.front();
            return Observation{(worst.who.empty() ? "" : worst.who + ": ") + worst.what};
        }
    }
    return Observation{missing_voters(survey, options.voters.value_or(0))};
}

std::uint64_t revision_of_tag(std::string_view etag) {
    etag.remove_prefix(std::min(etag.find('"') + 1, etag.size()));
    return parse_integer(etag.substr(0, etag.find('"'))).value_or(0);
}

CheckResult check_key_condition(Waiter& waiter, const WaitOptions& options) {
    const auto key = waiter.get("/v1/config/" + percent_encode(options.name));
    if (!key && key.error().code != "key-not-found") return key.error();
    if (!key) return Observation{options.absent ? "" : "there is no key " + options.name};
    if (options.absent) return Observation{options.name + " still exists"};
    if (options.value && key->body != *options.value)
        return Observation{options.name + " has a different value"};
    const std::uint64_t revision = revision_of_tag(key->header("etag"));
    if (revision > options.after.value_or(0)) return Observation{};
    return Observation{options.name + " is at revision " + std::to_string(revision)};
}

CheckResult check_lock_condition(Waiter& waiter, const WaitOptions& options) {
    const auto response = waiter.get("/v1/locks/" + percent_encode(options.name));
    if (!response) return response.error();
    const auto lock = parse_json(response->body);
    const std::string held = text_of(lock, "held");
    if (held.empty()) {
        return Failure{
            .code = "bad-answer",
            .detail =
                "the response does not describe a lock; check that the endpoint is a Gavel member"};
    }
    if (options.held) return Observation{held == "true" ? "" : options.name + " is not held"};
    if (held == "true") return Observation{options.name + " is held by " + holders_account(lock)};
    if (text_of(lock, "delay").empty()) return Observation{};
    return Observation{.unmet = options.name + " is in its lock-delay", .changes_silently = true};
}

void wait_for_cluster(const Context& context, const WaitOptions& options) {
    Waiter waiter(context, options.timeout);
    waiter.until("", [&] { return check_cluster_condition(context, waiter, options); });
}

void wait_for_key(const Context& context, const WaitOptions& options) {
    Waiter waiter(context, options.timeout);
    waiter.until("key=" + percent_encode(options.name),
                 [&] { return check_key_condition(waiter, options); });
}

void wait_for_lock_state(const Context& context, const WaitOptions& options) {
    Waiter waiter(context, options.timeout);
    waiter.until("locks=" + percent_encode(options.name),
                 [&] { return check_lock_condition(waiter, options); });
}

void add_wait_timeout(Command& command, WaitOptions& options) {
    command.add_duration("--timeout", options.timeout,
                         "Exit with 124 after this time; 0s checks once");
}

void add_wait_for_cluster(Command& group) {
    auto& command = group.add_command("cluster", "Wait until the cluster is ready",
                                      {.reach = Reach::given_members});
    auto& options = command.runs(wait_for_cluster);
    add_wait_timeout(command, options);
    command.add_number("--voters", options.voters,
                       "Also wait until this many voters are up and have caught up", 1);
    command.add_flag("--healthy", options.healthy,
                     "Also wait until gavel doctor finds no problems");
}

void add_wait_for_key(Command& group) {
    auto& command = group.add_command("key", "Wait until a key exists");
    auto& options = command.runs(wait_for_key);
    add_wait_timeout(command, options);
    command.add_name("KEY", options.name, "Key to wait for")->required();
    auto* value = command.add_option_function<std::string>(
        "--value", [&options](const std::string& text) { options.value = text; },
        "Also wait until the key has exactly this value");
    auto* after = command.add_number(
        "--after", options.after, "Also wait until the key has been written after this revision");
    command.add_flag("--absent", options.absent, "Wait until the key does not exist instead")
        ->excludes(value, after);
}

void add_wait_for_lock(Command& group) {
    auto& command = group.add_command("lock", "Wait until a lock is free, without acquiring it");
    auto& options = command.runs(wait_for_lock_state);
    add_wait_timeout(command, options);
    command.add_name("NAME", options.name, "Name of the lock")->required();
    command.add_flag("--held", options.held, "Wait until the lock is held instead");
}

}  // namespace

void add_wait_commands(Command& app) {
    auto& group = app.add_command("wait", "Wait for a condition on the cluster, a key or a lock",
                                  {.group = HelpGroup::monitoring,
                                   .examples = "gavel wait cluster --voters 3 --timeout 1m\n"
                                               "gavel wait key app/state --value ready"});
    add_wait_for_cluster(group);
    add_wait_for_key(group);
    add_wait_for_lock(group);
}

}  // namespace gavel::cli
