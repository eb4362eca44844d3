#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "tls/keyring.h"

// Checks of TLS credentials whose files are valid individually.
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

}  // namespace gavel::daemon
