#pragma once

#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "tls/certificate.h"
#include "tls/key.h"

namespace gavel::tls {

// Whom a certificate is made for. The name has 1 to 64 characters, and the hosts come from
// read_host().
struct Subject {
    std::string name{};
    std::vector<std::string> hosts{};  // Where it serves. None: it only calls.
};

// A DNS name or an IP address as people type it, in the form in which a certificate holds it.
Result<std::string, ConfigError> read_host(const std::string& typed);

// A CA with its key.
struct Authority {
    Certificate certificate;
    Key key;

    // It can sign no further CA.
    static Authority found(const std::string& name, Validity validity);
    // An error tells why a peer that trusts this CA would refuse the certificate.
    Result<Certificate, ConfigError> sign(const Subject& subject, const Key& its_key,
                                          Validity validity) const;
};

}  // namespace gavel::tls
