#pragma once

#include <cstdint>
#include <string>

namespace gavel::persistence {

// Who a data directory belongs to. Made once, when the directory is.
struct Identity {
    std::string cluster_id{};  // Hexadecimal.
    std::string name{};
    std::uint16_t member{};
    std::uint64_t incarnation{};  // Random: tells a wiped and re-made directory from this one.
    std::uint64_t alpha{};
    std::uint64_t format_level{};   // Its first mark.
    std::string initial_cluster{};  // As given at bootstrap, sorted: name=host:port,…
    std::string peer_address{};     // Where the others reached it then.
    // Of a member that joined later: where others were then, number=host:port,…; else empty.
    std::string contacts{};
    bool operator==(const Identity&) const = default;
};

}  // namespace gavel::persistence
