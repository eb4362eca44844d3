#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "alarms/alarm.h"

namespace gavel::tls {
class Keyring;
}

namespace gavel::api {

// The protocols that a port accepts. `prefer` accepts both plaintext and TLS, while a cluster
// migrates.
enum class TlsMode : std::uint8_t { off, prefer, require };

inline std::string_view to_string(TlsMode mode) {
    return mode == TlsMode::off ? "off" : mode == TlsMode::prefer ? "prefer" : "require";
}

// The TLS configuration and usage that a member reports in its status.
struct TlsStatus {
    struct Authority {
        std::string subject{};
        std::string sha256{};
        std::chrono::sys_seconds begins{};
        std::vector<std::string> used_by{};  // It lists recent clients and this member.
    };
    struct Port {
        TlsMode mode{};
        std::vector<std::string> plain{};  // It has clients' addresses or members' names.
        std::vector<Authority> authorities{};
        bool needs_certificate{};
    };
    // The certificate in one file that expires first.
    struct Expiry {
        std::string option{};
        std::string file{};
        std::string subject{};
        std::chrono::sys_seconds ends{};
        bool is_expiring{};  // An alarm has been raised for it.
    };

    Port clients{};
    Port peers{};
    std::chrono::seconds watched{};  // Clients have been tracked for this long.
    std::vector<Expiry> certificates{};
    std::vector<Alarm> alarms{};
};

// A client that uses plaintext where TLS is preferred, or that has presented a certificate.
struct TlsClient {
    std::string authority{};  // This is the CA's SHA-256, or empty for a plaintext client.
    std::string name{};       // This is the certificate's name, or else the client's address.
};

// The TLS options of the client port. The callbacks run on HTTP threads.
struct TlsOptions {
    TlsMode mode{};
    std::shared_ptr<const tls::Keyring> keyring{};
    bool needs_certificate{};  // It applies to every TLS client, except for health probes.

    // It is called at a connection's first request, and once a minute while the connection stays
    // open.
    std::function<void(const TlsClient&)> on_caller{};
    std::function<void(const std::string& address, const std::string& why)> on_failed_handshake{};
    // It is empty if neither port uses TLS.
    std::function<TlsStatus()> status{};
};

}  // namespace gavel::api
