#pragma once

#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "tls/certificate.h"

namespace gavel::tls {

// The subject of a new certificate. The name has 1 to 64 characters, and the hosts come from
// read_host().
struct Subject {
    std::string name{};
    std::vector<std::string> hosts{};  // A certificate without hosts is a client certificate.
};

// Validates a DNS name or an IP address, and returns it in the form that a certificate stores.
Result<std::string, ConfigError> read_host(const std::string& input);

// A certificate authority (CA) with its private key.
struct Authority {
    Certificate certificate;
    Key key;

    // Creates a self-signed CA that cannot sign intermediate CAs.
    static Authority create(const std::string& name, Validity validity);
    // Issues a certificate. An error says why a peer that trusts this CA would reject it.
    Result<Certificate, ConfigError> sign(const Subject& subject, const Key& subject_key,
                                          Validity validity) const;
};

}  // namespace gavel::tls
