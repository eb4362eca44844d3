#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/address.h"

// These functions read the keys of another service for `gavel import`.
namespace gavel::cli {

struct SourceKey {
    std::string name{};  // This is the name in the source.
    std::string value{};
    std::uint64_t flags{};
    bool is_ephemeral{};  // The key belongs to a session or a lease.
    bool is_denied{};     // The source denied read access.
};
using SourceKeys = std::vector<SourceKey>;

struct Source {
    SourceKeys keys{};
    std::string doubt{};  // This says why data may be missing, and how to get all of it.
};

// Reads the keys whose names begin with `prefix` from the Consul agent at `url`. The token and the
// TLS files come from the environment variables of Consul's own command line.
Source read_consul_agent(const std::string& url, const std::string& prefix);
// Reads the output of `consul kv export` or of GET /v1/kv/?recurse.
SourceKeys read_consul_export(const std::string& path);
// Reads the output of `etcdctl get --prefix "" -w json`.
SourceKeys read_etcd_export(const std::string& path);

struct ZooKeeperAddress {
    std::vector<Address> servers{};
    std::string chroot{};  // It is empty, or a path with a leading slash and no trailing slash.
};
// Parses a ZooKeeper connection string: HOST[:PORT][,HOST[:PORT]...][/CHROOT].
ZooKeeperAddress parse_zookeeper_address(const std::string& text);

// Reads the znode at `root` and all its descendants, except empty ones that only contain others. It
// uses the first server in `address` that accepts a session. All paths are relative to the chroot.
SourceKeys read_zookeeper(const std::string& address, const std::string& root);

}  // namespace gavel::cli
