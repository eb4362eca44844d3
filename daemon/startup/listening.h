#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"

// Resolves --listen and --peer-listen to the numeric addresses that are bound.
namespace gavel::daemon {

// Waits until a name resolves to an address of this host. Returns no addresses if a stop was
// requested meanwhile.
std::vector<Address> addresses_to_bind(const Address& given);

// Checks that all listeners can bind their addresses at the same time, and that each Unix socket
// with a path can be opened. Call it before anything is created on disk.
Result<void, ConfigError> can_listen(const std::vector<std::vector<Address>>& listeners,
                                     const std::vector<std::string>& sockets = {});

// Logs a warning if other hosts may be unable to reach the listener.
void warn_if_unreachable(std::string_view option, const Address& given,
                         const std::vector<Address>& bound);

}  // namespace gavel::daemon
