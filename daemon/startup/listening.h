#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"

// From what --listen and --peer-listen say to the numeric addresses that are bound.
namespace gavel::daemon {

// Waits until a name leads to this machine. Empty: the process was asked to stop meanwhile.
std::vector<Address> addresses_to_bind(const Address& given);

// Whether all these listeners could listen at once now, each on its addresses. To be asked before
// anything is created on the disk.
Result<void, ConfigError> can_listen(const std::vector<std::vector<Address>>& listeners);
Result<void, ConfigError> can_listen_at(const std::string& socket);

// Logs why others may not reach that listener.
void warn_of_listener(std::string_view option, const Address& given,
                      const std::vector<Address>& bound);

}  // namespace gavel::daemon
