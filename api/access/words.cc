#include "api/access/words.h"

#include <algorithm>
#include <array>
#include <utility>

#include "api/json/json.h"
#include "base/complete.h"
#include "base/hex.h"
#include "statemachine/access/book.h"

namespace gavel::api {
namespace {

constexpr std::array<std::string_view, 3> realm_words{"config", "locks", "members"};
// In the order of their bits.
constexpr std::array<std::string_view, 8> verb_words{"read",  "write",  "acquire", "break",
                                                     "quota", "schema", "history", "backup"};

// The reason's slug, and a sentence.
std::pair<std::string_view, std::string> reason_of(const statemachine::Denied& denied,
                                                   const std::string& who) {
    using Why = statemachine::Denied::Why;
    switch (denied.why) {
        case Why::no_right:
            return {"no-right", who + " lacks the permission " + missing_text(denied)};
        case Why::no_sessions:
            return {"no-sessions",
                    who +
                        " is not allowed to use sessions, which requires the acquire permission on "
                        "a lock or the write permission on a key"};
        case Why::not_owner:
            return {"not-owner", "the session belongs to an identity other than " + who};
        case Why::not_at_socket:
            return {"not-at-socket",
                    "access control can be enabled only over a member's Unix socket, as root or as "
                    "the user that runs gaveld. Start gaveld with --socket PATH, then use "
                    "--endpoint unix:PATH"};
        case Why::not_invited:
            return {"not-invited",
                    "the join token was issued for a different member name, or another data "
                    "directory has already used it"};
        case Why::not_operator:
        case Why::unproved:
            break;
    }
    return {
        "not-operator",
        who + " is not an administrator; this request requires a policy with \"operator\": true"};
}

}  // namespace

std::string_view word_of(statemachine::Realm realm) {
    return realm_words.at(static_cast<std::size_t>(realm));
}

std::optional<statemachine::Realm> realm_called(std::string_view word) {
    const auto* found = std::ranges::find(realm_words, word);
    if (found == realm_words.end()) return std::nullopt;
    return static_cast<statemachine::Realm>(found - realm_words.begin());
}

std::vector<std::string_view> words_of(statemachine::Verbs verbs) {
    std::vector<std::string_view> words;
    for (std::size_t bit = 0; bit < verb_words.size(); ++bit) {
        if ((verbs >> bit & 1U) != 0) words.push_back(verb_words[bit]);
    }
    return words;
}

statemachine::Verbs verb_called(std::string_view word) {
    const auto* found = std::ranges::find(verb_words, word);
    if (found == verb_words.end()) return 0;
    return static_cast<statemachine::Verbs>(1U << (found - verb_words.begin()));
}

std::string any_of_words(statemachine::Verbs verbs) {
    const auto words = words_of(verbs);
    std::string text;
    for (std::size_t i = 0; i < words.size(); ++i) {
        text.append(i == 0 ? "" : i + 1 == words.size() ? " or " : ", ").append(words[i]);
    }
    return text;
}

std::string missing_text(const statemachine::Denied& denied) {
    const std::string verbs = any_of_words(denied.verbs);
    const std::string realm(word_of(denied.realm));
    if (denied.realm == statemachine::Realm::members) return verbs + " on members";
    if (!denied.is_prefix) return verbs + " on " + realm + " '" + denied.name + "'";
    return verbs + " on " + realm + (denied.name.empty() ? "" : " under '" + denied.name + "'");
}

std::string proof_text(const Identified& who) {
    const statemachine::Caller& caller = who.caller;
    using By = statemachine::Caller::By;
    if (caller.by == By::token) return "token " + hex(caller.token);
    if (caller.by == By::certificate) {
        const auto name =
            std::ranges::find_first_of(caller.names, who.rights->identity().certificates);
        if (name != caller.names.end()) return "certificate " + *name;
    }
    return caller.by == By::socket ? "socket" : "none";
}

Problem problem_of(const statemachine::Denied& denied, std::string_view identity) {
    static_assert(fields_of<statemachine::Denied> == 5);
    using Why = statemachine::Denied::Why;
    if (denied.why == Why::unproved) {
        return {
            .code = ProblemCode::unauthenticated,
            .detail = "the access token is invalid or has expired, or the credential was revoked",
            .fields = "WWW-Authenticate: Bearer realm=\"gavel\", error=\"invalid_token\"\r\n"};
    }
    auto [reason, detail] =
        reason_of(denied, identity.empty() ? "the caller" : std::string(identity));
    if (identity == statemachine::anonymous_name && denied.why != Why::not_at_socket) {
        detail += "; the request had no access token or certificate that belongs to an identity";
    }
    JsonWriter json;
    json.text("reason", reason);
    if (!identity.empty()) json.text("identity", identity);
    if (denied.why == Why::no_right) {
        json.key("missing").open('{').text("realm", word_of(denied.realm)).key("verbs").open('[');
        for (const auto word : words_of(denied.verbs)) json.text(word);
        json.close(']').text(denied.is_prefix ? "prefix" : "name", denied.name).close('}');
    }
    return {ProblemCode::forbidden, std::move(detail), ',' + json.take()};
}

Problem problem_of(const statemachine::AccessRefused& refused) {
    static_assert(fields_of<statemachine::AccessRefused> == 2);
    using Reason = statemachine::AccessRefused::Reason;
    const auto because = [](std::string_view reason, std::string detail) {
        return Problem{ProblemCode::access_refused, std::move(detail),
                       R"(,"reason":")" + std::string(reason) + '"'};
    };
    const std::string& name = refused.name;
    switch (refused.reason) {
        case Reason::off:
            return because(
                "off", "access control is disabled; run 'gavel access enable' on a member's host");
        case Reason::no_such_policy:
            return {ProblemCode::policy_not_found, "no such policy: " + name};
        case Reason::no_such_identity:
            return {ProblemCode::identity_not_found, "no such identity: " + name};
        case Reason::no_such_token:
            return {ProblemCode::token_not_found, "no access token has this ID"};
        case Reason::policy_in_use:
            return because("policy-in-use", "the policy is in use by the identity " + name +
                                                "; remove it from that identity first");
        case Reason::certificate_taken:
            return because("certificate-taken",
                           "the certificate is already assigned to the identity " + name + "");
        case Reason::token_taken:
            return because("token-taken",
                           "the generated token ID is already in use; retry the request");
        case Reason::built_in:
            return because("built-in",
                           name == statemachine::anonymous_name
                               ? "the built-in identity 'anonymous' cannot be deleted, have access "
                                 "tokens or certificates, or be an administrator"
                               : "the name 'socket' is reserved for administrators who connect "
                                 "over the Unix socket");
        case Reason::last_operator:
            break;
    }
    return because("last-operator",
                   "this change would leave no administrator with a certificate or a non-expiring "
                   "access token; create one first");
}

}  // namespace gavel::api
