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

// Of the ports that ask for certificates.
using Trusts = std::vector<std::shared_ptr<const tls::Trust>>;

std::optional<ConfigError> passes_for_no_member(const tls::Credentials& peers);
std::optional<ConfigError> lets_clients_pass_for_members(const tls::Credentials& peers,
                                                         const tls::Credentials& clients);

// A list with a damaged signature would undo the revocations of the one that it replaces. A list
// may stay if it is in force or beside a sound one: its CA may have left, and a new one have its
// name.
std::optional<ConfigError> brings_a_forged_list(const tls::Credentials& next, Trusts in_force);
// At a start, when no list is in force yet. `all`: of both ports.
std::optional<ConfigError> holds_a_forged_list(const tls::Trust& trust, const Trusts& all);

// The files with a list that none of the CAs has signed. The operator believes that it counts.
std::set<std::string> files_with_stray_lists(const Trusts& trusts);

}  // namespace gavel::daemon
