#include "cli/access/access_call.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <ostream>

#include "base/hex.h"
#include "cli/client/api_call.h"
#include "cli/common/text.h"
#include "cli/exit_code.h"

namespace gavel::cli {

std::string access_target(const std::string& table, const std::string& name, bool now) {
    return "/v1/access/" + table + '/' + percent_encode(name) + (now ? "?now=true" : "");
}

int print_access_change(const Context& context, const nlohmann::json& response,
                        const std::string& done) {
    if (context.format == Format::json || context.format == Format::jsonl) {
        print_json(context, response);
    } else if (context.format == Format::value) {
        context.out << text_of(response, "revision") << '\n';
    } else {
        const std::string closed = text_of(response, "sessions_ended");
        const bool has_closed = !closed.empty() && closed != "0";
        context.out << printable(done) << ": revision " << text_of(response, "revision")
                    << (has_closed ? ", sessions closed: " + closed : "") << '\n';
    }
    return exit_success;
}

int fail_access_call(const Context& context, Failure failure) {
    if (failure.code == "not-found")
        failure.detail += "; if the member is older than this gavel, upgrade the cluster";
    return context.fail(failure);
}

int send_change(const Context& context, const Call& call, const std::string& done) {
    Client client(context.endpoints);
    const auto response = call_json(client, call);
    return response ? print_access_change(context, *response, done)
                    : fail_access_call(context, response.error());
}

int list_table(const Context& context, const std::string& target, const std::string& member,
               const std::vector<Column>& columns, const std::string& name) {
    Client client(context.endpoints);
    const auto items = fetch_all(client, target, member);
    if (!items) return fail_access_call(context, items.error());
    print_list(context, *items, columns, name);
    return exit_success;
}

int show_document(const Context& context, const std::string& target) {
    Client client(context.endpoints);
    const auto document = call_json(client, {.target = target});
    if (!document) return fail_access_call(context, document.error());
    Context as_json = context;
    if (as_json.format != Format::jsonl) as_json.format = Format::json;
    print_json(as_json, *document);
    return exit_success;
}

Result<UpdatedDocument, Failure> update_document(Client& client, const std::string& target,
                                                 const std::string& missing_code,
                                                 const nlohmann::json& patch) {
    // Each conflict means that another writer has succeeded, so many writers need many attempts.
    for (const auto deadline = std::chrono::steady_clock::now() + Call{}.patience;;) {
        const auto existing = call_json(client, {.target = target.substr(0, target.find('?'))});
        if (!existing && existing.error().code != missing_code) return existing.error();
        nlohmann::json document = existing ? *existing : nlohmann::json::object();
        document.merge_patch(patch);
        // The write may reach a member of 0.2.0, which rejects fields that it does not know.
        document.erase("effective_limits");
        document.erase("usage");
        if (document.contains("limits") && document["limits"].empty()) document.erase("limits");
        Call call{
            .method = "PUT", .target = target, .body = write_json(document), .needs_key = true};
        call.headers.emplace_back(existing ? "If-Match" : "If-None-Match",
                                  existing ? '"' + text_of(*existing, "revision") + '"' : "*");
        const auto response = call_json(client, call);
        if (response) return UpdatedDocument{.response = *response, .is_new = !existing};
        if (response.error().code != "precondition-failed" ||
            std::chrono::steady_clock::now() >= deadline)
            return response.error();
    }
}

std::string joined_texts(const nlohmann::json& object, const std::string& member) {
    std::string text;
    for (const auto& one : object.value(member, nlohmann::json::array())) {
        if (one.is_string()) text += (text.empty() ? "" : ",") + one.get<std::string>();
    }
    return text;
}

std::string rule_text(const nlohmann::json& rule) {
    if (rule.contains("members")) return "members " + text_of(rule, "members");
    const std::string realm = rule.contains("locks") ? "locks" : "config";
    return realm + ' ' + text_of(rule, realm) + '=' + joined_texts(rule, "allow");
}

}  // namespace gavel::cli
