#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "daemon/config/help_text.h"
#include "daemon/config/options.h"
#include "daemon/config/setting.h"

namespace gavel::daemon {

const std::vector<Setting>& settings();
// All of gaveld's options with their defaults, for --help and the manual page.
std::vector<HelpGroup> option_help();
// Explains where options can be set and how their values are written.
std::string_view option_syntax();
// The names of those that differ, and that SIGHUP does not take over.
std::vector<std::string> changes_that_need_a_restart(const Options& running, const Options& read);

}  // namespace gavel::daemon
