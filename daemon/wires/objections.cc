#include "daemon/wires/objections.h"

#include <openssl/x509_vfy.h>

#include <algorithm>

namespace gavel::daemon {
namespace {

std::vector<tls::Certificate> all_authorities(const Trusts& trusts) {
    std::vector<tls::Certificate> all;
    for (const auto& each : trusts) {
        all.insert(all.end(), each->authorities().begin(), each->authorities().end());
    }
    return all;
}

std::optional<ConfigError> find_forged(const std::vector<tls::RevocationList>& lists,
                                       const tls::Trust& trust, const Trusts& all) {
    const auto authorities = all_authorities(all);
    const auto has_a_sound_list = [&](const tls::Certificate& authority) {
        return std::ranges::any_of(trust.lists(), [&](const tls::RevocationList& list) {
            return list.claims_to_be_of(authority) && list.is_signed_by_any(authorities);
        });
    };
    for (const tls::RevocationList& list : lists) {
        const auto is_deceived = [&](const tls::Certificate& each) {
            return list.claims_to_be_of(each) && !has_a_sound_list(each);
        };
        if (std::ranges::any_of(authorities, is_deceived)) {
            return ConfigError{list.origin + " holds a revocation list that its CA has not signed"};
        }
    }
    return std::nullopt;
}

}  // namespace

// The others have the same CAs as a rule, and would refuse this member. A list that revokes its
// certificate is taken all the same, because the key may be stolen.
std::optional<ConfigError> passes_for_no_member(const tls::Credentials& peers) {
    const auto verdict = peers.trust->judge(peers.proof->chain, tls::Trust::Dates::are_ignored);
    if (verdict || verdict.error().code == X509_V_ERR_CERT_REVOKED) return std::nullopt;
    const bool is_unlisted = verdict.error().code == X509_V_ERR_CERT_REJECTED;
    return trouble_with(peers.setup.certificate, is_unlisted
                                                     ? "has none of --peer-names"
                                                     : verdict.error().what + " (--peer-ca " +
                                                           peers.setup.authorities.path + ')');
}

std::optional<ConfigError> lets_clients_pass_for_members(const tls::Credentials& peers,
                                                         const tls::Credentials& clients) {
    if (!clients.trust || !peers.trust->rules().names.empty()) return std::nullopt;
    const auto signs_members = [&](const tls::Certificate& authority) {
        return peers.trust->judge({authority}, tls::Trust::Dates::are_ignored).has_value() ||
               std::ranges::any_of(peers.trust->authorities(),
                                   [&](const auto& other) { return other.has_key_of(authority); });
    };
    if (std::ranges::none_of(clients.trust->authorities(), signs_members)) return std::nullopt;
    return ConfigError{
        "--peer-ca trusts a CA of --tls-client-ca, so a client could pass for a member: list the "
        "members' certificates in --peer-names, or give members a CA of their own"};
}

std::optional<ConfigError> brings_a_forged_list(const tls::Credentials& next, Trusts in_force) {
    if (!next.trust) return std::nullopt;
    std::vector<tls::RevocationList> fresh = next.trust->lists();
    for (const auto& trust : in_force) {
        for (const tls::RevocationList& old : trust->lists()) std::erase(fresh, old);
    }
    in_force.push_back(next.trust);
    return find_forged(fresh, *next.trust, in_force);
}

std::optional<ConfigError> holds_a_forged_list(const tls::Trust& trust, const Trusts& all) {
    return find_forged(trust.lists(), trust, all);
}

std::set<std::string> files_with_stray_lists(const Trusts& trusts) {
    const auto authorities = all_authorities(trusts);
    std::set<std::string> files;
    for (const auto& trust : trusts) {
        for (const tls::RevocationList& list : trust->lists()) {
            if (!list.is_signed_by_any(authorities)) files.insert(list.origin);
        }
    }
    return files;
}

}  // namespace gavel::daemon
