#include "daemon/tls/credential_checks.h"

#include <openssl/x509_vfy.h>

#include <algorithm>

#include "tls/port_verification.h"

namespace gavel::daemon {
namespace {

using Dates = tls::Trust::Dates;

std::vector<tls::Certificate> all_authorities(const std::vector<const tls::Trust*>& trusts) {
    std::vector<tls::Certificate> all;
    for (const tls::Trust* each : trusts) {
        all.insert(all.end(), each->authorities().begin(), each->authorities().end());
    }
    return all;
}

bool is_signed(const tls::RevocationList& list, const tls::Certificate& authority) {
    return list.claims_to_be_of(authority) && list.is_signed_by(authority);
}

// A member whose dates are wrong already has to start, and to take other files. And an operator may
// end a grace.
Dates dates_that_count(const Ports& next, const Ports& before) {
    const bool is_current =
        before.peers && before.peers->trust->rules().grace <= next.peers->trust->rules().grace &&
        before.verdict_on(before.peers->proof->chain, Dates::count);
    return is_current ? Dates::count : Dates::are_ignored;
}

std::vector<tls::RevocationList> fresh_lists(const tls::Trust& trust, const Ports& before) {
    std::vector<tls::RevocationList> fresh = trust.lists();
    for (const tls::Trust* old : before.trusts()) {
        for (const tls::RevocationList& list : old->lists()) std::erase(fresh, list);
    }
    return fresh;
}

// A list that revokes the member's own certificate is taken, because the key may be stolen. A CA
// file that has this effect alone is a mistake.
bool may_revoke_the_member(const Ports& next, const Ports& before) {
    if (!before.peers) return true;
    const auto path = before.verdict_on(before.peers->proof->chain, Dates::are_ignored);
    const auto known = all_authorities(before.trusts());
    return !path || std::ranges::any_of(next.trusts(), [&](const tls::Trust* each) {
        return each->revokes(*path, known);
    });
}

}  // namespace

std::vector<const tls::Trust*> Ports::trusts() const {
    std::vector<const tls::Trust*> found;
    for (const auto& port : {clients, peers}) {
        if (port && port->trust) found.push_back(port->trust.get());
    }
    return found;
}

Result<tls::Chain, tls::Distrust> Ports::verdict_on(const tls::Chain& chain, Dates dates) const {
    return tls::verdict_at(*peers->trust, clients ? clients->trust.get() : nullptr, chain, dates);
}

bool Ports::revoke(const tls::Chain& chain) const {
    // A chain may carry a revoked CA that no handshake uses.
    if (peers && verdict_on(chain, Dates::are_ignored)) return false;
    const auto all = trusts();
    auto known = all_authorities(all);
    known.insert(known.begin(), chain.begin() + 1, chain.end());
    return std::ranges::any_of(
        all, [&](const tls::Trust* each) { return each->revokes({chain.front()}, known); });
}

std::optional<ConfigError> lets_clients_pass_for_members(const Ports& next) {
    if (next.trusts().size() < 2) return std::nullopt;
    const tls::Trust& members = *next.peers->trust;
    if (!members.rules().names.empty()) return std::nullopt;
    const auto signs_members = [&](const tls::Certificate& authority) {
        return members.judge({authority}, Dates::are_ignored).has_value() ||
               std::ranges::any_of(members.authorities(),
                                   [&](const auto& other) { return other.has_key_of(authority); });
    };
    if (std::ranges::none_of(next.clients->trust->authorities(), signs_members)) {
        return std::nullopt;
    }
    return ConfigError{
        "--peer-ca and --tls-client-ca share a CA, so a client could impersonate a member; list "
        "the names of the members' certificates in --peer-names, or use a separate CA for members"};
}

// The others have the same CAs as a rule, and would refuse this member.
// A start accepts an expired certificate, which the other members then reject. A reload keeps the
// old certificate if the new one is expired or revoked.
std::optional<ConfigError> passes_for_no_member(const Ports& next, const Ports& before) {
    if (!next.peers) return std::nullopt;
    const tls::Setup& setup = next.peers->setup;
    const auto verdict = next.verdict_on(next.peers->proof->chain, dates_that_count(next, before));
    if (verdict) return std::nullopt;
    if (verdict.error().code == X509_V_ERR_CERT_REVOKED && may_revoke_the_member(next, before)) {
        return std::nullopt;
    }
    const std::string& what = verdict.error().what;
    if (verdict.error().code != X509_V_ERR_CERT_REJECTED) {
        return trouble_with(setup.certificate,
                            what + " (--peer-ca " + setup.authorities.path + ')');
    }
    return trouble_with(setup.certificate, setup.rules.names.empty()
                                               ? what + " (--tls-client-ca)"
                                               : "has none of the names in --peer-names");
}

std::optional<ConfigError> brings_a_forged_list(const Ports& next, const Ports& before) {
    const auto authorities = all_authorities(next.trusts());
    // An old CA's list may come together with the file that takes that CA out.
    auto signers = all_authorities(before.trusts());
    signers.insert(signers.end(), authorities.begin(), authorities.end());
    for (const tls::Trust* trust : next.trusts()) {
        for (const tls::RevocationList& list : fresh_lists(*trust, before)) {
            const auto is_deceived = [&](const tls::Certificate& authority) {
                return list.claims_to_be_of(authority) &&
                       std::ranges::none_of(trust->lists(), [&](const tls::RevocationList& other) {
                           return is_signed(other, authority);
                       });
            };
            if (!list.is_signed_by_any(signers) && std::ranges::any_of(authorities, is_deceived)) {
                return ConfigError{list.origin +
                                   " contains a revocation list that is not signed by its CA"};
            }
        }
    }
    return std::nullopt;
}

std::set<std::string> files_with_stray_lists(const Ports& ports) {
    const auto authorities = all_authorities(ports.trusts());
    std::set<std::string> files;
    for (const tls::Trust* trust : ports.trusts()) {
        for (const tls::RevocationList& list : trust->lists()) {
            if (!list.is_signed_by_any(authorities)) files.insert(list.origin);
        }
    }
    return files;
}

}  // namespace gavel::daemon
