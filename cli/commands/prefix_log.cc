#include "cli/commands/prefix_log.h"

#include <nlohmann/json.hpp>
#include <ostream>
#include <utility>
#include <vector>

#include "base/base64.h"
#include "base/hex.h"
#include "base/text_format.h"
#include "cli/client/api_call.h"
#include "cli/client/list_reader.h"
#include "cli/client/points.h"
#include "cli/commands/key_calls.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/output/render.h"
#include "cli/runner.h"
#include "cli/tree/diff.h"

namespace gavel::cli {
namespace {

constexpr std::size_t keys_named_in_table = 3;

// What the last page says about the whole log.
struct LogCoverage {
    std::uint64_t since{};
    std::uint64_t until{};
    std::uint64_t complete_from{};
    bool is_complete{};
    bool has_more{};
    std::uint64_t oldest_listed{};  // This is 0 if nothing was listed.
};

// Tells a mistyped prefix from a quiet one.
void require_known_prefix(const Context& context, const std::string& prefix) {
    const std::string query = "?limit=1&prefix=" + percent_encode(prefix);
    const auto has_any = [&context](const std::string& target, const char* member) {
        return !array_in(request(context, {.target = target}), member).empty();
    };
    if (prefix.empty() || has_any("/v1/config" + query + "&keys_only=true", "items") ||
        has_any("/v1/log" + query, "revisions"))
        return;
    throw CommandFailure(
        "key-not-found: no key starts with '" + prefix + "', now or in the history",
        exit_not_found);
}

// The server resolves the points, because it accepts a start that is older than its history.
LogCoverage read_log(const Context& context, const std::string& prefix, const LogOptions& options,
                     const std::function<void(JsonView)>& on_revision) {
    std::string target = "/v1/log?prefix=" + percent_encode(prefix);
    if (options.since) target += "&since=" + percent_encode(point_for_api(*options.since));
    if (options.until) target += "&until=" + percent_encode(point_for_api(*options.until));
    if (!options.identity.empty()) target += "&identity=" + percent_encode(options.identity);
    LogCoverage coverage;
    const auto on_page = [&coverage](const HttpResponse&, JsonView page) {
        coverage.since = page["since_revision"].number();
        coverage.until = page["until_revision"].number();
        coverage.complete_from = page["complete_from"].number();
        coverage.is_complete = page["complete"].is_true();
        coverage.has_more = page["next_cursor"].exists();
    };
    require(read_list(context.client(), {target, "revisions", options.limit, on_page},
                      [&](JsonView revision) {
                          coverage.oldest_listed = revision["revision"].number();
                          on_revision(revision);
                      }));
    if (coverage.oldest_listed == 0) require_known_prefix(context, prefix);
    return coverage;
}

void report_coverage(const Context& context, const std::string& prefix, const LogOptions& options,
                     const LogCoverage& coverage) {
    const std::string range = "after revision " + std::to_string(coverage.since) + ", up to " +
                              std::to_string(coverage.until);
    if (coverage.oldest_listed == 0) {
        context.say("found no changes under '" + prefix + "' " + range);
    } else if (options.since || options.until) {
        context.say("showing the changes " + range);
    }
    const bool ends_before_gap =
        coverage.has_more && coverage.oldest_listed > coverage.complete_from;
    if (coverage.is_complete || ends_before_gap) return;
    context.say("the list is incomplete: changes up to revision " +
                    std::to_string(coverage.complete_from) + " may be missing",
                Tone::warning);
}

Cell summarise_changes(JsonView revision, const std::string& prefix) {
    std::string text;
    std::uint64_t named = 0;
    for (const JsonView change : revision["changes"].elements()) {
        if (named == keys_named_in_table) break;
        const std::string key = change["key"].text();
        const bool is_below = key.size() > prefix.size();
        text += (named++ == 0 ? "" : ", ") +
                (revision["expired"].is_true() ? "expired" : change["kind"].text()) + ' ' +
                (is_below ? key.substr(prefix.size()) : key);
    }
    const std::uint64_t count = revision["puts"].number() + revision["deletes"].number();
    return count > named ? text + " and " + std::to_string(count - named) + " more" : text;
}

// Only a failure for another reason than the age of the values ends the command.
template <class Value>
bool is_still_retained(const Result<Value, Failure>& result) {
    if (!result && result.error().code != "compacted") throw CommandFailure(result.error());
    return result.has_value();
}

// The log names only the first changes of a large revision.
void complete_changes(const Context& context, const std::string& prefix, nlohmann::json& entry) {
    const std::uint64_t revision = number_in(entry, "revision");
    const std::uint64_t count = number_in(entry, "puts") + number_in(entry, "deletes");
    if (entry["changes"].size() >= count) return;
    const std::string target = "/v1/diff?prefix=" + percent_encode(prefix) +
                               "&from=" + std::to_string(revision - 1) +
                               "&to=" + std::to_string(revision);
    auto all = nlohmann::json::array();
    const auto add = [&all](JsonView change) { all.push_back(parse_json(change.raw())); };
    if (is_still_retained(read_list(context.client(), {target, "changes"}, add)) && !all.empty()) {
        entry["changes"] = std::move(all);
        return;
    }
    context.say("showing only " + std::to_string(entry["changes"].size()) + " of the " +
                    std::to_string(count) + " changes of revision " + std::to_string(revision),
                Tone::warning);
}

std::optional<TreeValue> exact_value_in(const nlohmann::json& item) {
    if (!item.is_object()) return std::nullopt;
    auto bytes = decode_base64(string_in(item, "value"));
    if (!bytes) throw CommandFailure("bad-answer: a value is not in base64");
    return TreeValue{*std::move(bytes), string_in(item, "content_type")};
}

std::string difference_made(const Context& context, const std::string& key,
                            std::uint64_t revision) {
    auto pair = call_json(context.client(),
                          {.target = "/v1/history?key=" + percent_encode(key) +
                                     "&from=" + std::to_string(revision - 1) +
                                     "&to=" + std::to_string(revision) + '&' + exact_values});
    if (!is_still_retained(pair)) return "the history no longer has both values\n";
    if (flag_in(*pair, "same")) return "the value is the same\n";
    const auto from = exact_value_in((*pair)["from"]);
    const auto to = exact_value_in((*pair)["to"]);
    return describe_difference(from ? &*from : nullptr, to ? &*to : nullptr);
}

void print_with_differences(const Context& context, const nlohmann::json& entry) {
    context.out << "revision " << text_of(entry, "revision") << '\n';
    for (const std::string member : {"time", "identity", "author", "reason"}) {
        if (entry.contains(member))
            context.out << member << ": " << printable(text_of(entry, member)) << '\n';
    }
    for (const auto& change : array_in(entry, "changes")) {
        context.out << '\n'
                    << (flag_in(entry, "expired") ? "expired" : text_of(change, "kind")) << ' '
                    << printable(text_of(change, "key")) << '\n'
                    << text_of(change, "diff");
    }
    context.out << std::flush;
}

LogCoverage print_differences(const Context& context, const std::string& prefix,
                              const LogOptions& options) {
    std::vector<nlohmann::json> entries;
    const LogCoverage coverage = read_log(context, prefix, options, [&entries](JsonView revision) {
        entries.push_back(parse_json(revision.raw()));
    });
    for (nlohmann::json& entry : entries) {
        complete_changes(context, prefix, entry);
        for (nlohmann::json& change : entry["changes"]) {
            change["diff"] =
                difference_made(context, string_in(change, "key"), number_in(entry, "revision"));
        }
        if (context.prints_json()) continue;
        if (&entry != &entries.front()) context.out << '\n';
        print_with_differences(context, std::exchange(entry, {}));
    }
    if (context.prints_json()) print_list(context, entries, {}, "revision");
    return coverage;
}

LogCoverage print_log_table(const Context& context, const std::string& prefix,
                            const LogOptions& options) {
    const auto changes = [&prefix](JsonView item) { return summarise_changes(item, prefix); };
    ListPrinter printer(context,
                        {column("REVISION", "revision"), column("TIME", "time"),
                         optional_column("IDENTITY", "identity"), column("AUTHOR", "author"),
                         column("REASON", "reason"), Column{"CHANGES", changes}},
                        "revision");
    const LogCoverage coverage = read_log(context, prefix, options,
                                          [&printer](JsonView revision) { printer.add(revision); });
    printer.finish();
    return coverage;
}

}  // namespace

void print_prefix_log(const Context& context, const std::string& prefix,
                      const LogOptions& options) {
    const auto print = options.shows_diff ? print_differences : print_log_table;
    report_coverage(context, prefix, options, print(context, prefix, options));
}

}  // namespace gavel::cli
