#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"

namespace gavel::cli {

// A member for which `gavel init` or `gavel member init` writes a folder.
struct PlannedMember {
    std::string name{};
    std::string host{};  // It has the form that a certificate stores.
    std::uint16_t client_port = 7400;
    std::uint16_t peer_port = 7500;

    Address client_address() const { return {host, client_port}; }
    Address peer_address() const { return {host, peer_port}; }
    std::string url() const { return "https://" + to_string(client_address()); }

    bool operator==(const PlannedMember&) const = default;
};

// Parses NAME=HOST or NAME=HOST:CLIENT-PORT:PEER-PORT.
PlannedMember parse_planned_member(std::string_view entry);

// Parses the initial members of a cluster.
std::vector<PlannedMember> parse_planned_members(const std::vector<std::string>& entries);

}  // namespace gavel::cli
