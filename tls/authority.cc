#include "tls/authority.h"

#include <absl/strings/ascii.h>
#include <arpa/inet.h>
#include <openssl/bn.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "base/text_format.h"
#include "tls/owned.h"
#include "tls/trust_store.h"

namespace gavel::tls {
namespace {

constexpr std::size_t label_bytes_max = 63;  // See RFC 1035, section 2.3.4.
constexpr int serial_bits = 127;             // This gives a positive number of 16 bytes.

std::optional<std::string> as_ip(const std::string& text) {
    const int family = !text.contains(':') ? AF_INET : AF_INET6;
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
        // A numeric last label indicates a mistyped address, such as 10.0.0.256.
        if (label.size() == name.size()) {
            return label.find_first_not_of("0123456789") != name.npos && !label.starts_with("0x");
        }
        name.remove_prefix(label.size() + 1);
    }
}

Certificate new_certificate(const std::string& name, const Key& key, Validity validity) {
    Certificate certificate(checked(X509_new()));
    X509* issued = certificate.native();
    checked(X509_set_version(issued, X509_VERSION_3));
    const auto serial = owned(checked(BN_new()), BN_free);
    checked(BN_rand(serial.get(), serial_bits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY));
    checked(BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(issued)));
    checked(ASN1_TIME_set(X509_getm_notBefore(issued), validity.begins.time_since_epoch().count()));
    checked(ASN1_TIME_set(X509_getm_notAfter(issued), validity.ends.time_since_epoch().count()));
    checked(X509_NAME_add_entry_by_NID(X509_get_subject_name(issued), NID_commonName, MBSTRING_UTF8,
                                       reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1,
                                       0));
    checked(X509_set_pubkey(issued, key.native()));
    return certificate;
}

// `value` has the syntax of x509v3_config(5).
void add_extension(const Certificate& issued, const Certificate& issuer, int kind,
                   const std::string& value) {
    X509V3_CTX context{};
    X509V3_set_ctx(&context, issuer.native(), issued.native(), nullptr, nullptr, 0);
    const auto extension = owned(
        checked(X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str())), X509_EXTENSION_free);
    checked(X509_add_ext(issued.native(), extension.get(), -1));
}

std::string alternative_names(std::vector<std::string> hosts) {
    for (std::string& host : hosts) host.insert(0, as_ip(host) ? "IP:" : "DNS:");
    return join_list(hosts, ",");
}

bool sign_certificate(const Certificate& issued, const Authority& issuer) {
    checked(
        X509_set_issuer_name(issued.native(), X509_get_subject_name(issuer.certificate.native())));
    // Without a digest, OpenSSL chooses one that suits the key.
    return X509_sign(issued.native(), issuer.key.native(), nullptr) > 0;
}

}  // namespace

Result<std::string, ConfigError> read_host(const std::string& input) {
    const auto invalid = [&](const std::string& why) {
        return ConfigError{"'" + input + "' " + why};
    };
    const std::size_t first = std::min(input.find_first_not_of(" \t"), input.size());
    std::string host = input.substr(first, input.find_last_not_of(" \t\r") + 1 - first);
    const bool has_brackets = host.starts_with('[') && host.ends_with(']');
    if (host.contains('\0')) return ConfigError{"a host name contains a NUL byte"};
    if (const auto ip = as_ip(has_brackets ? host.substr(1, host.size() - 2) : host)) {
        if (is_wildcard({.host = *ip}))
            return invalid("is a wildcard address, which clients cannot connect to");
        return {boost::system::in_place_value, *ip};
    }
    if (parse_address(host) || host.find_first_of("/@") != std::string::npos) {
        // The message omits the input, because a URL may contain a password.
        return ConfigError{"specify only the host, without a scheme, user, port or path"};
    }
    if (host.ends_with('.')) host.pop_back();
    absl::AsciiStrToLower(&host);
    if (!is_dns_name(host)) return invalid("is neither an ASCII DNS name nor an IP address");
    return {boost::system::in_place_value, host};
}

Authority Authority::create(const std::string& name, Validity validity) {
    const Key key = Key::generate();
    Certificate issued = new_certificate(name, key, validity);
    add_extension(issued, issued, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    add_extension(issued, issued, NID_key_usage, "critical,keyCertSign,cRLSign");
    add_extension(issued, issued, NID_subject_key_identifier, "hash");
    Authority authority{issued, key};
    checked(sign_certificate(issued, authority));
    return authority;
}

Result<Certificate, ConfigError> Authority::sign(const Subject& subject, const Key& subject_key,
                                                 Validity validity) const {
    Certificate issued = new_certificate(subject.name, subject_key, validity);
    const bool serves = !subject.hosts.empty();
    add_extension(issued, certificate, NID_basic_constraints, "critical,CA:FALSE");
    add_extension(issued, certificate, NID_key_usage, "critical,digitalSignature");
    // A member is also a client of the other members.
    add_extension(issued, certificate, NID_ext_key_usage,
                  serves ? "serverAuth,clientAuth" : "clientAuth");
    add_extension(issued, certificate, NID_subject_key_identifier, "hash");
    add_extension(issued, certificate, NID_authority_key_identifier, "keyid,issuer");
    if (serves)
        add_extension(issued, certificate, NID_subject_alt_name, alternative_names(subject.hosts));
    if (!sign_certificate(issued, *this))
        return ConfigError{"OpenSSL cannot sign with the CA's key"};
    // A CA that was created elsewhere may be limited to other purposes or names.
    for (const Party party : {Party::client, Party::server}) {
        if (party == Party::server && !serves) continue;
        const TrustStore peer({certificate}, {}, {.party = party});
        const auto path = peer.verify({issued}, TrustStore::DateCheck::ignore);
        if (!path) return ConfigError{X509_verify_cert_error_string(path.error().code)};
    }
    return issued;
}

}  // namespace gavel::tls
