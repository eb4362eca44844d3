#include "daemon/recover/access_report.h"

#include <map>
#include <nlohmann/json.hpp>
#include <vector>

#include "api/access/documents.h"
#include "base/hex.h"
#include "daemon/config/setting.h"
#include "daemon/logging/complaint.h"

namespace gavel::daemon {
namespace {

template <class T>
std::string document_of(const T& record) {
    api::JsonWriter writer;
    api::write_document(writer, record);
    return writer.take();
}

// Join tokens are omitted, because a recovery does not restore them.
std::map<std::string, std::vector<std::string>> tokens_by_identity(
    const statemachine::AccessBook& book) {
    std::map<std::string, std::vector<std::string>> tokens;
    for (const auto& [id, token] : book.tokens) {
        if (token->invites.empty()) tokens[token->identity].push_back(hex(id));
    }
    return tokens;
}

}  // namespace

std::string access_report_text(const statemachine::AccessBook& book) {
    if (!book.is_on()) return {};
    std::string text =
        "Access control at that slot is listed below. --access keep restores all of it, including "
        "credentials\nthat were revoked later. After --access reset, only the Unix socket has "
        "access.\n";
    auto tokens = tokens_by_identity(book);
    const auto listed = [](const char* what, const std::vector<std::string>& names) {
        return names.empty() ? std::string()
                             : std::string(", ") + what + ' ' + one_line(joined(names));
    };
    for (const auto& [name, identity] : book.identities) {
        text += "    - identity " + name + listed("policies", identity->policies) +
                listed("tokens", tokens[name]) + listed("certificates", identity->certificates) +
                '\n';
    }
    for (const auto& [name, policy] : book.policies) {
        const auto rules =
            nlohmann::ordered_json::parse(document_of(*policy), nullptr, false)["rules"];
        text += "    - policy " + name + ": " +
                (policy->is_operator ? "administrator" : one_line(rules.dump())) + '\n';
    }
    return text + '\n';
}

void add_access_report(const statemachine::AccessBook& book, nlohmann::json& report) {
    if (!book.is_on()) return;
    auto tokens = tokens_by_identity(book);
    auto& access = report["access"];
    access["policies"] = nlohmann::json::array();
    for (const auto& [name, policy] : book.policies) {
        access["policies"].push_back(nlohmann::json::parse(document_of(*policy), nullptr, false));
    }
    for (const auto& [name, identity] : book.identities) {
        auto listed = nlohmann::json::parse(document_of(*identity), nullptr, false);
        listed["tokens"] = tokens[name];
        access["identities"].push_back(std::move(listed));
    }
}

}  // namespace gavel::daemon
