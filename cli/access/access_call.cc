#include "cli/access/access_call.h"

#include <absl/strings/ascii.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <chrono>
#include <ostream>
#include <string_view>

#include "base/hex.h"
#include "base/text_format.h"
#include "cli/client/api_call.h"
#include "cli/client/endpoint.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/runner.h"

namespace gavel::cli {
namespace {

// A member of 0.3.0 lacks `ask_first` here, and never asks.
Result<nlohmann::json, Failure> send_access_change(Client& client, Call call) {
    auto response = call_json(client, call);
    const auto at = call.target.find("&ask_first=false");
    if (response || response.error().code != "unknown-parameter" || at == std::string::npos)
        return response;
    call.target.erase(at);
    return call_json(client, call);
}

constexpr const char* quotes_advice = "remove the quotes, or use --file if they are meant";

bool has_outer_quote(std::string_view text) {
    constexpr std::array quotes{"\"", "'", "`", "“", "”", "„", "‘", "’"};
    return std::ranges::any_of(quotes, [text](const char* quote) {
        return text.starts_with(quote) || text.ends_with(quote);
    });
}

Complaint invalid_rule(const std::string& text, const std::string& advice) {
    return {"'" + text + "' is not a valid rule; " + advice};
}

// A claim in the identity, as in ${https://example.com/team}, may contain colons.
std::size_t end_of_rule_identity(const std::string& text) {
    std::size_t at = 0;
    while (at < text.size() && text[at] != ':') {
        at = text.compare(at, 2, "${") == 0 ? std::min(text.find('}', at), text.size()) : at + 1;
    }
    return at;
}

constexpr std::array limit_names{
    "clients",       "idempotency_keys", "lock_bytes", "lock_delays", "locks", "rate",
    "registrations", "sessions",         "streams",    "tokens",      "waits"};

void parse_limit_option(const std::string& text, nlohmann::json& limits) {
    const auto equals = text.find('=');
    const std::string name = trimmed(text.substr(0, equals));
    const std::string value = equals == std::string::npos ? "" : trimmed(text.substr(equals + 1));
    const auto number = parse_integer(value);
    if (std::ranges::count(limit_names, name) == 0 || (!number && value != "none")) {
        throw CLI::ValidationError(
            "--limit", "'" + text + "' is invalid; use NAME=NUMBER or NAME=none, where NAME is " +
                           "one of " + join_list(limit_names));
    }
    limits[name] = number ? nlohmann::json(*number) : nlohmann::json();
}

// Parses NAME:CLAIM=PATTERN,... into an object that has the name in `field`.
Result<nlohmann::json, Complaint> parse_claims_for(const std::string& field,
                                                   const std::string& text) {
    const std::string form =
        "use " + absl::AsciiStrToUpper(field) +
        ":CLAIM=PATTERN[,CLAIM=PATTERN...], or --file for a pattern with a comma";
    const std::size_t colon = end_of_rule_identity(text);
    const std::string name = trimmed(text.substr(0, colon));
    if (has_outer_quote(name)) return invalid_rule(text, quotes_advice);
    const bool has_claim = name.contains("${");
    if (name.empty() || (!has_claim && name.contains('='))) return invalid_rule(text, form);
    auto claims = nlohmann::json::object();
    for (const auto& part : split_list(text.substr(std::min(colon + 1, text.size())))) {
        const auto equals = part.find('=');
        if (equals == std::string::npos) return invalid_rule(text, form);
        const std::string claim = trimmed(part.substr(0, equals));
        const std::string pattern = trimmed(part.substr(equals + 1));
        if (claim.empty() || pattern.empty()) return invalid_rule(text, form);
        if (has_outer_quote(claim) || has_outer_quote(pattern))
            return invalid_rule(text, quotes_advice);
        if (!claims.emplace(claim, pattern).second)
            return invalid_rule(text, "it names " + claim + " twice; use a rule for each pattern");
    }
    if (claims.empty() && !has_claim) return invalid_rule(text, form);
    const nlohmann::json rule{{"claims", claims}, {field, name}};
    return {boost::system::in_place_value, rule};
}

}  // namespace

std::string access_target(const std::string& table, const std::string& name) {
    return "/v1/access/" + table + '/' + percent_encode(name);
}

void add_revocation_options(Command& command, RevocationOptions& options,
                            const std::string& now_help) {
    command.add_flag("--now", options.now, now_help);
    add_ending_options(command, options);
    command.get_option("--immediately")
        ->description(
            "Like --now, but do not wait for lock holders to stop; their work may overlap the next "
            "holders'");
}

Call revoking_call(const Context& context, const std::string& method, const std::string& target,
                   const RevocationOptions& options) {
    Call call = write_call(method, target);
    if (options.now || options.immediately) call.target += "?now=true";
    if (options.immediately) call.target += "&ask_first=false";
    add_note(call, context, options.note);
    return call;
}

void print_access_change(const Context& context, const nlohmann::json& response,
                         const std::string& done) {
    if (number_in(response, "sessions_ended") > 0)
        await_revoked_sessions(context, number_in(response, "revision"));
    const std::string revision = text_of(response, "revision");
    const std::string closed = text_of(response, "sessions_ended");
    const std::string other = text_of(response, "also_revoked");
    std::string sentence = done;
    if (!other.empty()) sentence += " and its rotation chain, including " + other;
    sentence += ": revision " + revision;
    if (!closed.empty() && closed != "0") sentence += ", sessions closed: " + closed;
    print_result(context, response, revision, printable(sentence));
}

void send_change(const Context& context, const Call& call, const std::string& done) {
    print_access_change(context, require(send_access_change(context.client(), call)), done);
}

void list_documents(const Context& context, const std::string& table,
                    const std::vector<Column>& columns) {
    print_pages(context, {"/v1/access/" + table + '?', table}, columns, "name");
}

void show_document(const Context& context, const std::string& name, const std::string& table) {
    const auto document = request(context, {.target = access_target(table, name)});
    context.out << write_json(document, context.format == Format::jsonl ? -1 : 2) << '\n';
}

void remove_document(const Context& context, const DocumentRemoval& removal,
                     const std::string& table, const std::string& kind) {
    send_change(context,
                revoking_call(context, "DELETE", access_target(table, removal.name), removal),
                "removed " + kind + ' ' + removal.name);
}

nlohmann::json edit_document(const Context& context, const Call& put,
                             const std::string& missing_code, const DocumentEdit& edit) {
    // Each conflict means that another writer has succeeded, so many writers need many attempts.
    for (const auto deadline = std::chrono::steady_clock::now() + Call{}.patience;;) {
        auto existing =
            call_json(context.client(), {.target = put.target.substr(0, put.target.find('?'))});
        const bool is_new = !existing && existing.error().code == missing_code;
        auto document = is_new ? nlohmann::json::object() : require(std::move(existing));
        Call call = put;
        call.headers.emplace_back(is_new ? "If-None-Match" : "If-Match",
                                  is_new ? "*" : '"' + text_of(document, "revision") + '"');
        edit(document, is_new);
        call.body = write_json(document);
        auto sent = send_access_change(context.client(), call);
        const bool has_conflict = !sent && sent.error().code == "precondition-failed";
        if (has_conflict && std::chrono::steady_clock::now() < deadline) continue;
        auto response = require(std::move(sent));
        response["created"] = is_new;
        return response;
    }
}

void add_create_option(Command& command, bool& creates) {
    command.add_flag(
        "--create", creates,
        "Create it if it does not exist, even if the command grants nothing or revokes something");
}

void set_document(const Context& context, const Call& put, const DocumentSetting& setting) {
    const std::string missing_code = setting.kind + "-not-found";
    const auto edit = [&](nlohmann::json& document, bool is_new) {
        if (!is_new || setting.may_create) return setting.edit(document, is_new);
        throw CommandFailure(missing_code + ": there is no " + setting.kind + ' ' + setting.name +
                                 "; check the name with gavel " + setting.kind +
                                 " ls, or add --create",
                             exit_not_found);
    };
    const auto response = edit_document(context, put, missing_code, edit);
    print_access_change(context, response,
                        (flag_in(response, "created") ? "created " : "updated ") + setting.kind +
                            ' ' + setting.name);
}

std::string rule_text(const nlohmann::json& rule) {
    if (rule.contains("members")) return "members " + text_of(rule, "members");
    const std::string realm = rule.contains("locks") ? "locks" : "config";
    return realm + ' ' + text_of(rule, realm) + '=' + join_list(texts_in(rule, "allow"), ",");
}

Result<nlohmann::json, Complaint> parse_policy_rule(const std::string& realm,
                                                    const std::string& text) {
    // The last '=' is the separator, because a name may contain '=' but a verb cannot.
    const auto equals = text.rfind('=');
    if (equals == std::string::npos)
        return invalid_rule(text, "use NAME=VERB[,VERB...], such as app/=read");
    const std::string name = trimmed(text.substr(0, equals));
    // An unset shell variable, as in "$PREFIX=read", must not be widened to all names.
    if (name.empty()) return invalid_rule(text, "the name is empty; to match all names, use '*'");
    if (has_outer_quote(name)) return invalid_rule(text, "remove the quotes");
    if (('/' + name + '/').contains("/+/")) {
        return invalid_rule(text,
                            "wildcards such as '+' are not supported; use a prefix that ends with "
                            "'/', or ${identity}");
    }
    const nlohmann::json rule{{realm, name}, {"allow", split_endpoints(text.substr(equals + 1))}};
    return {boost::system::in_place_value, rule};
}

Result<nlohmann::json, Complaint> parse_claim_rule(const std::string& text) {
    return parse_claims_for("identity", text);
}

Result<nlohmann::json, Complaint> parse_policy_grant(const std::string& text) {
    const std::string policy = trimmed(text.substr(0, text.find(':')));
    if (policy.contains("${")) return invalid_rule(text, "a grant must name one fixed policy");
    return parse_claims_for("policy", text);
}

std::string claim_rule_text(const nlohmann::json& rule) {
    const auto claims = object_in(rule, "claims");
    std::vector<std::string> parts;
    for (const auto& claim : claims.items())
        parts.push_back(claim.key() + '=' + text_of(claims, claim.key()));
    return text_of(rule, rule.contains("policy") ? "policy" : "identity") +
           (parts.empty() ? "" : ":") + join_list(parts, ",");
}

CLI::Option* add_limit_option(Command& command, nlohmann::json& limits,
                              const std::string& subject) {
    const auto take = [&limits](const std::string& text) { parse_limit_option(text, limits); };
    const std::string help =
        subject + ", as NAME=NUMBER or NAME=none; repeatable. Names: " + join_list(limit_names);
    return command.add_each("--limit", take, help)->type_name("LIMIT");
}

nlohmann::json resources_of(const nlohmann::json& document) {
    auto by_name = nlohmann::json::object();
    const auto collect = [&](const char* member, const char* as) {
        const auto numbers = object_in(document, member);
        for (const auto& item : numbers.items()) {
            by_name[item.key()]["resource"] = item.key();
            by_name[item.key()][as] = item.value();
        }
    };
    // A policy has only its own limits.
    collect(document.contains("effective_limits") ? "effective_limits" : "limits", "limit");
    collect("usage", "used");
    auto resources = nlohmann::json::array();
    for (const auto& resource : by_name) resources.push_back(resource);
    return resources;
}

std::string limits_text(const nlohmann::json& document) {
    std::vector<std::string> parts;
    for (const auto& resource : resources_of(document)) {
        if (!resource.contains("limit")) continue;
        const std::string used = resource.contains("used") ? text_of(resource, "used") + '/' : "";
        parts.push_back(text_of(resource, "resource") + '=' + used + text_of(resource, "limit"));
    }
    return join_list(parts, ",");
}

}  // namespace gavel::cli
