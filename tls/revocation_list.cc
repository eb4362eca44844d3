#include "tls/revocation_list.h"

#include <openssl/x509.h>

#include <algorithm>
#include <string>

#include "tls/der.h"
#include "tls/pem.h"

namespace gavel::tls {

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

}  // namespace gavel::tls
