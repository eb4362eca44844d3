#include "cli/client/target.h"

#include "cli/client/default_socket.h"
#include "cli/client/named_clusters.h"
#include "cli/common/text.h"

namespace gavel::cli {
namespace {

using DestinationResult = Result<Destination, Complaint>;

DestinationResult destination_at(const std::vector<std::string>& texts, const TlsFiles& files,
                                 const std::string& cluster = {}) {
    const auto endpoints = choose_endpoints(texts, {}, files);
    if (!endpoints) return endpoints.error();
    return Destination{*endpoints, cluster};
}

Complaint no_such_cluster(const std::string& name, const NamedClusters& all,
                          const SearchPaths& places) {
    if (places.clusters_file.empty()) {
        return {
            "HOME or XDG_CONFIG_HOME must be set to find gavel/config.toml, which defines named "
            "clusters"};
    }
    if (!all.missing_reason.empty())
        return {"cannot read " + places.clusters_file + ": " + all.missing_reason};
    std::string names;
    for (const auto& each : all.by_name) names += (names.empty() ? "" : ", ") + each.first;
    return {"cluster '" + shorten(name, 64) + "' is not defined in " + places.clusters_file +
            (names.empty() ? "" : "; defined clusters: " + shorten(names, 200))};
}

DestinationResult local_destination(const TlsFiles& files, const SearchPaths& places) {
    // A user who gives a certificate wants to authenticate with it.
    const auto socket = files.any() ? std::nullopt : find_default_socket(places.runtime_folder);
    return socket ? destination_at({"unix:" + *socket}, files) : destination_at({}, files);
}

}  // namespace

SearchPaths search_paths_of(const std::string& home, const std::string& config_home) {
    SearchPaths places{.home = home, .runtime_folder = "/run"};
    // A relative path would let the working directory choose the cluster.
    if (home.starts_with('/')) places.clusters_file = home + "/.config/gavel/config.toml";
    if (config_home.starts_with('/')) places.clusters_file = config_home + "/gavel/config.toml";
    return places;
}

DestinationResult find_destination(const Target& flags, const Target& variables,
                                   const SearchPaths& places) {
    const bool flags_decide = !flags.endpoints.empty() || !flags.cluster.empty();
    const Target& given = flags_decide ? flags : variables;
    if (!flags_decide && !given.endpoints.empty() && !given.cluster.empty()) {
        return Complaint{"GAVEL_ENDPOINTS and GAVEL_CLUSTER are both set; unset one of them"};
    }
    const TlsFiles files = choose_tls_files(flags.tls, variables.tls);
    if (given.cluster.empty() && !given.endpoints.empty()) {
        return destination_at(given.endpoints, files);
    }

    const auto all = read_named_clusters(places.clusters_file, places.home);
    if (!all) return all.error();
    const std::string& name = given.cluster.empty() ? all->default_name : given.cluster;
    if (name.empty()) return local_destination(files, places);
    const auto found = all->by_name.find(name);
    if (found == all->by_name.end()) return no_such_cluster(name, *all, places);
    // The files in the environment variables are ignored, because they may belong to another
    // cluster.
    const NamedCluster& cluster = found->second;
    return destination_at(given.endpoints.empty() ? cluster.endpoints : given.endpoints,
                          choose_tls_files(flags.tls, cluster.tls), name);
}

}  // namespace gavel::cli
