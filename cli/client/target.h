#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/client/credentials.h"
#include "cli/common/complaint.h"

// These functions choose the cluster to connect to. docs/cli.md gives the order of precedence.
namespace gavel::cli {

// Holds the connection settings from either the flags or the environment variables.
struct Target {
    std::vector<std::string> endpoints{};
    std::string cluster{};
    TlsFiles tls{};
};

// Holds the default locations that gavel searches. An empty path is skipped.
struct SearchPaths {
    std::string clusters_file{};
    std::string home{};
    std::string runtime_folder{};
};

// Derives the locations from HOME and XDG_CONFIG_HOME.
SearchPaths search_paths_of(const std::string& home, const std::string& config_home);

struct Destination {
    std::vector<Endpoint> endpoints{};
    std::string cluster{};  // It is empty unless a named cluster was chosen.
};

Result<Destination, Complaint> find_destination(const Target& flags, const Target& variables,
                                                const SearchPaths& places);

}  // namespace gavel::cli
