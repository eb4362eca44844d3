#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/arguments/complaint.h"
#include "cli/client/credentials.h"

// Whom the tool talks to. docs/cli.md has the order in which the sources count.
namespace gavel::cli {

// What the flags say of it, or what the variables say.
struct Target {
    std::vector<std::string> endpoints{};
    std::string cluster{};
    TlsFiles tls{};
};

// Where the tool looks by itself. What is empty is not looked at.
struct Places {
    std::string clusters_file{};
    std::string home{};
    std::string runtime_folder{};
};

// By HOME and XDG_CONFIG_HOME.
Places places_of(const std::string& home, const std::string& config_home);

struct Destination {
    std::vector<Endpoint> endpoints{};
    std::string cluster{};  // Empty: it is no named one.
};

Result<Destination, Complaint> find_destination(const Target& flags, const Target& variables,
                                                const Places& places);

}  // namespace gavel::cli
