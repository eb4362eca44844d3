#include "tls/authority.h"

#include <arpa/inet.h>
#include <openssl/bn.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "tls/owned.h"

namespace gavel::tls {
namespace {

constexpr std::size_t label_bytes_max = 63;  // RFC 1035, section 2.3.4.
constexpr int serial_bits = 127;             // Sixteen bytes of a positive number.

std::optional<std::string> as_ip(const std::string& text) {
    const int family = text.find(':') == std::string::npos ? AF_INET : AF_INET6;
    in6_addr ip{};
    std::array<char, INET6_ADDRSTRLEN> written{};
    if (inet_pton(family, text.c_str(), &ip) != 1) return std::nullopt;
    return inet_ntop(family, &ip, written.data(), written.size());
}

bool is_dns_name(std::string_view name) {
    if (name.size() > host_bytes_max) return false;
    if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != name.npos)
        return false;
    for (;;) {
        const std::string_view label = name.substr(0, name.find('.'));
        if (label.empty() || label.size() > label_bytes_max) return false;
        if (label.starts_with('-') || label.ends_with('-')) return false;
        // A number at the end is a mistyped address, such as 10.0.0.256.
        if (label.size() == name.size()) {
            return label.find_first_not_of("0123456789") != name.npos && !label.starts_with("0x");
        }
        name.remove_prefix(label.size() + 1);
    }
}

Certificate draft(const std::string& name, const Key& key, Validity validity) {
    Certificate certificate(surely(X509_new()));
    X509* made = certificate.native();
    surely(X509_set_version(made, X509_VERSION_3));
    const auto serial = owned(surely(BN_new()), BN_free);
    surely(BN_rand(serial.get(), serial_bits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY));
    surely(BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(made)));
    surely(ASN1_TIME_set(X509_getm_notBefore(made), validity.begins.time_since_epoch().count()));
    surely(ASN1_TIME_set(X509_getm_notAfter(made), validity.ends.time_since_epoch().count()));
    surely(X509_NAME_add_entry_by_NID(X509_get_subject_name(made), NID_commonName, MBSTRING_UTF8,
                                      reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1,
                                      0));
    surely(X509_set_pubkey(made, key.native()));
    return certificate;
}

// `value` is in the language of x509v3_config(5).
void extend(const Certificate& made, const Certificate& issuer, int kind,
            const std::string& value) {
    X509V3_CTX context{};
    X509V3_set_ctx(&context, issuer.native(), made.native(), nullptr, nullptr, 0);
    const auto extension = owned(
        surely(X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str())), X509_EXTENSION_free);
    surely(X509_add_ext(made.native(), extension.get(), -1));
}

std::string alternative_names(const std::vector<std::string>& hosts) {
    std::string names;
    for (const std::string& host : hosts) {
        if (!names.empty()) names += ',';
        names += (as_ip(host) ? "IP:" : "DNS:") + host;
    }
    return names;
}

bool seal(const Certificate& made, const Authority& issuer) {
    surely(X509_set_issuer_name(made.native(), X509_get_subject_name(issuer.certificate.native())));
    // Without a digest OpenSSL takes the one that suits the key.
    return X509_sign(made.native(), issuer.key.native(), nullptr) > 0;
}

// Somebody else's CA may be limited to other purposes or names. X509_V_OK: a peer would accept it.
int verdict_on(const Certificate& made, const Certificate& issuer, int purpose) {
    const auto trusted = owned(surely(X509_STORE_new()), X509_STORE_free);
    surely(X509_STORE_add_cert(trusted.get(), issuer.native()));
    const auto context = owned(surely(X509_STORE_CTX_new()), X509_STORE_CTX_free);
    surely(X509_STORE_CTX_init(context.get(), trusted.get(), made.native(), nullptr));
    surely(X509_STORE_CTX_set_purpose(context.get(), purpose));
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(context.get()), security_level);
    X509_STORE_CTX_set_flags(context.get(), X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_NO_CHECK_TIME);
    return X509_verify_cert(context.get()) == 1 ? X509_V_OK
                                                : X509_STORE_CTX_get_error(context.get());
}

}  // namespace

Result<std::string, ConfigError> read_host(const std::string& typed) {
    const auto bad = [&](const std::string& why) { return ConfigError{"'" + typed + "' " + why}; };
    const std::size_t first = std::min(typed.find_first_not_of(" \t"), typed.size());
    std::string host = typed.substr(first, typed.find_last_not_of(" \t\r") + 1 - first);
    const bool has_brackets = host.starts_with('[') && host.ends_with(']');
    if (host.find('\0') != std::string::npos) return ConfigError{"a host name contains a NUL byte"};
    if (const auto ip = as_ip(has_brackets ? host.substr(1, host.size() - 2) : host)) {
        if (is_wildcard({.host = *ip}))
            return bad("is a wildcard address, which clients cannot connect to");
        return {boost::system::in_place_value, *ip};
    }
    if (parse_address(host) || host.find_first_of("/@") != std::string::npos) {
        // It is not quoted, because a URL may hold a password.
        return ConfigError{"specify only the host, without a scheme, user, port or path"};
    }
    if (host.ends_with('.')) host.pop_back();
    for (char& c : host) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    if (!is_dns_name(host)) return bad("is neither an ASCII DNS name nor an IP address");
    return {boost::system::in_place_value, host};
}

Authority Authority::found(const std::string& name, Validity validity) {
    const Key key = Key::generate();
    const Certificate made = draft(name, key, validity);
    extend(made, made, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    extend(made, made, NID_key_usage, "critical,keyCertSign,cRLSign");
    extend(made, made, NID_subject_key_identifier, "hash");
    Authority authority{made, key};
    surely(seal(made, authority));
    return authority;
}

Result<Certificate, ConfigError> Authority::sign(const Subject& subject, const Key& its_key,
                                                 Validity validity) const {
    const Certificate made = draft(subject.name, its_key, validity);
    const bool serves = !subject.hosts.empty();
    extend(made, certificate, NID_basic_constraints, "critical,CA:FALSE");
    extend(made, certificate, NID_key_usage, "critical,digitalSignature");
    // A member also calls the other members.
    extend(made, certificate, NID_ext_key_usage, serves ? "serverAuth,clientAuth" : "clientAuth");
    extend(made, certificate, NID_subject_key_identifier, "hash");
    extend(made, certificate, NID_authority_key_identifier, "keyid,issuer");
    if (serves) extend(made, certificate, NID_subject_alt_name, alternative_names(subject.hosts));
    if (!seal(made, *this)) return ConfigError{"OpenSSL cannot sign with the CA's key"};
    int verdict = verdict_on(made, certificate, X509_PURPOSE_SSL_CLIENT);
    if (serves && verdict == X509_V_OK)
        verdict = verdict_on(made, certificate, X509_PURPOSE_SSL_SERVER);
    if (verdict != X509_V_OK) return ConfigError{X509_verify_cert_error_string(verdict)};
    return made;
}

}  // namespace gavel::tls
