#include "tls/certificate.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <arpa/inet.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "tls/owned.h"
#include "tls/pem.h"

namespace gavel::tls {
namespace {

// A key with a corrupt private part still matches its certificate, but its signatures are invalid.
bool can_sign(EVP_PKEY* key) {
    const auto context = owned(EVP_PKEY_CTX_new(key, nullptr), EVP_PKEY_CTX_free);
    return context && EVP_PKEY_can_sign(key) == 1 && EVP_PKEY_pairwise_check(context.get()) == 1;
}

std::string text_of(const ASN1_STRING* string) {
    unsigned char* bytes = nullptr;
    const int size = ASN1_STRING_to_UTF8(&bytes, string);
    if (size < 0) return {};
    std::string text(bytes, bytes + size);
    OPENSSL_free(bytes);
    return text;
}

// If there are several common names, the last one is the most specific.
std::string common_name_of(const X509_NAME* name) {
    for (int at = X509_NAME_entry_count(name) - 1; at >= 0; --at) {
        const X509_NAME_ENTRY* entry = X509_NAME_get_entry(name, at);
        if (OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry)) == NID_commonName) {
            return text_of(X509_NAME_ENTRY_get_data(entry));
        }
    }
    return {};
}

void add_ip(std::vector<std::string>& ips, const ASN1_OCTET_STRING* ip) {
    const int size = ASN1_STRING_length(ip);
    if (size != 4 && size != 16) return;
    std::array<char, INET6_ADDRSTRLEN> text{};
    inet_ntop(size == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(ip), text.data(), text.size());
    ips.emplace_back(text.data());
}

// OpenSSL decodes dates and extensions lazily, so parsing does not validate them.
bool is_well_formed(X509* certificate) {
    return ASN1_TIME_check(X509_get0_notBefore(certificate)) == 1 &&
           ASN1_TIME_check(X509_get0_notAfter(certificate)) == 1 &&
           (X509_get_extension_flags(certificate) & EXFLAG_INVALID) == 0;
}

// Any other kind of block might contain a certificate, which must not be skipped silently.
bool is_other_known_kind(const PemBlock& block) {
    return std::ranges::any_of(std::array{"KEY", "PARAMETERS", "REQUEST", "CRL"},
                               [&](const char* kind) { return block.label.ends_with(kind); });
}

// Formats the name in ASCII, as RFC 2253 specifies.
std::string distinguished_name(const X509_NAME* name) {
    return written_by([&](BIO* output) { X509_NAME_print_ex(output, name, 0, XN_FLAG_RFC2253); });
}

std::string upper_hex(const unsigned char* bytes, std::size_t count) {
    return absl::AsciiStrToUpper(
        absl::BytesToHexString({reinterpret_cast<const char*>(bytes), count}));
}

std::string sha256_by(int (*compute)(const X509*, const EVP_MD*, unsigned char*, unsigned*),
                      const X509* certificate) {
    std::array<unsigned char, 32> digest{};
    checked(compute(certificate, EVP_sha256(), digest.data(), nullptr));
    return upper_hex(digest.data(), digest.size());
}

}  // namespace

Key::Key(EVP_PKEY* adopted) : key_(adopted, EVP_PKEY_free) {}

Key Key::generate() { return Key(checked(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"))); }

Result<Key, ConfigError> Key::read(std::string_view pem) {
    auto blocks = read_pem(pem);
    if (!blocks) return blocks.error();
    std::erase_if(*blocks, [](const PemBlock& block) { return !block.is_key(); });
    if (blocks->empty()) return ConfigError{"contains no PEM private key"};
    if (blocks->size() > 1) return ConfigError{"contains more than one private key"};
    const PemBlock& block = blocks->front();
    if (block.is_encrypted) {
        return ConfigError{
            "contains a key with a passphrase; remove the passphrase with openssl pkey"};
    }
    Key key(from_der(block.der, d2i_AutoPrivateKey, EVP_PKEY_free));
    if (key.native() == nullptr || !can_sign(key.native())) {
        return ConfigError{"has a key at line " + std::to_string(block.line) +
                           " that is corrupt or unsuitable for TLS"};
    }
    return key;
}

bool Key::suits_tls() const {
    const auto is_of_kind = [this](const char* kind) { return EVP_PKEY_is_a(native(), kind) == 1; };
    if (std::ranges::any_of(std::array{"RSA", "RSA-PSS", "ED25519", "ED448"}, is_of_kind))
        return true;
    std::array<char, 64> name{};
    if (EVP_PKEY_get_group_name(native(), name.data(), name.size(), nullptr) != 1) return false;
    // Clients reject a curve that is given by explicit parameters.
    int has_explicit_parameters = 0;
    EVP_PKEY_get_int_param(native(), OSSL_PKEY_PARAM_EC_DECODED_FROM_EXPLICIT_PARAMS,
                           &has_explicit_parameters);
    const std::string_view curve(has_explicit_parameters == 0 ? name.data() : "");
    return curve == "prime256v1" || curve == "secp384r1" || curve == "secp521r1";
}

std::string Key::pem() const {
    return written_by([this](BIO* output) {
        checked(PEM_write_bio_PrivateKey(output, native(), nullptr, nullptr, 0, nullptr, nullptr));
    });
}

Date date_of(const ASN1_TIME* time) {
    std::tm parts{};
    invariant(ASN1_TIME_to_tm(time, &parts) == 1, "a date was checked before");
    return Date(std::chrono::seconds(timegm(&parts)));
}

Certificate::Certificate(X509* adopted) : certificate_(adopted, X509_free) {}

std::vector<Certificate> Certificate::share_all(const stack_st_X509* borrowed) {
    std::vector<Certificate> all;
    for (int at = 0; at < sk_X509_num(borrowed); ++at) {
        checked(X509_up_ref(sk_X509_value(borrowed, at)));
        all.emplace_back(sk_X509_value(borrowed, at));
    }
    return all;
}

Result<std::vector<Certificate>, ConfigError> Certificate::read_all(std::string_view pem) {
    const auto blocks = read_pem(pem);
    if (!blocks) return blocks.error();
    std::vector<Certificate> all;
    for (const PemBlock& block : *blocks) {
        const std::string line = std::to_string(block.line);
        if (is_other_known_kind(block)) continue;
        if (block.label != "CERTIFICATE") {
            return ConfigError{"has a block at line " + line +
                               " that is not a plain CERTIFICATE; convert it with openssl"};
        }
        const auto& read = all.emplace_back(from_der(block.der, d2i_X509, X509_free));
        if (read.native() == nullptr || !is_well_formed(read.native())) {
            return ConfigError{"has a corrupt certificate at line " + line};
        }
    }
    if (!all.empty()) return all;
    return ConfigError{std::ranges::any_of(*blocks, &PemBlock::is_key)
                           ? "contains a private key but no certificate"
                           : "contains no PEM certificate"};
}

Names Certificate::names() const {
    Names names{.common = common_name_of(X509_get_subject_name(native()))};
    void* extension = X509_get_ext_d2i(native(), NID_subject_alt_name, nullptr, nullptr);
    const auto others = owned(static_cast<GENERAL_NAMES*>(extension), GENERAL_NAMES_free);
    for (int at = 0; at < sk_GENERAL_NAME_num(others.get()); ++at) {
        const GENERAL_NAME* name = sk_GENERAL_NAME_value(others.get(), at);
        if (name->type == GEN_DNS) names.dns.push_back(text_of(name->d.dNSName));
        if (name->type == GEN_IPADD) add_ip(names.ips, name->d.iPAddress);
        if (name->type == GEN_URI) names.uris.push_back(text_of(name->d.uniformResourceIdentifier));
    }
    return names;
}

bool Certificate::has_name(const std::string& name) const {
    const Names all = names();
    const auto matches = [&](const std::string& each) { return same_host(each, name); };
    return matches(all.common) || std::ranges::any_of(all.dns, matches) ||
           std::ranges::contains(all.ips, name) || std::ranges::contains(all.uris, name);
}

bool Certificate::matches_host(std::string host) const {
    if (is_numeric({.host = host})) {
        return X509_check_ip_asc(native(), host.substr(0, host.find('%')).c_str(), 0) == 1;
    }
    if (host.ends_with('.')) host.pop_back();
    // OpenSSL would match ".example.org" with every subdomain.
    if (host.empty() || host.starts_with('.')) return false;
    // The subject contains the member's name, which is not a host name.
    constexpr unsigned flags =
        X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;
    return X509_check_host(native(), host.data(), host.size(), flags, nullptr) == 1;
}

std::string Certificate::display_name() const {
    const Names all = names();
    if (!all.common.empty()) return all.common;
    for (const auto* others : {&all.uris, &all.dns, &all.ips}) {
        if (!others->empty()) return others->front();
    }
    return "serial " + serial();
}

std::string Certificate::subject() const {
    return distinguished_name(X509_get_subject_name(native()));
}

std::string Certificate::issuer() const {
    return distinguished_name(X509_get_issuer_name(native()));
}

Validity Certificate::validity() const {
    return {date_of(X509_get0_notBefore(native())), date_of(X509_get0_notAfter(native()))};
}

bool Certificate::is_authority() const { return X509_check_ca(native()) != 0; }

bool Certificate::may_serve() const {
    return X509_check_purpose(native(), X509_PURPOSE_SSL_SERVER, 0) == 1;
}

bool Certificate::has_weak_key() const {
    constexpr int bits_min = 112;  // `security_level` requires this many bits.
    return EVP_PKEY_get_security_bits(X509_get0_pubkey(native())) < bits_min;
}

bool Certificate::is_signed_by(const Certificate& authority) const {
    return X509_check_issued(authority.native(), native()) == X509_V_OK &&
           X509_verify(native(), X509_get0_pubkey(authority.native())) == 1;
}

bool Certificate::belongs_to(const Key& key) const {
    return X509_check_private_key(native(), key.native()) == 1;
}

bool Certificate::has_key_of(const Certificate& other) const {
    return EVP_PKEY_eq(X509_get0_pubkey(native()), X509_get0_pubkey(other.native())) == 1;
}

std::string Certificate::serial() const {
    const ASN1_INTEGER* number = X509_get0_serialNumber(native());
    return (ASN1_STRING_type(number) == V_ASN1_NEG_INTEGER ? "-" : "") +
           upper_hex(ASN1_STRING_get0_data(number),
                     static_cast<std::size_t>(ASN1_STRING_length(number)));
}

std::string Certificate::sha256() const { return sha256_by(X509_digest, native()); }

std::string Certificate::key_sha256() const { return sha256_by(X509_pubkey_digest, native()); }

std::string Certificate::pem() const {
    return written_by([this](BIO* output) { checked(PEM_write_bio_X509(output, native())); });
}

}  // namespace gavel::tls
