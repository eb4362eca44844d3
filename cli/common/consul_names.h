#pragma once

#include <string>
#include <string_view>

// These functions recognise key names that only the Consul API can write (docs/consul.md).
namespace gavel::cli {

// The Consul API redirects such a path, so the key must be written in a transaction.
inline bool has_empty_or_dot_segment(std::string_view name) {
    const std::string path = '/' + std::string(name) + (name.ends_with('/') ? "" : "/");
    return path.find("//") != std::string::npos || path.find("/./") != std::string::npos ||
           path.find("/../") != std::string::npos;
}

inline bool is_consul_only_name(std::string_view name) {
    return name.ends_with('/') || has_empty_or_dot_segment(name);
}

}  // namespace gavel::cli
