#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/problem.h"
#include "statemachine/access/access_state.h"
#include "tls/token.h"

namespace gavel::api {

struct Route;

// The credentials that a connection provides, independently of its requests.
struct TransportCredentials {
    // These are the certificate's names in the form that identities use, the most specific first.
    // The pointer is null without a client certificate.
    std::shared_ptr<const std::vector<std::string>> certificate{};
    bool is_socket_operator{};
    bool operator==(const TransportCredentials&) const = default;
};

// All credentials that a request presents.
struct Credentials {
    bool has_authorization{};
    std::optional<tls::TokenDigest> token{};
    TransportCredentials transport{};
};
// A cross-site request cannot use the browser's client certificate.
Credentials credentials_of(const Request& request, const TransportCredentials& transport);
// Returns whether the request has the same credentials as the previous one on its connection.
bool has_same_credentials(const Request& request, const TransportCredentials& transport,
                          const Request& previous, const Credentials& previous_credentials);

struct Principal {
    statemachine::Caller caller{};
    statemachine::Ptr<statemachine::Rights> rights{};  // This is null if the token is invalid.
    // This is the caller's token if it was issued for a JWT.
    statemachine::Ptr<statemachine::AccessToken> sign_in_token{};
};
Principal identify(const statemachine::AccessState& access_state, const Credentials& credentials);

// Says for which identity and JWT a sign-in has issued a token.
struct SignedIn {
    std::string identity{};
    std::string issuer{};
    std::string subject{};
};

// Returns "token 4f…", "token 4f… (issuer ci, subject job-7)", "certificate cn:alice", "socket" or
// "none".
std::string describe_credential(const Principal& principal);
// Returns whether the caller is unauthenticated and has no rights.
bool has_no_access(const statemachine::Rights* rights);

// The caller of one request and the rights that the request requires. The Call owns it.
struct AuthContext {
    // The core thread reads the first six fields, so they must not change while a query is in
    // flight.
    Credentials credentials{};
    // This is the result of the latest lookup in `access_state`.
    Principal principal{};
    // The pointer is weak so that an idle connection does not keep an old access state alive.
    std::weak_ptr<const statemachine::AccessState> access_state{};
    statemachine::Permissions needs{};
    // For a watch, this returns whether rights other than `filter_rights` yield the same filter.
    std::function<bool(const statemachine::Rights&)> keeps_filter{};
    statemachine::Ptr<statemachine::Rights> filter_rights{};

    const Route* route{};  // The router sets this if the request matches a route.
    std::chrono::steady_clock::time_point received_at{};
    // The token's use is not recorded again before this time.
    std::chrono::steady_clock::time_point next_use_check{};
    bool is_enforced{};    // This is true if access control was enabled.
    bool has_refreshed{};  // This is true once AuthRefresh has run, with or without success.
    // This is the latest access state that allowed the request.
    std::weak_ptr<const statemachine::AccessState> authorised_by{};
    bool is_authorised{};  // The caller has the required rights.
    bool exceeds_rate{};   // The caller may still release what it holds.
    bool is_partial{};     // The caller's rights cover only part of the request.

    // This counts against the identity's stream limit until the response is sent.
    std::shared_ptr<void> stream_slot{};
    // If set, this handles a denial instead of the usual response. An open stream uses it to close.
    std::function<void(const Problem&)> on_denied{};
    std::string subject{};        // This becomes AuditRecord::subject.
    std::string denial_reason{};  // This is set if the request was denied because of its caller.
    std::optional<SignedIn> signed_in{};  // A successful sign-in sets this for the audit log.
    std::optional<tls::TokenDigest> renewed_token{};  // A sign-in presented this beside its JWT.

    bool is_identified_by(const statemachine::Ptr<statemachine::AccessState>& other) const {
        return !access_state.owner_before(other) && !other.owner_before(access_state);
    }
    // Returns the ID of the token that the request presents.
    std::optional<statemachine::TokenId> token_id() const {
        return credentials.token ? std::optional(credentials.token->id) : std::nullopt;
    }
    // The command that enables access control uses this, because the access state identifies no
    // callers before it.
    void identify_as_socket();
    // The state that executed the command may have mapped the certificate to another identity.
    void set_rights(statemachine::Ptr<statemachine::Rights> rights);
    // A caller without any access must not learn the revision or the leader.
    bool is_unprivileged() const;
    // Operators may exceed the limits that all callers of a member share.
    bool has_reserve() const;
};

// Returns the error if these rights, which may be null, do not cover the request.
std::optional<Problem> check_rights(const statemachine::Ptr<statemachine::Rights>& rights,
                                    const AuthContext& auth);
// Returns the error if the access state denies the request. Any thread may call this.
std::optional<Problem> check_access(
    const statemachine::Ptr<statemachine::AccessState>& access_state, const AuthContext& auth);
// Returns an access state that allows the request, or null if none is known.
statemachine::Ptr<statemachine::AccessState> authorising_state(const AuthContext& auth);
// Returns the caller's rights in that state. The request must have passed check_access().
statemachine::Ptr<statemachine::Rights> rights_in(const statemachine::Machine& state,
                                                  const AuthContext& auth);

}  // namespace gavel::api
