#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/arguments/complaint.h"
#include "cli/client/credentials.h"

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

bool is_cluster_name(std::string_view name);
// Where gavel login keeps the token of a cluster that names no token-file.
std::string token_file_of(const std::string& file, const std::string& cluster);
// At the end of the file, without its token. What stands there stays.
std::optional<Complaint> add_named_cluster(const std::string& file, const std::string& home,
                                           const std::string& name, const NamedCluster& cluster);

// A file that is missing names no cluster. `home`: what "~/" stands for in the file's paths.
Result<NamedClusters, Complaint> read_named_clusters(const std::string& file,
                                                     const std::string& home);

}  // namespace gavel::cli
