#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "cli/arguments/complaint.h"

// What `gavel import` reads of another service.
namespace gavel::cli {

struct ForeignKey {
    std::string name{};  // As it is there.
    std::string value{};
    std::uint64_t flags{};
    bool is_ephemeral{};  // It belongs to a client that runs.
    bool is_denied{};     // It may not be read.
};
using ForeignKeys = Result<std::vector<ForeignKey>, Complaint>;

// Of `consul kv export`, or of GET /v1/kv/?recurse.
ForeignKeys read_consul_export(const std::string& path);
// Of `etcdctl get --prefix "" -w json`.
ForeignKeys read_etcd_export(const std::string& path);

struct ZooKeeperAddress {
    std::vector<Address> servers{};
    std::string chroot{};  // Either empty, or a path with a leading slash and no trailing slash.
};
// Parses a ZooKeeper connection string: HOST[:PORT][,HOST[:PORT]...][/CHROOT].
Result<ZooKeeperAddress, Complaint> parse_zookeeper_address(const std::string& text);

// The znode at `root` and all below it, but for empty ones that only hold others. It reads from the
// first server in `address` that accepts a session. All paths are relative to the chroot.
ForeignKeys read_zookeeper(const std::string& address, const std::string& root);

}  // namespace gavel::cli
