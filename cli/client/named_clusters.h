#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/client/credentials.h"
#include "cli/common/complaint.h"

namespace gavel::cli {

struct NamedCluster {
    std::vector<std::string> endpoints{};  // There is at least one, and all are valid.
    TlsFiles tls{};
};

// Holds the contents of config.toml. docs/cli.md describes the format.
struct NamedClusters {
    std::map<std::string, NamedCluster> by_name{};
    std::string default_name{};    // This is a key of `by_name`, or empty.
    std::string missing_reason{};  // This says why the file is missing, and is empty if it exists.
};

bool is_cluster_name(std::string_view name);
// Returns where `gavel login` saves the token of a cluster that has no token-file setting.
std::string token_file_of(const std::string& file, const std::string& cluster);
// Appends the cluster, without its token-file, to the file. The existing text is kept.
std::optional<Complaint> add_named_cluster(const std::string& file, const std::string& home,
                                           const std::string& name, const NamedCluster& cluster);

// A missing file defines no clusters. In the file's paths, "~/" expands to `home`.
Result<NamedClusters, Complaint> read_named_clusters(const std::string& file,
                                                     const std::string& home);

}  // namespace gavel::cli
