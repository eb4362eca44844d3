#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "tls/keyring.h"

// What speaks against files of TLS that are sound in themselves.
namespace gavel::daemon {

// The files of both ports, as they are or as they would be. A handshake heeds both, so nothing is
// judged by one alone. Null: that port speaks no TLS, or is not read yet.
struct Ports {
    std::shared_ptr<const tls::Credentials> clients{};
    std::shared_ptr<const tls::Credentials> peers{};

    // Of the ports that ask for certificates.
    std::vector<const tls::Trust*> trusts() const;
    // Of a chain at the peers' port.
    Result<tls::Chain, tls::Distrust> verdict_on(const tls::Chain& chain,
                                                 tls::Trust::Dates dates) const;
    // Whether any list takes it back, whoever vouches for it.
    bool revoke(const tls::Chain& chain) const;
};

std::optional<ConfigError> lets_clients_pass_for_members(const Ports& next);
// `before` has no port at a start.
std::optional<ConfigError> passes_for_no_member(const Ports& next, const Ports& before);

// A list with a damaged signature would undo the revocations of the one that it replaces. A list
// may stay if it is in force or beside a sound one: its CA may have left, and a new one have its
// name.
std::optional<ConfigError> brings_a_forged_list(const Ports& next, const Ports& before);

// The files with a list that none of the CAs has signed. The operator believes that it counts.
std::set<std::string> files_with_stray_lists(const Ports& ports);

}  // namespace gavel::daemon
