#include "api/access/audit.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <optional>

#include "api/access/limits.h"
#include "api/consul/handlers.h"
#include "api/consul/messages.h"
#include "api/numbers.h"
#include "api/resources/resources.h"
#include "api/route.h"
#include "api/text.h"
#include "base/hex.h"

namespace gavel::api {
namespace {

// An IPv4 address is stored as an IPv4-mapped IPv6 address (RFC 4291, section 2.5.5.2).
struct AddressRange {
    std::array<unsigned char, 16> bytes{};
    std::size_t bits = 128;

    bool contains(const AddressRange& candidate) const {
        for (std::size_t bit = 0; bit < bits; ++bit) {
            if (((bytes[bit / 8] ^ candidate.bytes[bit / 8]) & (0x80U >> bit % 8)) != 0)
                return false;
        }
        return true;
    }
};

std::optional<AddressRange> parse_address_range(std::string_view text) {
    const std::size_t slash = text.find('/');
    const std::string host(text.substr(0, slash));
    AddressRange range;
    const bool is_v4 = ::inet_pton(AF_INET, host.c_str(), &range.bytes[12]) == 1;
    if (is_v4) range.bytes[10] = range.bytes[11] = 0xFF;
    if (!is_v4 && ::inet_pton(AF_INET6, host.c_str(), range.bytes.data()) != 1) return std::nullopt;
    if (slash == std::string_view::npos) return range;
    const auto bits = parse_number(text.substr(slash + 1));
    if (!bits || *bits > (is_v4 ? 32 : 128)) return std::nullopt;
    range.bits = *bits + (is_v4 ? 96 : 0);
    return range;
}

bool is_trusted_proxy(std::span<const std::string> proxies, std::string_view address) {
    const auto candidate = parse_address_range(address);
    return candidate && std::ranges::any_of(proxies, [&](const std::string& listed) {
               const auto range = parse_address_range(listed);
               return range && range->contains(*candidate);
           });
}

}  // namespace

std::string_view audit_event_of(const Call& call) {
    if (call.auth.route == nullptr) return {};
    const Route& route = *call.auth.route;
    if (route.handle == sign_in) return "sign-in";
    const bool writes = route.method != Method::get && !is_keep_alive(route) &&
                        route.handle != watch && route.handle != run_batch;
    if (!writes && route.handle != get_backup) return {};
    const AuthContext& auth = call.auth;
    if (auth.principal.rights == nullptr) return {};
    // Membership changes, backups, forced releases, the removal of a job's records and changes of
    // tokens count as operator actions for every caller.
    const bool is_privileged = route.right.realm == statemachine::Realm::members || !writes ||
                               is_forced_release(call) || route.handle == rotate_token ||
                               route.handle == revoke_token || route.handle == forget_job;
    if (route.handle == enable_access ||
        (auth.is_enforced && (auth.principal.rights->is_operator() || is_privileged))) {
        return "operator";
    }
    return call.services.options.access.audits_writes ? "write" : "";
}

bool is_keep_alive(const Route& route) {
    return route.handle == keep_session_alive || route.handle == consul::renew_session;
}

bool is_forced_release(const Call& call) {
    const auto handler = call.auth.route->handle;
    if (handler != release_lock && handler != end_session) return false;
    return RequestReader(call).permission("force");
}

std::string audit_subject_of(const statemachine::Permissions& needs) {
    constexpr std::size_t names_max = 8;
    std::string subject;
    std::size_t count = 0;
    for (const auto& need : needs) {
        const bool changes =
            (need.verbs & (statemachine::verb::read | statemachine::verb::history)) == 0;
        const bool covers_all_keys = need.name.empty() &&
                                     need.kind == statemachine::Permission::Kind::prefix &&
                                     need.realm == statemachine::Realm::config;
        // A change of all keys covers the other names, which must not push it out of the list.
        if (changes && covers_all_keys) return "all keys";
        if (!changes || need.name.empty() || ++count > names_max) continue;
        subject += (subject.empty() ? "" : ", ") + need.name;
    }
    if (count > names_max) subject += " and " + std::to_string(count - names_max) + " more";
    return subject;
}

void ConnectionAuditor::record(const Call& call, unsigned status) {
    const AuthContext& auth = call.auth;
    RateLimiter& rate_limiter = call.services.rate_limiter;
    if (!auth.denial_reason.empty()) {
        rate_limiter.refusals.fetch_add(1, std::memory_order_relaxed);
        audit(call, "refusal", status);
    } else if (auth.route != nullptr && auth.route->handle == sign_in) {
        if (auth.signed_in) audit(call, "sign-in", status);
    } else if (const auto event = audit_event_of(call); !event.empty()) {
        // Any client can send malformed requests, and their records would bury those of real
        // changes.
        const bool is_operator = auth.is_enforced ? auth.principal.rights->is_operator()
                                                  : auth.credentials.transport.is_socket_operator;
        if (auth.is_authorised || is_operator) audit(call, event, status);
    }
    if (!auth.is_enforced && !call.services.options.access.proxies.empty())
        forwarded_address_ = client_address(call);
    if (!auth.is_enforced || auth.principal.rights == nullptr ||
        auth.principal.rights->id() != statemachine::anonymous_id || !auth.denial_reason.empty() ||
        call.auth.route == nullptr || call.auth.route->right.mode == RouteRight::Mode::open) {
        return anonymous_address_.clear();
    }
    rate_limiter.anonymous_requests.fetch_add(1, std::memory_order_relaxed);
    record_anonymous(call, client_address(call), std::chrono::steady_clock::now(), status);
}

void ConnectionAuditor::refresh_anonymous(const Call& call,
                                          std::chrono::steady_clock::time_point now) {
    if (!anonymous_address_.empty()) return record_anonymous(call, anonymous_address_, now, 200);
    // The watch may have started before access control was enabled.
    if (call.auth.is_enforced || now - recorded_at_ < std::chrono::seconds(1)) return;
    recorded_at_ = now;
    const auto access_state = call.services.gateway.access();
    const auto rights =
        access_state->is_on() ? identify(*access_state, call.auth.credentials).rights : nullptr;
    if (rights != nullptr && rights->id() == statemachine::anonymous_id) {
        record_anonymous(call, forwarded_address_.empty() ? address_ : forwarded_address_, now,
                         200);
    }
}

void ConnectionAuditor::record_anonymous(const Call& call, std::string address,
                                         std::chrono::steady_clock::time_point now,
                                         unsigned status) {
    if (address == anonymous_address_ && now - recorded_at_ < std::chrono::minutes(1)) return;
    anonymous_address_ = std::move(address);
    recorded_at_ = now;
    if (call.services.rate_limiter.record_anonymous(anonymous_address_, now))
        audit(call, "anonymous", status);
}

std::string ConnectionAuditor::client_address(const Call& call) const {
    const auto& proxies = call.services.options.access.proxies;
    const auto* forwarded = proxies.empty() ? nullptr : call.request.header("x-forwarded-for");
    return forwarded != nullptr ? forwarded_client(proxies, address_, *forwarded) : address_;
}

void ConnectionAuditor::audit(const Call& call, std::string_view event, unsigned status) const {
    const auto& write = call.services.options.access.audit;
    if (!write) return;
    const AuthContext& auth = call.auth;
    std::string proof = describe_credential(auth.principal);
    if (auth.credentials.has_authorization &&
        auth.principal.caller.by != statemachine::Caller::By::token) {
        const std::string unknown = auth.credentials.token
                                        ? "unknown token " + hex(auth.credentials.token->id)
                                        : "malformed token";
        proof = proof == "none" ? unknown : proof + ", " + unknown;
    }
    const bool is_first_operator =
        !auth.is_enforced && auth.credentials.transport.is_socket_operator;
    const std::string_view identity = auth.principal.rights == nullptr ? std::string_view()
                                      : is_first_operator ? statemachine::socket_name
                                                          : auth.principal.rights->identity().name;
    const std::string target =
        call.speaks_consul ? consul::redact_token(call.request.target) : call.request.target;
    const std::string address = event == "anonymous" ? anonymous_address_ : client_address(call);
    if (is_first_operator) proof = statemachine::socket_name;
    AuditRecord record{.event = event,
                       .identity = identity,
                       .proof = proof,
                       .address = address,
                       .request_id = call.request_id,
                       .method = to_string(call.request.method),
                       .target = target,
                       .subject = auth.subject,
                       .status = status,
                       .reason = auth.denial_reason};
    if (auth.signed_in) {
        record.identity = auth.signed_in->identity;
        record.proof = "jwt";
        record.issuer = auth.signed_in->issuer;
        record.subject = auth.signed_in->subject;
    }
    write(record);
}

bool is_address_range(std::string_view text) { return parse_address_range(text).has_value(); }

std::string forwarded_client(std::span<const std::string> proxies, std::string peer,
                             std::string_view forwarded_for) {
    while (!forwarded_for.empty() && is_trusted_proxy(proxies, peer)) {
        const std::size_t comma = forwarded_for.rfind(',');
        const std::string_view last = trimmed(forwarded_for.substr(comma + 1), " ");
        forwarded_for = forwarded_for.substr(0, comma == std::string_view::npos ? 0 : comma);
        if (last.contains('/') || !parse_address_range(last)) break;
        peer = last;
    }
    return peer;
}

}  // namespace gavel::api
