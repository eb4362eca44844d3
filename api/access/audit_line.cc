#include "api/access/audit_line.h"

#include "api/access/ledger.h"
#include "api/access/proxies.h"
#include "api/access/words.h"
#include "api/consul/wishes.h"
#include "api/resources/resources.h"
#include "api/router.h"
#include "base/hex.h"

namespace gavel::api {

std::string_view audited_as(const Call& call) {
    if (route_at(call.route) == nullptr) return {};
    const Route& route = *route_at(call.route);
    const bool writes = route.method != Method::get && !renews(route);
    if (!writes && route.handle != get_backup) return {};
    const Pass& pass = call.pass;
    if (pass.who.rights == nullptr) return {};
    // These are worth as much as an operator's acts, whoever does them.
    const bool is_weighty =
        route.right.realm == statemachine::Realm::members || !writes || breaks_a_lock(call);
    if (route.handle == enable_access ||
        (pass.is_judged && (pass.who.rights->is_operator() || is_weighty))) {
        return "operator";
    }
    return call.services.options.access.audits_writes ? "write" : "";
}

bool breaks_a_lock(const Call& call) {
    if (route_at(call.route)->handle != release_lock) return false;
    const auto force = call.parameters.permission("force");
    return force && *force;
}

std::string subject_of(const statemachine::Needs& needs) {
    constexpr std::size_t names_max = 8;
    std::string subject;
    std::size_t count = 0;
    for (const auto& need : needs) {
        const bool changes =
            (need.verbs & (statemachine::verb::read | statemachine::verb::history)) == 0;
        const bool is_of_all_keys = need.name.empty() &&
                                    need.kind == statemachine::Need::Kind::prefix &&
                                    need.realm == statemachine::Realm::config;
        // It covers the other names, which must not crowd it out.
        if (changes && is_of_all_keys) return "all keys";
        if (!changes || need.name.empty() || ++count > names_max) continue;
        subject += (subject.empty() ? "" : ", ") + need.name;
    }
    if (count > names_max) subject += " and " + std::to_string(count - names_max) + " more";
    return subject;
}

void Witness::tell(const Call& call, unsigned status) {
    const Pass& pass = call.pass;
    Ledger& ledger = call.services.ledger;
    if (!pass.refusal.empty()) {
        ledger.refusals.fetch_add(1, std::memory_order_relaxed);
        audit(call, "refusal", status);
    } else if (const auto event = audited_as(call); !event.empty()) {
        // Anybody can send a malformed request, and would crowd out what was really done.
        const bool is_operator =
            pass.is_judged ? pass.who.rights->is_operator() : pass.shown.wire.is_operator_at_socket;
        if (pass.is_admitted || is_operator) audit(call, event, status);
    }
    if (!pass.is_judged && !call.services.options.access.proxies.empty())
        behind_proxy_ = address_of(call);
    if (!pass.is_judged || pass.who.rights == nullptr ||
        pass.who.rights->id() != statemachine::anonymous_id || !pass.refusal.empty() ||
        route_at(call.route) == nullptr ||
        route_at(call.route)->right.way == RouteRight::Way::open) {
        return anonymous_.clear();
    }
    ledger.anonymous_requests.fetch_add(1, std::memory_order_relaxed);
    note_anonymous(call, address_of(call), std::chrono::steady_clock::now(), status);
}

void Witness::keep_known(const Call& call, std::chrono::steady_clock::time_point now) {
    if (!anonymous_.empty()) return note_anonymous(call, anonymous_, now, 200);
    // It may have begun before access control was on.
    if (call.pass.is_judged || now - noted_at_ < std::chrono::seconds(1)) return;
    noted_at_ = now;
    const auto book = call.services.gateway.access();
    const auto rights = book->is_on() ? identify(*book, call.pass.shown).rights : nullptr;
    if (rights != nullptr && rights->id() == statemachine::anonymous_id) {
        note_anonymous(call, behind_proxy_.empty() ? address_ : behind_proxy_, now, 200);
    }
}

void Witness::note_anonymous(const Call& call, std::string address,
                             std::chrono::steady_clock::time_point now, unsigned status) {
    if (address == anonymous_ && now - noted_at_ < std::chrono::minutes(1)) return;
    anonymous_ = std::move(address);
    noted_at_ = now;
    if (call.services.ledger.note_anonymous(anonymous_, now)) audit(call, "anonymous", status);
}

std::string Witness::address_of(const Call& call) const {
    const auto& proxies = call.services.options.access.proxies;
    const auto* forwarded = proxies.empty() ? nullptr : call.request.header("x-forwarded-for");
    return forwarded != nullptr ? client_behind(proxies, address_, *forwarded) : address_;
}

void Witness::audit(const Call& call, std::string_view event, unsigned status) const {
    const auto& write = call.services.options.access.audit;
    if (!write) return;
    const Pass& pass = call.pass;
    std::string proof = proof_text(pass.who);
    if (pass.shown.has_authorization && pass.who.caller.by != statemachine::Caller::By::token) {
        const std::string unknown =
            pass.shown.token ? "unknown token " + hex(pass.shown.token->id) : "malformed token";
        proof = proof == "none" ? unknown : proof + ", " + unknown;
    }
    const bool is_first_operator = !pass.is_judged && pass.shown.wire.is_operator_at_socket;
    const std::string_view identity = pass.who.rights == nullptr ? std::string_view()
                                      : is_first_operator        ? statemachine::socket_name
                                                                 : pass.who.rights->identity().name;
    write({.event = event,
           .identity = identity,
           .proof = is_first_operator ? statemachine::socket_name : proof,
           .address = event == "anonymous" ? anonymous_ : address_of(call),
           .request_id = call.request_id,
           .method = to_string(call.request.method),
           .target = call.speaks_consul ? consul::without_token(call.request.target)
                                        : call.request.target,
           .subject = pass.subject,
           .status = status,
           .reason = pass.refusal});
}

}  // namespace gavel::api
