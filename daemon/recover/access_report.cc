#include "daemon/recover/access_report.h"

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <vector>

#include "api/access/documents.h"
#include "base/hex.h"
#include "base/text_format.h"
#include "daemon/logging/complaint.h"

namespace gavel::daemon {
namespace {

std::string document_of(const statemachine::Policy& policy) {
    api::JsonWriter writer;
    api::write_document(writer, policy);
    return writer.take();
}

// The API's document adds the identity's use, which only a running member knows.
std::string document_of(const statemachine::Identity& identity) {
    api::JsonWriter writer;
    writer.open('{').text("name", identity.name).texts("policies", identity.policies);
    writer.texts("certificates", identity.certificates);
    api::write_allowance(writer.key("limits"), identity.allowance);
    writer.number("revision", identity.revision).close('}');
    return writer.take();
}

// Join tokens are omitted, because a recovery does not restore them.
std::map<std::string, std::vector<std::string>> tokens_by_identity(
    const statemachine::AccessState& access_state) {
    std::map<std::string, std::vector<std::string>> tokens;
    for (const auto& [id, token] : access_state.tokens) {
        if (token->invites.empty()) tokens[token->identity].push_back(hex(id));
    }
    return tokens;
}

std::vector<std::string> identities_of(const statemachine::Issuer& issuer) {
    std::vector<std::string> identities;
    identities.reserve(issuer.rules.size());
    for (const auto& rule : issuer.rules) identities.push_back(rule.identity);
    return identities;
}

std::vector<std::string> granted_policies_of(const statemachine::Issuer& issuer) {
    std::set<std::string> policies;
    for (const auto& grant : issuer.grants) policies.insert(grant.policy);
    return {policies.begin(), policies.end()};
}

}  // namespace

std::string access_report_text(const statemachine::AccessState& access_state) {
    if (!access_state.is_on()) return {};
    std::string text =
        "Access control at that slot is listed below. Only --access reset discards it. Otherwise "
        "all of "
        "it\nis restored, including credentials that were revoked later.\n";
    auto tokens = tokens_by_identity(access_state);
    const auto listed = [](const char* what, const std::vector<std::string>& names) {
        return names.empty() ? std::string()
                             : std::string(", ") + what + ' ' + one_line(join_list(names, ","));
    };
    for (const auto& [name, identity] : access_state.identities) {
        text += "    - identity " + name + listed("policies", identity->policies) +
                listed("tokens", tokens[name]) + listed("certificates", identity->certificates) +
                '\n';
    }
    for (const auto& [name, policy] : access_state.policies) {
        const auto rules =
            nlohmann::ordered_json::parse(document_of(*policy), nullptr, false)["rules"];
        text += "    - policy " + name + ": " +
                (policy->is_operator ? "administrator" : one_line(rules.dump())) + '\n';
    }
    for (const auto& [name, issuer] : access_state.issuers) {
        text += "    - issuer " + name + ": " + one_line(issuer->issuer) +
                listed("identities", identities_of(*issuer)) +
                listed("grants policies", granted_policies_of(*issuer)) + '\n';
    }
    return text + '\n';
}

void add_access_report(const statemachine::AccessState& access_state, nlohmann::json& report) {
    if (!access_state.is_on()) return;
    auto tokens = tokens_by_identity(access_state);
    auto& access = report["access"];
    access["policies"] = nlohmann::json::array();
    for (const auto& [name, policy] : access_state.policies) {
        access["policies"].push_back(nlohmann::json::parse(document_of(*policy), nullptr, false));
    }
    for (const auto& [name, identity] : access_state.identities) {
        auto listed = nlohmann::json::parse(document_of(*identity), nullptr, false);
        listed["tokens"] = tokens[name];
        access["identities"].push_back(std::move(listed));
    }
    for (const auto& [name, issuer] : access_state.issuers) {
        access["issuers"].push_back({{"name", name},
                                     {"issuer", issuer->issuer},
                                     {"identities", identities_of(*issuer)},
                                     {"granted_policies", granted_policies_of(*issuer)}});
    }
}

}  // namespace gavel::daemon
