// `gavel wait` blocks until the cluster, a key or a lock meets a condition.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>

#include "base/hex.h"
#include "cli/client/client.h"
#include "cli/commands/commands.h"
#include "cli/doctor/diagnosis.h"
#include "cli/arguments/duration.h"
#include "cli/exit_code.h"
#include "cli/output/holders.h"
#include "cli/client/json.h"
#include "cli/arguments/options.h"
#include "cli/output/render.h"

namespace gavel::cli {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

// A member without a quorum reports that within this time.
constexpr milliseconds look_limit = 3s;
constexpr milliseconds least_look_limit = 1s;
// This bounds the delay that an unresponsive member causes, and stays below proxies' timeouts.
constexpr milliseconds longest_poll = 10s;
constexpr milliseconds pause_between_looks = 200ms;

struct Sight {
    std::string lack{};  // This says what is missing, and is empty if the condition is met.
    bool passes_unannounced = false;  // No watch event would announce the change.
};
using Look = Result<Sight, Failure>;

class Waiter {
public:
    Waiter(const Context& context, std::optional<milliseconds> timeout)
        : context_(context), client_(context.endpoints), timeout_(timeout) {}

    // Repeats `check` until the condition is met. `watched` is the query of a watch on what it
    // checks, or empty if there is none.
    int until(const std::string& watched, const std::function<Look()>& look) {
        for (;;) {
            // The position is read before the check, so that no change is missed between the two.
            const std::string position = looked_ ? position_now(watched) : "";
            const bool is_first = !std::exchange(looked_, true);
            const Look sight = look();
            if (sight && sight->lack.empty()) return exit_success;
            if (!sight && !sight.error().retryable) return context_.fail(sight.error());
            if (left() == 0ms) {
                context_.say("timed out after " + format_duration(timeout_.value_or(0ms)) + ": " +
                                 (sight ? sight->lack : describe(sight.error())),
                             Tone::bad);
                return exit_timed_out;
            }
            if (!sight && told_.insert(sight.error().code).second)
                context_.say("waiting: " + describe(sight.error()));
            const bool has_watch = sight && !sight->passes_unannounced && !position.empty();
            if (has_watch && await_change(watched, position)) continue;
            if (!is_first) client_.pause(std::min(pause_between_looks, left()));
        }
    }

    // Tries each endpoint once, until one responds for the cluster.
    Result<HttpResponse, Failure> ask(const std::string& target) {
        std::optional<Failure> worst;
        bool do_all_mismatch = true;
        for (std::size_t tries = 0; tries < context_.endpoints.size(); ++tries) {
            auto answer = client_.attempt({.target = target, .attempt_limit = limit()});
            if (answer || !answer.error().retryable) return answer;
            const bool says_more = answer.error().status != 0 && !answer.error().is_foreign;
            if (!worst || says_more) worst = answer.error();
            do_all_mismatch = do_all_mismatch && answer.error().mismatch != Failure::Mismatch::none;
        }
        Failure failure = worst.value_or(Failure{});
        // A mismatched certificate or scheme is permanent, so waiting would not help.
        if (do_all_mismatch) {
            failure.code = "unreachable";
            failure.retryable = false;
        }
        return failure;
    }

    milliseconds limit() const { return std::clamp(left(), least_look_limit, look_limit); }

private:
    milliseconds left() const {
        if (!timeout_) return milliseconds::max();
        return std::max(std::chrono::ceil<milliseconds>(began_ + *timeout_ - Clock::now()), 0ms);
    }

    // Returns an empty string if no position is available.
    std::string position_now(const std::string& watched) {
        if (watched.empty() || left() == 0ms) return {};
        const auto answer = client_.attempt(
            {.target = "/v1/watch?" + watched + "&wait=1ms", .attempt_limit = limit()});
        return answer ? text_of(parse_json(answer->body), "position") : "";
    }

    bool await_change(const std::string& watched, const std::string& position) {
        const milliseconds wait = std::clamp(left(), 1ms, longest_poll);
        const auto answer =
            client_.attempt({.target = "/v1/watch?" + watched + "&since=" + position +
                                       "&wait=" + format_duration(wait),
                             .attempt_limit = wait + least_look_limit});
        // The pause prevents a frequently changing key or lock from keeping a member busy.
        client_.pause(std::min(10ms, left()));
        return answer.has_value();
    }

    const Context& context_;
    Client client_;
    std::optional<milliseconds> timeout_;
    Clock::time_point began_ = Clock::now();
    bool looked_ = false;
    std::set<std::string> told_{};
};

struct Wish {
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
std::string lack_of_voters(const Survey& survey, std::uint64_t wanted) {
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

Look look_at_cluster(const Context& context, Waiter& waiter, const Wish& wish) {
    if (const auto ready = waiter.ask("/readyz"); !ready) return ready.error();
    if (!wish.healthy && !wish.voters) return Sight{};
    if (const auto allowed = waiter.ask("/v1/members"); !allowed) return allowed.error();
    const Survey survey = take_survey(context.endpoints, waiter.limit());
    if (survey.best() == nullptr) return Sight{"no member responded"};
    if (wish.healthy) {
        const auto findings = diagnose(survey);
        if (!is_healthy(findings)) {
            const Finding& worst = findings.front();
            return Sight{(worst.who.empty() ? "" : worst.who + ": ") + worst.what};
        }
    }
    return Sight{lack_of_voters(survey, wish.voters.value_or(0))};
}

std::uint64_t revision_of_tag(std::string_view etag) {
    etag.remove_prefix(std::min(etag.find('"') + 1, etag.size()));
    std::uint64_t revision = 0;
    std::from_chars(etag.data(), etag.data() + etag.size(), revision);
    return revision;
}

Look look_at_key(Waiter& waiter, const Wish& wish) {
    const auto key = waiter.ask("/v1/config/" + percent_encode(wish.name));
    if (!key && key.error().code != "key-not-found") return key.error();
    if (!key) return Sight{wish.absent ? "" : "there is no key " + wish.name};
    if (wish.absent) return Sight{wish.name + " still exists"};
    if (wish.value && key->body != *wish.value) return Sight{wish.name + " has a different value"};
    const std::uint64_t revision = revision_of_tag(key->header("etag"));
    if (revision > wish.after.value_or(0)) return Sight{};
    return Sight{wish.name + " is at revision " + std::to_string(revision)};
}

Look look_at_lock(Waiter& waiter, const Wish& wish) {
    const auto answer = waiter.ask("/v1/locks/" + percent_encode(wish.name));
    if (!answer) return answer.error();
    const auto lock = parse_json(answer->body);
    const std::string held = text_of(lock, "held");
    if (held.empty()) {
        return Failure{
            .code = "bad-answer",
            .detail =
                "the response does not describe a lock; check that the endpoint is a Gavel member"};
    }
    if (wish.held) return Sight{held == "true" ? "" : wish.name + " is not held"};
    if (held == "true") return Sight{wish.name + " is held by " + holders_account(lock)};
    if (text_of(lock, "delay").empty()) return Sight{};
    return Sight{.lack = wish.name + " is in its lock-delay", .passes_unannounced = true};
}

CLI::App* add_wait(CLI::App& group, const std::string& name, const std::string& help, Wish& wish) {
    auto* command = group.add_subcommand(name, help);
    add_duration(*command, "--timeout", wish.timeout,
                 "Exit with 124 after this time; 0s checks once");
    return command;
}

void add_wait_for_cluster(CLI::App& group, Action& action) {
    auto wish = std::make_shared<Wish>();
    auto* command = add_wait(group, "cluster", "Wait until the cluster is ready", *wish);
    add_number(*command, "--voters", wish->voters,
               "Also wait until this many voters are up and have caught up", 1);
    command->add_flag("--healthy", wish->healthy, "Also wait until gavel doctor finds no problems");
    command->callback([&action, wish] {
        action = [wish](Context& context) {
            Waiter waiter(context, wish->timeout);
            return waiter.until("", [&] { return look_at_cluster(context, waiter, *wish); });
        };
    });
}

void add_wait_for_key(CLI::App& group, Action& action) {
    auto wish = std::make_shared<Wish>();
    auto* command = add_wait(group, "key", "Wait until a key exists", *wish);
    add_name(*command, "KEY", wish->name, "Key to wait for")->required();
    auto* value = command->add_option_function<std::string>(
        "--value", [wish](const std::string& text) { wish->value = text; },
        "Also wait until the key has exactly this value");
    auto* after = add_number(*command, "--after", wish->after,
                             "Also wait until the key has been written after this revision");
    command->add_flag("--absent", wish->absent, "Wait until the key does not exist instead")
        ->excludes(value, after);
    command->callback([&action, wish] {
        action = [wish](Context& context) {
            Waiter waiter(context, wish->timeout);
            return waiter.until("key=" + percent_encode(wish->name),
                                [&] { return look_at_key(waiter, *wish); });
        };
    });
}

void add_wait_for_lock(CLI::App& group, Action& action) {
    auto wish = std::make_shared<Wish>();
    auto* command =
        add_wait(group, "lock", "Wait until a lock is free, without acquiring it", *wish);
    add_name(*command, "NAME", wish->name, "Name of the lock")->required();
    command->add_flag("--held", wish->held, "Wait until the lock is held instead");
    command->callback([&action, wish] {
        action = [wish](Context& context) {
            Waiter waiter(context, wish->timeout);
            return waiter.until("locks=" + percent_encode(wish->name),
                                [&] { return look_at_lock(waiter, *wish); });
        };
    });
}

}  // namespace

void add_wait_commands(CLI::App& app, Action& action) {
    auto* group =
        app.add_subcommand("wait", "Wait for a condition on the cluster, a key or a lock");
    group->require_subcommand(1);
    add_wait_for_cluster(*group, action);
    add_wait_for_key(*group, action);
    add_wait_for_lock(*group, action);
}

}  // namespace gavel::cli
