#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/complaint.h"
#include "cli/credentials.h"

namespace gavel::cli {

struct NamedCluster {
    std::vector<std::string> endpoints{};  // At least one, and each can be read.
    TlsFiles tls{};
};

// What config.toml holds. docs/cli.md has its form.
struct NamedClusters {
    std::map<std::string, NamedCluster> by_name{};
    std::string default_name{};  // One of them, or empty.
    std::string absence{};       // Why there is no file. Empty: there is one.
};

// A file that is missing names no cluster. `home`: what "~/" stands for in the file's paths.
Result<NamedClusters, Complaint> read_named_clusters(const std::string& file,
                                                     const std::string& home);

}  // namespace gavel::cli
