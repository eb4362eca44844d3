#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "cli/common/complaint.h"

namespace gavel::cli {

class ClusterView;
class Credentials;

// Where one member listens for clients.
struct Endpoint {
    std::string host{};
    std::string port{};
    bool is_secure{};
    std::shared_ptr<Credentials> credentials{};
    // The path of a Unix socket. Host and port then only fill the Host field.
    std::string socket{};
    // A member on another machine has named it: if it is on loopback, then on that machine's.
    bool is_hearsay{};
    std::string traceparent{};   // Goes with each request. Empty: none.
    bool offers_sign_in = true;  // The Consul API does not.
    // Without a view, a client accepts any cluster and uses only the endpoints that it was given.
    std::shared_ptr<ClusterView> cluster{};
    bool is_discovered{};  // The cluster has advertised it, and the user has not configured it.

    bool is_socket() const { return !socket.empty(); }
    bool is_on_this_machine() const { return is_socket() || is_loopback(address()); }

    // As a person would type it: "http://127.0.0.1:7400".
    std::string url() const;
    // For the Host header.
    std::string authority() const;
    Address address() const { return {host, static_cast<std::uint16_t>(std::stoi(port))}; }

    bool is_at(const Endpoint& other) const {
        return socket == other.socket && address() == other.address();
    }
    bool operator==(const Endpoint& other) const {
        return socket == other.socket && same_host(host, other.host) && port == other.port &&
               is_secure == other.is_secure;
    }
};

inline constexpr std::string_view default_endpoint = "http://127.0.0.1:7400";

// "http://host:port", "host:port", "https://[::1]:7400", "unix:/path". The port may be left out
// (7400). `is_secure`: of one without a scheme.
Result<Endpoint, Complaint> parse_endpoint(std::string_view text, bool is_secure = false);

// Whether both are endpoints, and differ at most by their schemes.
bool same_place(std::string_view one, std::string_view other);

// The entries of a list with commas, without the blanks that people put around them.
std::vector<std::string> split_endpoints(std::string_view list);

}  // namespace gavel::cli
