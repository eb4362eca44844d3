#pragma once

#include <openssl/types.h>

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"

struct stack_st_X509;

namespace gavel::tls {

// A private key. It is immutable, so copies share it.
class Key {
public:
    // Generates an ECDSA key on P-256. Every TLS client supports it, and it signs far faster than
    // RSA.
    static Key generate();
    // Returns the only key of a PEM text, which may also contain certificates. Errors have the form
    // of read_pem().
    static Result<Key, ConfigError> read(std::string_view pem);

    // TLS 1.3 signs only with RSA, EdDSA and three elliptic curves.
    bool suits_tls() const;
    std::string pem() const;
    EVP_PKEY* native() const { return key_.get(); }

private:
    explicit Key(EVP_PKEY* adopted);

    std::shared_ptr<EVP_PKEY> key_;
};

// This is Debian's default, which rejects RSA keys below 2,048 bits.
inline constexpr int security_level = 2;

// Dates count seconds, because the clock's own unit overflows in 2262 and a certificate may expire
// as late as 9999.
using Date = std::chrono::sys_seconds;

inline Date date_now() {
    return std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
}
// `time` must have passed ASN1_TIME_check().
Date date_of(const ASN1_TIME* time);

// The validity period of a certificate. Both bounds are inclusive.
struct Validity {
    Date begins{};
    Date ends{};

    bool covers(Date date) const { return begins <= date && date <= ends; }
};

// The names of a certificate's subject. Each is complete UTF-8 text, and may contain a NUL byte.
struct Names {
    std::string common{};
    std::vector<std::string> dns{};
    std::vector<std::string> ips{};
    std::vector<std::string> uris{};
};

// An X.509 certificate. The accessors return what the certificate claims, and do not verify it. It
// is immutable, so copies share it.
class Certificate {
public:
    // Returns all certificates of a PEM text, which must have at least one. Errors have the form of
    // read_pem().
    static Result<std::vector<Certificate>, ConfigError> read_all(std::string_view pem);
    explicit Certificate(X509* adopted);
    static std::vector<Certificate> share_all(const stack_st_X509* borrowed);

    Names names() const;
    // Returns whether `name` is one of its names. Wildcards do not match.
    bool has_name(const std::string& name) const;
    // Returns whether it is valid for a server at this DNS name or IP address (RFC 9525). Wildcards
    // match.
    bool matches_host(std::string host) const;
    // Returns one name for use in messages.
    std::string display_name() const;
    // These return distinguished names, such as "CN=n1,O=Example".
    std::string subject() const;
    std::string issuer() const;
    Validity validity() const;
    bool is_authority() const;
    bool may_serve() const;  // This checks the key usage.
    bool has_weak_key() const;
    bool is_signed_by(const Certificate& authority) const;
    bool belongs_to(const Key& key) const;
    bool has_key_of(const Certificate& other) const;
    // These return upper-case hexadecimal, as openssl(1) prints it.
    std::string serial() const;
    std::string sha256() const;
    std::string key_sha256() const;  // A renewal that keeps the key keeps this.

    std::string pem() const;
    X509* native() const { return certificate_.get(); }

private:
    std::shared_ptr<X509> certificate_;
};

}  // namespace gavel::tls
