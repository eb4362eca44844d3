#include "tls/trust_store.h"

#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tls/owned.h"
#include "tls/pem.h"

namespace gavel::tls {
namespace {

void free_stack(STACK_OF(X509) * stack) { sk_X509_free(stack); }

// Public CAs no longer allow client authentication with a server certificate, and a member is both
// client and server.
int purpose_of(Party party) {
    if (party == Party::member) return X509_PURPOSE_ANY;
    return party == Party::server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT;
}

// OpenSSL calls this for each error that it finds, and continues if the result is 1.
int allow_within_grace(int is_good, X509_STORE_CTX* context) {
    if (is_good == 1 || X509_STORE_CTX_get_error(context) != X509_V_ERR_CERT_HAS_EXPIRED) {
        return is_good;
    }
    const auto* since = static_cast<std::time_t*>(X509_STORE_CTX_get_app_data(context));
    const ASN1_TIME* end = X509_get0_notAfter(X509_STORE_CTX_get_current_cert(context));
    return ASN1_TIME_cmp_time_t(end, *since) == 1 ? 1 : 0;
}

ChainError chain_error_of(int code, int depth) {
    const std::string prefix = depth > 0 ? "is issued by a CA that " : "";
    switch (code) {
        case X509_V_ERR_CERT_HAS_EXPIRED:
            return {code, prefix + "has expired"};
        case X509_V_ERR_CERT_NOT_YET_VALID:
            return {code, prefix + "is not yet valid"};
        case X509_V_ERR_INVALID_PURPOSE:
            return {code, prefix + "is not valid for this purpose"};
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
        case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
        case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
        case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
        case X509_V_ERR_CERT_SIGNATURE_FAILURE:
            return {X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, "is not issued by a trusted CA"};
        default:
            return {code, std::string("is rejected: ") + X509_verify_cert_error_string(code)};
    }
}

// Compares only the name and the key, because a reissued root has a different serial number than
// its intermediate CAs have recorded.
bool has_signed(const Certificate& authority, const Certificate& below) {
    EVP_PKEY* key = X509_get0_pubkey(authority.native());
    return X509_NAME_cmp(X509_get_subject_name(authority.native()),
                         X509_get_issuer_name(below.native())) == 0 &&
           key != nullptr && X509_verify(below.native(), key) == 1;
}

// Adds the other certificates of the path's CAs, and the CAs above them. A CA may have several
// certificates for one key, and a verified path ends at the first trusted CA.
Chain with_related_authorities(Chain path, const std::vector<Certificate>& known) {
    const std::size_t verified = path.size();
    const auto is_new = [&](const Certificate& one) {
        return std::ranges::none_of(path, [&](const Certificate& other) {
            return X509_cmp(one.native(), other.native()) == 0;
        });
    };
    for (std::size_t at = 0; at < path.size(); ++at) {
        const Certificate each = path[at];
        for (const Certificate& other : known) {
            if (!is_new(other)) continue;
            const bool shares_key = at > 0 && other.has_key_of(each);
            if (shares_key || (at + 1 >= verified && has_signed(other, each)))
                path.push_back(other);
        }
    }
    return path;
}

Result<Chain, ChainError> verify_member(const TrustStore& members, const TrustStore& clients,
                                        const Chain& chain, TrustStore::DateCheck dates) {
    auto path = members.verify(chain, dates, &clients);
    if (!path || !members.rules().names.empty()) return path;
    if (std::ranges::find_first_of(*path, clients.authorities(), &Certificate::has_key_of) !=
        path->end()) {
        return ChainError{X509_V_ERR_CERT_REJECTED, "is issued by a client CA"};
    }
    return path;
}

}  // namespace

RevocationList::RevocationList(X509_CRL* adopted) : list_(adopted, X509_CRL_free) {}

Result<std::vector<RevocationList>, ConfigError> RevocationList::read_all(std::string_view pem) {
    const auto blocks = read_pem(pem);
    if (!blocks) return blocks.error();
    std::vector<RevocationList> all;
    for (const PemBlock& block : *blocks) {
        if (!block.label.ends_with("CRL")) continue;
        const RevocationList read(from_der(block.der, d2i_X509_CRL, X509_CRL_free));
        const ASN1_TIME* next_update =
            read.list_ ? X509_CRL_get0_nextUpdate(read.list_.get()) : nullptr;
        if (!read.list_ || (next_update != nullptr && ASN1_TIME_check(next_update) != 1)) {
            return ConfigError{"has a corrupt revocation list at line " +
                               std::to_string(block.line)};
        }
        all.push_back(read);
    }
    return all;
}

bool RevocationList::contains(const Certificate& certificate) const {
    X509_REVOKED* entry = nullptr;
    return X509_CRL_get0_by_cert(list_.get(), &entry, certificate.native()) == 1;
}

bool RevocationList::has_issuer_name_of(const Certificate& authority) const {
    return X509_NAME_cmp(X509_CRL_get_issuer(list_.get()),
                         X509_get_subject_name(authority.native())) == 0;
}

bool RevocationList::is_signed_by(const Certificate& authority) const {
    EVP_PKEY* key = X509_get0_pubkey(authority.native());
    return key != nullptr && X509_CRL_verify(list_.get(), key) == 1;
}

bool RevocationList::is_signed_by_any(const std::vector<Certificate>& authorities) const {
    return std::ranges::any_of(authorities, [this](const Certificate& each) {
        return has_issuer_name_of(each) && is_signed_by(each);
    });
}

bool RevocationList::operator==(const RevocationList& other) const {
    return X509_CRL_match(list_.get(), other.list_.get()) == 0;
}

std::optional<Date> RevocationList::next_update() const {
    const ASN1_TIME* time = X509_CRL_get0_nextUpdate(list_.get());
    return time == nullptr ? std::nullopt : std::optional(date_of(time));
}

ChainError revoked() { return {X509_V_ERR_CERT_REVOKED, "is revoked"}; }

TrustStore::TrustStore(std::vector<Certificate> authorities, std::vector<RevocationList> lists,
                       TrustRules rules)
    : authorities_(std::move(authorities)), lists_(std::move(lists)), rules_(std::move(rules)) {
    const auto store_at = [this](std::size_t at) {
        if (at == stores_.size()) stores_.emplace_back(checked(X509_STORE_new()), X509_STORE_free);
        return stores_[at].get();
    };
    if (authorities_.empty()) checked(X509_STORE_set_default_paths(store_at(0)));
    std::map<unsigned long, std::size_t> count_by_name;
    std::set<std::string> seen;
    for (const Certificate& authority : authorities_) {
        if (!seen.insert(authority.sha256()).second) continue;
        const std::size_t at = count_by_name[X509_subject_name_hash(authority.native())]++;
        checked(X509_STORE_add_cert(store_at(at), authority.native()));
    }
}

Result<Chain, ChainError> TrustStore::verify(const Chain& chain, DateCheck dates,
                                             const TrustStore* other) const {
    // Dates are enforced first. Without them, OpenSSL may choose an expired CA, and thus a
    // different path than a handshake.
    auto path = find_path(chain, DateCheck::enforce);
    if (!path && dates == DateCheck::ignore) path = find_path(chain, dates);
    if (!path) return path;
    const auto is_certificate_name = [&](const std::string& name) {
        return chain.front().has_name(name);
    };
    if (!rules_.names.empty() && std::ranges::none_of(rules_.names, is_certificate_name)) {
        return ChainError{X509_V_ERR_CERT_REJECTED, "has none of the allowed names"};
    }
    if (is_revoked(*path, other)) return revoked();
    return path;
}

Result<Chain, ChainError> TrustStore::find_path(const Chain& chain, DateCheck dates) const {
    auto path = find_path_in(stores_.front().get(), chain, dates);
    for (std::size_t at = 1; !path && at < stores_.size(); ++at) {
        auto other = find_path_in(stores_[at].get(), chain, dates);
        if (other || path.error().code == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT) {
            path = std::move(other);
        }
    }
    return path;
}

bool TrustStore::is_revoked(const Chain& path, const TrustStore* other) const {
    if (other == nullptr) return revokes(path, authorities_);
    if (lists_.empty() && other->lists_.empty()) return false;
    std::vector<Certificate> known = authorities_;
    known.insert(known.end(), other->authorities_.begin(), other->authorities_.end());
    return revokes(path, known) || other->revokes(path, known);
}

Result<Chain, ChainError> TrustStore::find_path_in(X509_STORE* store, const Chain& chain,
                                                   DateCheck dates) const {
    const auto given = owned(checked(sk_X509_new_null()), free_stack);
    for (const Certificate& each : chain) checked(sk_X509_push(given.get(), each.native()));
    const auto context = owned(checked(X509_STORE_CTX_new()), X509_STORE_CTX_free);
    checked(X509_STORE_CTX_init(context.get(), store, chain.front().native(), given.get()));
    X509_VERIFY_PARAM* parameters = X509_STORE_CTX_get0_param(context.get());
    checked(X509_VERIFY_PARAM_set_purpose(parameters, purpose_of(rules_.party)));
    X509_VERIFY_PARAM_set_auth_level(parameters, security_level);
    // An intermediate CA can be trusted without its root, which may also sign for others.
    X509_STORE_CTX_set_flags(context.get(), X509_V_FLAG_PARTIAL_CHAIN);
    if (dates == DateCheck::ignore) {
        X509_STORE_CTX_set_flags(context.get(), X509_V_FLAG_NO_CHECK_TIME);
    }
    std::time_t since = (date_now() - rules_.grace).time_since_epoch().count();
    checked(X509_STORE_CTX_set_app_data(context.get(), &since));
    X509_STORE_CTX_set_verify_cb(context.get(), allow_within_grace);
    if (X509_verify_cert(context.get()) != 1) {
        return chain_error_of(X509_STORE_CTX_get_error(context.get()),
                              X509_STORE_CTX_get_error_depth(context.get()));
    }
    return Certificate::share_all(X509_STORE_CTX_get0_chain(context.get()));
}

// OpenSSL's own check would reject every certificate if a list is overdue, or if a CA has none.
bool TrustStore::revokes(const Chain& path, const std::vector<Certificate>& known) const {
    if (lists_.empty()) return false;
    const Chain all = with_related_authorities(path, known);
    const auto is_revoked_by = [&](const RevocationList& list, const Certificate& each) {
        if (!list.contains(each) || X509_self_signed(each.native(), 0) == 1) return false;
        const auto above = std::ranges::find_if(
            all, [&](const Certificate& other) { return has_signed(other, each); });
        // If the issuer is unknown, the list applies unless a known CA with the same name has
        // signed it.
        return above != all.end() ? list.is_signed_by(*above) : !list.is_signed_by_any(known);
    };
    return std::ranges::any_of(all, [&](const Certificate& each) {
        return std::ranges::any_of(lists_,
                                   [&](const auto& list) { return is_revoked_by(list, each); });
    });
}

Result<Chain, ChainError> verify_at_port(const TrustStore& own, const TrustStore* other_port,
                                         const Chain& chain, TrustStore::DateCheck dates) {
    if (other_port == nullptr) return own.verify(chain, dates);
    if (own.rules().party == Party::member) return verify_member(own, *other_port, chain, dates);
    auto as_client = own.verify(chain, dates, other_port);
    if (as_client || as_client.error().code == X509_V_ERR_CERT_REVOKED) return as_client;
    const TrustStore& members = *other_port;
    auto as_member = verify_member(members, own, chain, dates);
    const bool lacks_client_ca = as_client.error().code == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT;
    return as_member || lacks_client_ca ? as_member : as_client;
}

}  // namespace gavel::tls
