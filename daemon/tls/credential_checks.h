#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/tls_options.h"
#include "base/result.h"
#include "daemon/config/security_options.h"
#include "tls/keyring.h"

// Checks of TLS credentials beyond the format of their files.
namespace gavel::daemon {

// The current or proposed credentials of both ports. They are checked together, because a handshake
// uses both. A pointer is null if that port has no TLS, or if its files have not been read yet.
struct PortCredentials {
    std::shared_ptr<const tls::Credentials> clients{};
    std::shared_ptr<const tls::Credentials> peers{};

    // Returns the trust stores of the ports that request certificates.
    std::vector<const tls::TrustStore*> trusts() const;
    // Verifies a chain as the peer port would.
    Result<tls::Chain, tls::ChainError> verify_as_peer(const tls::Chain& chain,
                                                       tls::TrustStore::DateCheck dates) const;
    // Returns whether any list revokes the chain, whichever CA has issued it.
    bool revokes(const tls::Chain& chain) const;
};

std::optional<ConfigError> check_client_ca_separation(const PortCredentials& next);
// Rejects a member's own certificate if the other members would reject it. At a start, `before` is
// empty.
std::optional<ConfigError> check_member_certificate(const PortCredentials& next,
                                                    const PortCredentials& before);

// Rejects a new list with an invalid signature, which would undo the revocations of the list that
// it replaces. A list is accepted if it is already in use or is accompanied by a valid one, because
// its CA may have been replaced by another with the same name.
std::optional<ConfigError> check_list_signatures(const PortCredentials& next,
                                                 const PortCredentials& before);

// Returns the files with a list that none of the CAs has signed. The operator probably believes
// that such a list applies.
std::set<std::string> files_with_untrusted_lists(const PortCredentials& ports);

// Returns true from 14 days before the expiry, or in the last quarter of the validity period if
// that is shorter.
bool is_expiring(tls::Validity validity, tls::Date now);

// Adds the expiry date of each file to `status`, and an alarm for each date that needs the
// operator's attention.
void add_expiry_status(const tls::Credentials& credentials, tls::Date now, api::TlsStatus& status);

// From version 256 on, systemd hides a unit's credentials from its ExecReload= commands. Returns
// whether a TLS file is such a credential. Checking it would say little anyway, because systemd
// copies it again at the next start.
bool uses_hidden_credentials(const TlsConfig& tls);

}  // namespace gavel::daemon
