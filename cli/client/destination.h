#pragma once

#include <filesystem>
#include <istream>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/client/credentials.h"
#include "cli/client/endpoint.h"
#include "cli/common/complaint.h"
#include "cli/files/files.h"
#include "net/http_client.h"

// This file chooses the cluster to connect to, and keeps track of its members. docs/cli.md gives
// the order of precedence.
namespace gavel::cli {

bool is_cluster_fingerprint(std::string_view text);

// Holds what this process knows about its cluster: the fingerprint, and the addresses that the
// members advertise. The endpoints share one instance, and any thread may use it.
class ClusterView {
public:
    // With an empty fingerprint, the first response decides.
    ClusterView(std::string fingerprint, bool discovers)
        : discovers_(discovers), fingerprint_(std::move(fingerprint)) {}

    bool discovers() const { return discovers_; }
    std::string fingerprint() const;

    void add_headers(net::HttpHeaders& headers) const;
    // Returns false, and learns nothing, if the response is from another cluster.
    bool observe(const Endpoint& from, const net::HttpResponse& response);

    // Returns the configured endpoints, followed by the advertised ones that are safe to use.
    std::vector<Endpoint> candidates(const std::vector<Endpoint>& configured) const;
    // Returns the URL of the endpoint that served a request last, or an empty string.
    std::string preferred() const;

    // Returns a file that keeps the advertised addresses current for the commands that this process
    // runs. `first` is the first configured endpoint.
    Result<std::filesystem::path, Complaint> share(const Endpoint& first);
    // Starts with the addresses in such a file, unless this process was directed elsewhere.
    void inherit(const std::filesystem::path& file, const Endpoint& first);

private:
    // These three require the mutex.
    std::string heading(const std::string& first_url) const;
    void read_advertised(std::istream& urls);
    void update_shared_file();

    const bool discovers_;
    mutable std::mutex mutex_;  // Guards what follows.
    std::string fingerprint_;
    std::string tag_ = "0";
    std::vector<Endpoint> advertised_{};
    std::string preferred_{};
    std::string shared_url_{};  // This is empty until share() is called.
    SharedFile shared_file_{"the members' addresses"};
};

// Returns the variables that make the command of `gavel lock` or `gavel watch --exec` use the same
// cluster and credentials as this process. A variable without a value must be removed.
std::map<std::string, std::optional<std::string>> command_environment(
    const std::vector<Endpoint>& endpoints);

struct NamedCluster {
    std::vector<std::string> endpoints{};  // There is at least one, and all are valid.
    TlsFiles tls{};
    std::string fingerprint{};  // It is empty unless `gavel login` has saved one.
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
// Returns where `gavel login` saves the fingerprint of a cluster.
std::string fingerprint_file_of(const std::string& file, const std::string& cluster);
// Appends the cluster to the file. The existing text is kept.
void add_named_cluster(const std::string& file, const std::string& home, const std::string& name,
                       const NamedCluster& cluster);

// A missing file defines no clusters. In the file's paths, "~/" expands to `home`.
NamedClusters read_named_clusters(const std::string& file, const std::string& home);

// Holds the connection settings from either the flags or the environment variables.
struct Target {
    std::vector<std::string> endpoints{};
    std::string cluster{};
    TlsFiles tls{};
    std::string fingerprint{};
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
    std::string cluster{};      // It is empty unless a named cluster was chosen.
    std::string fingerprint{};  // It is empty if any cluster is acceptable.
};

Destination find_destination(const Target& flags, const Target& variables,
                             const SearchPaths& places);

}  // namespace gavel::cli
