#include <CLI/CLI.hpp>
#include <array>
#include <charconv>
#include <nlohmann/json.hpp>
#include <optional>

#include "base/hex.h"
#include "cli/commands.h"
#include "cli/output/render.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

struct QuotaOptions {
    std::string prefix{};
    bool all = false;
    nlohmann::json bounds = nlohmann::json::object();  // Null lifts a limit.
};

std::string quota_target(const std::string& prefix) {
    return prefix.empty() ? "/v1/quotas" : "/v1/quotas/" + percent_encode(prefix);
}

// "64MiB", or a plain number of bytes.
std::optional<std::uint64_t> parse_size(const std::string& text) {
    struct Unit {
        std::string_view name{};
        std::uint64_t bytes{};
    };
    constexpr std::array<Unit, 5> units{
        {{"", 1}, {"B", 1}, {"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}}};
    constexpr std::uint64_t most = 1ULL << 53U;
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    const std::string_view rest(end, static_cast<std::size_t>(text.data() + text.size() - end));
    for (const auto& unit : units) {
        if (error == std::errc{} && rest == unit.name && number < most / unit.bytes) {
            return number * unit.bytes;
        }
    }
    return std::nullopt;
}

// "12 of 4096"; empty where there is no bound.
Column use_column(std::string heading, const std::string& member) {
    return {std::move(heading), [member](const nlohmann::json& quota) {
                const auto use = quota.find(member);
                if (use == quota.end()) return std::string();
                return text_of(*use, "used") + " of " + text_of(*use, "limit");
            }};
}

void list_quotas(const Context& context) {
    const auto answer = request(context, {.target = "/v1/quotas"});
    print_list(context, array_in(answer, "quotas"),
               {column_or("PREFIX", "prefix", "(everything)"), use_column("BYTES", "bytes"),
                use_column("KEYS", "keys"), use_column("SESSIONS", "sessions")},
               "prefix");
}

std::string whose(const std::string& prefix) { return prefix.empty() ? "everything" : prefix; }

void set_quota(const Context& context, const QuotaOptions& options) {
    const Call call = write_call("PUT", quota_target(options.prefix), options.bounds.dump());
    print_change(context, request(context, call), "set the quota of " + whose(options.prefix));
}

void remove_quota(const Context& context, const QuotaOptions& options) {
    const Call call = write_call("DELETE", quota_target(options.prefix));
    print_change(context, request(context, call), "removed the quota of " + whose(options.prefix));
}

void add_scope(Command& command, QuotaOptions& options) {
    auto* prefix = command.add_name("PREFIX", options.prefix, "Key prefix, such as app/");
    command.add_flag("--all", options.all, "Select the quota of the whole cluster")
        ->excludes(prefix);
    // Only the whole cluster has a limit on sessions.
    command.require_given("PREFIX or --all", [&options] {
        return !options.prefix.empty() || options.all || options.bounds.contains("sessions");
    });
}

void add_bound(Command& command, nlohmann::json& bounds, const std::string& name,
               const std::string& help) {
    const bool is_size = name == "bytes";
    const auto read = [&bounds, name, is_size](const std::string& text) {
        const auto number = parse_size(text);
        const bool has_unit = text.ends_with('B');
        if (text != "none" && (!number || (has_unit && !is_size))) {
            throw CLI::ValidationError(
                "--" + name, "'" + text + "' is not a valid " +
                                 (is_size ? "size; use a value such as 64MiB" : "number") +
                                 ", or none");
        }
        bounds[name] = number ? nlohmann::json(*number) : nlohmann::json();
    };
    command.add_option_function<std::string>("--" + name, read, help)
        ->type_name(is_size ? "SIZE|none" : "NUMBER|none");
}

void add_set(Command& group) {
    auto& command = group.add_command("set", "Create a quota, or change the given limits of one");
    auto& options = command.runs(set_quota);
    command.require_given("--bytes, --keys or --sessions",
                          [&options] { return !options.bounds.empty(); });
    add_scope(command, options);
    add_bound(command, options.bounds, "bytes",
              "Maximum total size of keys and values, such as 64MiB");
    add_bound(command, options.bounds, "keys", "Maximum number of keys");
    add_bound(command, options.bounds, "sessions",
              "Maximum number of sessions; not allowed with a prefix");
}

}  // namespace

void add_quota_commands(Command& app) {
    auto& group = app.add_command("quota", "Manage quotas on size, keys and sessions",
                                  {.group = HelpGroup::data,
                                   .examples = "gavel quota set app/ --bytes 64MiB --keys 10000\n"
                                               "gavel quota ls"});
    group.add_command("ls", "List quotas and their usage").runs(list_quotas);
    add_set(group);

    auto& rm = group.add_command("rm", "Remove a quota");
    add_scope(rm, rm.runs(remove_quota));
}

}  // namespace gavel::cli
