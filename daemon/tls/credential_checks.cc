#include "daemon/tls/credential_checks.h"

#include <openssl/x509_vfy.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "api/durations.h"
#include "tls/trust_store.h"

namespace gavel::daemon {
namespace {

using DateCheck = tls::TrustStore::DateCheck;

std::vector<tls::Certificate> all_authorities(const std::vector<const tls::TrustStore*>& trusts) {
    std::vector<tls::Certificate> all;
    for (const tls::TrustStore* each : trusts) {
        all.insert(all.end(), each->authorities().begin(), each->authorities().end());
    }
    return all;
}

bool is_signed(const tls::RevocationList& list, const tls::Certificate& authority) {
    return list.has_issuer_name_of(authority) && list.is_signed_by(authority);
}

// Dates are ignored if they are already invalid, because the member must still start and accept
// other files. They are also ignored when an operator shortens the grace period.
DateCheck choose_date_check(const PortCredentials& next, const PortCredentials& before) {
    const bool is_current =
        before.peers && before.peers->trust->rules().grace <= next.peers->trust->rules().grace &&
        before.verify_as_peer(before.peers->key_pair->chain, DateCheck::enforce);
    return is_current ? DateCheck::enforce : DateCheck::ignore;
}

std::vector<tls::RevocationList> new_lists(const tls::TrustStore& trust,
                                           const PortCredentials& before) {
    std::vector<tls::RevocationList> added = trust.lists();
    for (const tls::TrustStore* old : before.trusts()) {
        for (const tls::RevocationList& list : old->lists()) std::erase(added, list);
    }
    return added;
}

// A list that revokes the member's own certificate is accepted, because the key may have been
// stolen. A CA file that has this effect by itself is a mistake.
bool may_revoke_the_member(const PortCredentials& next, const PortCredentials& before) {
    if (!before.peers) return true;
    const auto path = before.verify_as_peer(before.peers->key_pair->chain, DateCheck::ignore);
    const auto known = all_authorities(before.trusts());
    return !path || std::ranges::any_of(next.trusts(), [&](const tls::TrustStore* each) {
        return each->revokes(*path, known);
    });
}

constexpr std::chrono::seconds expiry_notice = std::chrono::days(14);
// A file gets several alarms, so that an unused, expired certificate does not hide the next expiry.
constexpr int alarms_per_file_max = 4;

std::string format_date(tls::Date date) {
    return api::format_time(std::chrono::milliseconds(date.time_since_epoch()).count());
}

std::optional<Alarm> validity_alarm(tls::Validity validity, tls::Date now) {
    const auto at = [](AlarmCode code, tls::Date date) {
        return make_alarm(code, {{"time", format_date(date)}});
    };
    if (now > validity.ends) return at(AlarmCode::certificate_expired, validity.ends);
    if (now < validity.begins) return at(AlarmCode::certificate_not_yet_valid, validity.begins);
    if (is_expiring(validity, now)) return at(AlarmCode::certificate_expiring, validity.ends);
    return std::nullopt;
}

void add_file_expiry(const tls::File& file, std::vector<tls::Certificate> certificates,
                     tls::Date now, api::TlsStatus& status) {
    std::ranges::stable_sort(certificates, {}, [](const auto& one) { return one.validity().ends; });
    const tls::Certificate& first = certificates.front();
    const bool is_due = std::ranges::any_of(
        certificates, [now](const auto& one) { return is_expiring(one.validity(), now); });
    status.certificates.push_back(
        {file.option, file.path, first.subject(), first.validity().ends, is_due});
    for (int alarms = 0; const tls::Certificate& each : certificates) {
        auto alarm = validity_alarm(each.validity(), now);
        if (!alarm) continue;
        alarm->values.insert({{"subject", each.subject()}, {"file", describe_file(file)}});
        status.alarms.push_back(*std::move(alarm));
        if (++alarms == alarms_per_file_max) return;
    }
}

bool is_hidden_credential(const std::string& path) {
    if (!path.starts_with("/run/credentials/")) return false;
    const auto directory = std::filesystem::path(path).parent_path();
    return ::access(directory.c_str(), X_OK) != 0 && errno == EACCES;
}

}  // namespace

std::vector<const tls::TrustStore*> PortCredentials::trusts() const {
    std::vector<const tls::TrustStore*> found;
    for (const auto& port : {clients, peers}) {
        if (port && port->trust) found.push_back(port->trust.get());
    }
    return found;
}

Result<tls::Chain, tls::ChainError> PortCredentials::verify_as_peer(const tls::Chain& chain,
                                                                    DateCheck dates) const {
    return tls::verify_at_port(*peers->trust, clients ? clients->trust.get() : nullptr, chain,
                               dates);
}

bool PortCredentials::revokes(const tls::Chain& chain) const {
    // A chain may contain a revoked CA that no handshake uses.
    if (peers && verify_as_peer(chain, DateCheck::ignore)) return false;
    const auto all = trusts();
    auto known = all_authorities(all);
    known.insert(known.begin(), chain.begin() + 1, chain.end());
    return std::ranges::any_of(
        all, [&](const tls::TrustStore* each) { return each->revokes({chain.front()}, known); });
}

std::optional<ConfigError> check_client_ca_separation(const PortCredentials& next) {
    if (next.trusts().size() < 2) return std::nullopt;
    const tls::TrustStore& members = *next.peers->trust;
    if (!members.rules().names.empty()) return std::nullopt;
    const auto signs_members = [&](const tls::Certificate& authority) {
        return members.verify({authority}, DateCheck::ignore).has_value() ||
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

// The other members normally have the same CAs. A start accepts an expired certificate, which the
// other members then reject. A reload keeps the old certificate if the new one is expired or
// revoked.
std::optional<ConfigError> check_member_certificate(const PortCredentials& next,
                                                    const PortCredentials& before) {
    if (!next.peers) return std::nullopt;
    const tls::Setup& setup = next.peers->setup;
    const auto result =
        next.verify_as_peer(next.peers->key_pair->chain, choose_date_check(next, before));
    if (result) return std::nullopt;
    if (result.error().code == X509_V_ERR_CERT_REVOKED && may_revoke_the_member(next, before)) {
        return std::nullopt;
    }
    const std::string& what = result.error().what;
    if (result.error().code != X509_V_ERR_CERT_REJECTED) {
        return file_error(setup.certificate, what + " (--peer-ca " + setup.authorities.path + ')');
    }
    return file_error(setup.certificate, setup.rules.names.empty()
                                             ? what + " (--tls-client-ca)"
                                             : "has none of the names in --peer-names");
}

std::optional<ConfigError> check_list_signatures(const PortCredentials& next,
                                                 const PortCredentials& before) {
    const auto authorities = all_authorities(next.trusts());
    // An old CA's list may arrive together with the file that removes that CA.
    auto signers = all_authorities(before.trusts());
    signers.insert(signers.end(), authorities.begin(), authorities.end());
    for (const tls::TrustStore* trust : next.trusts()) {
        for (const tls::RevocationList& list : new_lists(*trust, before)) {
            const auto lacks_valid_list = [&](const tls::Certificate& authority) {
                return list.has_issuer_name_of(authority) &&
                       std::ranges::none_of(trust->lists(), [&](const tls::RevocationList& other) {
                           return is_signed(other, authority);
                       });
            };
            if (!list.is_signed_by_any(signers) &&
                std::ranges::any_of(authorities, lacks_valid_list)) {
                return ConfigError{list.origin +
                                   " contains a revocation list that is not signed by its CA"};
            }
        }
    }
    return std::nullopt;
}

std::set<std::string> files_with_untrusted_lists(const PortCredentials& ports) {
    const auto authorities = all_authorities(ports.trusts());
    std::set<std::string> files;
    for (const tls::TrustStore* trust : ports.trusts()) {
        for (const tls::RevocationList& list : trust->lists()) {
            if (!list.is_signed_by_any(authorities)) files.insert(list.origin);
        }
    }
    return files;
}

bool is_expiring(tls::Validity validity, tls::Date now) {
    return validity.ends - now <= std::min(expiry_notice, (validity.ends - validity.begins) / 4);
}

void add_expiry_status(const tls::Credentials& credentials, tls::Date now, api::TlsStatus& status) {
    const tls::Setup& setup = credentials.setup;
    add_file_expiry(setup.certificate, credentials.key_pair->chain, now, status);
    if (!credentials.trust) return;
    add_file_expiry(setup.authorities, credentials.trust->authorities(), now, status);
    std::set<std::string> overdue;
    for (const tls::RevocationList& list : credentials.trust->lists()) {
        if (list.next_update().value_or(now) < now) overdue.insert(list.origin);
    }
    for (const std::string& file : overdue) {
        status.alarms.push_back(make_alarm(AlarmCode::crl_overdue, {{"file", file}}));
    }
}

bool uses_hidden_credentials(const TlsConfig& tls) {
    const std::array paths{tls.clients.certificate, tls.clients.key,       tls.clients.authorities,
                           tls.clients.revocations, tls.peers.certificate, tls.peers.key,
                           tls.peers.authorities,   tls.peers.revocations, tls.join_authorities};
    return std::ranges::any_of(paths, is_hidden_credential);
}

}  // namespace gavel::daemon
