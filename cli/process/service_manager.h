#pragma once

#include <string_view>

namespace gavel::cli {

// Sends an assignment such as "READY=1" as sd_notify(3) does. Without NOTIFY_SOCKET, it does
// nothing. libsystemd is not used, because loading it would slow down the start of every command.
void notify_service_manager(std::string_view state);

}  // namespace gavel::cli
