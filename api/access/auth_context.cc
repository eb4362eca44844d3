#include "api/access/auth_context.h"

#include <algorithm>
#include <string_view>

#include "api/server/door.h"
#include "base/hex.h"
#include "statemachine/limits.h"

namespace gavel::api {
namespace {

// Parses the field as RFC 6750, section 2.1, defines it.
std::optional<tls::TokenDigest> bearer_token(std::string_view field) {
    constexpr std::string_view scheme = "bearer ";
    if (lower(field.substr(0, scheme.size())) != scheme) return std::nullopt;
    field.remove_prefix(std::min(field.find_first_not_of(' ', scheme.size()), field.size()));
    return tls::digest_token(field);
}

statemachine::Caller caller_from_transport(const statemachine::AccessState& access_state,
                                           const TransportCredentials& transport) {
    using By = statemachine::Caller::By;
    if (transport.is_socket_operator) return {.by = By::socket};
    if (transport.certificate == nullptr) return {};
    // The state that executes a command may list other names, so the command carries as many as
    // fit.
    constexpr std::size_t names_max = statemachine::caller_names_max;
    const auto is_listed = [&](const std::string& name) {
        return access_state.certificates.contains(name);
    };
    const auto listed =
        static_cast<std::size_t>(std::ranges::count_if(*transport.certificate, is_listed));
    std::size_t unlisted_left = names_max - std::min(names_max, listed);
    std::vector<std::string> names;
    for (const std::string& name : *transport.certificate) {
        if (names.size() == names_max) break;
        if (!is_listed(name)) {
            if (unlisted_left == 0 || name.size() > statemachine::label_bytes_max) continue;
            --unlisted_left;
        }
        names.push_back(name);
    }
    if (names.empty()) return {};
    return {.by = By::certificate, .names = std::move(names)};
}

TransportCredentials usable_transport_credentials(const Request& request,
                                                  const TransportCredentials& transport) {
    if (transport == TransportCredentials{} || is_of_another_site(request)) return {};
    // An attacker who can modify packets can forge a plain HTTP page of this host.
    const auto* origin = request.header("origin");
    const bool is_plain_page =
        origin != nullptr && !with_lower_case_scheme(*origin).starts_with("https://");
    return transport.certificate != nullptr && is_plain_page ? TransportCredentials{} : transport;
}

}  // namespace

Credentials credentials_of(const Request& request, const TransportCredentials& transport) {
    Credentials credentials;
    if (const auto* field = request.header("authorization")) {
        credentials.has_authorization = true;
        credentials.token = bearer_token(*field);
    }
    credentials.transport = usable_transport_credentials(request, transport);
    return credentials;
}

bool has_same_credentials(const Request& request, const TransportCredentials& transport,
                          const Request& previous, const Credentials& previous_credentials) {
    if (usable_transport_credentials(request, transport) != previous_credentials.transport)
        return false;
    const auto* field = request.header("authorization");
    if (field == nullptr) return !previous_credentials.has_authorization;
    const auto* previous_field = previous.header("authorization");
    // A proxy sends the requests of several clients over one connection.
    return previous_field != nullptr && tls::constant_time_equal(*field, *previous_field);
}

Principal identify(const statemachine::AccessState& access_state, const Credentials& credentials) {
    statemachine::Caller caller;
    statemachine::Ptr<statemachine::AccessToken> sign_in_token;
    if (access_state.is_on() && credentials.has_authorization) {
        const auto known = credentials.token ? access_state.tokens.find(credentials.token->id)
                                             : access_state.tokens.end();
        if (known != access_state.tokens.end() &&
            credentials.token->has_digest(known->second->digest)) {
            caller = {.by = statemachine::Caller::By::token, .token = known->first};
            if (known->second->origin) sign_in_token = known->second;
        } else if (credentials.token || access_state.is_narrowed()) {
            // Only a field that is meant for a proxy or for Consul is ever ignored. As "anonymous",
            // a revoked token could have more rights than it had before.
            return {};
        }
    }
    if (access_state.is_on() && caller.by == statemachine::Caller::By::nothing) {
        caller = caller_from_transport(access_state, credentials.transport);
    }
    auto rights = access_state.rights_of(caller);
    return {std::move(caller), std::move(rights), std::move(sign_in_token)};
}

std::string describe_credential(const Principal& principal) {
    const statemachine::Caller& caller = principal.caller;
    using By = statemachine::Caller::By;
    if (const auto& token = principal.sign_in_token; token != nullptr && token->origin) {
        return "token " + hex(token->id) + " (issuer " + token->origin->issuer + ", subject " +
               token->origin->subject + ')';
    }
    if (caller.by == By::token) return "token " + hex(caller.token);
    if (caller.by == By::certificate) {
        const auto name =
            std::ranges::find_first_of(caller.names, principal.rights->identity().certificates);
        if (name != caller.names.end()) return "certificate " + *name;
    }
    return caller.by == By::socket ? "socket" : "none";
}

bool has_no_access(const statemachine::Rights* rights) {
    return rights == nullptr ||
           (rights->id() == statemachine::anonymous_id && rights->identity().policies.empty());
}

void AuthContext::identify_as_socket() {
    principal.caller = {.by = statemachine::Caller::By::socket};
    access_state.reset();  // This makes the connection's next request look up its caller again.
}

void AuthContext::set_rights(statemachine::Ptr<statemachine::Rights> rights) {
    if (rights == principal.rights) return;
    principal.rights = std::move(rights);
    access_state.reset();
}

bool AuthContext::is_unprivileged() const {
    return is_enforced && has_no_access(principal.rights.get());
}

bool AuthContext::has_reserve() const {
    return is_enforced && principal.rights != nullptr && principal.rights->is_operator();
}

std::optional<Problem> check_rights(const statemachine::Ptr<statemachine::Rights>& rights,
                                    const AuthContext& auth) {
    using statemachine::Denied;
    if (rights == nullptr) return problem_of(Denied{Denied::Why::unproved}, {});
    if (const auto denied = rights->denial(auth.needs)) {
        return problem_of(*denied, rights->identity().name);
    }
    if (auth.keeps_filter && rights != auth.filter_rights && !auth.keeps_filter(*rights)) {
        return Problem{ProblemCode::rights_changed,
                       "the caller's permissions on the watched keys or locks have changed; start "
                       "the watch again"};
    }
    return std::nullopt;
}

std::optional<Problem> check_access(
    const statemachine::Ptr<statemachine::AccessState>& access_state, const AuthContext& auth) {
    if (!access_state->is_on()) return std::nullopt;
    if (auth.is_identified_by(access_state)) return check_rights(auth.principal.rights, auth);
    return check_rights(identify(*access_state, auth.credentials).rights, auth);
}

statemachine::Ptr<statemachine::AccessState> authorising_state(const AuthContext& auth) {
    if (!auth.is_enforced || check_rights(auth.principal.rights, auth)) return nullptr;
    return auth.access_state.lock();
}

statemachine::Ptr<statemachine::Rights> rights_in(const statemachine::Machine& state,
                                                  const AuthContext& auth) {
    return identify(*state.access(), auth.credentials).rights;
}

}  // namespace gavel::api
