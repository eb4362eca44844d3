#pragma once

#include <openssl/types.h>

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "tls/key.h"

namespace gavel::tls {

inline constexpr int security_level = 2;  // Debian's default: no RSA below 2,048 bits.

// In seconds, because the clock's own unit ends in 2262 and certificates end as late as 9999.
using Date = std::chrono::sys_seconds;

inline Date date_now() {
    return std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
}
// `time` has passed ASN1_TIME_check().
Date date_of(const ASN1_TIME* time);

// Both ends belong to it.
struct Validity {
    Date begins{};
    Date ends{};

    bool covers(Date date) const { return begins <= date && date <= ends; }
};

// Whom a certificate stands for. Each text is UTF-8 and whole, though it may hold a zero byte.
struct Names {
    std::string common{};
    std::vector<std::string> dns{};
    std::vector<std::string> ips{};
    std::vector<std::string> uris{};
};

// An X.509 certificate. It tells what the certificate claims, and verifies nothing. It never
// changes, so copies share it.
class Certificate {
public:
    // All certificates of a PEM text, at least one. Errors as of read_pem().
    static Result<std::vector<Certificate>, ConfigError> read_all(std::string_view pem);
    explicit Certificate(X509* adopted);
    static Certificate share(X509* kept);

    Names names() const;
    // Whether that is one of its names, letter for letter.
    bool has_name(const std::string& name) const;
    // Whether it may serve at that DNS name or IP address (RFC 9525), also by a wildcard.
    bool names_host(std::string host) const;
    // One name for messages.
    std::string called() const;
    // Both are distinguished names: "CN=n1,O=Example".
    std::string subject() const;
    std::string issuer() const;
    Validity validity() const;
    bool is_authority() const;
    bool may_serve() const;  // By its key usage.
    bool has_weak_key() const;
    bool is_signed_by(const Certificate& authority) const;
    bool belongs_to(const Key& key) const;
    bool has_key_of(const Certificate& other) const;
    // Both in hexadecimal, with capitals, as openssl(1) prints them.
    std::string serial() const;
    std::string sha256() const;

    std::string pem() const;
    X509* native() const { return certificate_.get(); }

private:
    std::shared_ptr<X509> certificate_;
};

}  // namespace gavel::tls
