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

// What a port speaks. `prefer` is both plain and TLS, for a cluster on its way.
enum class TlsMode : std::uint8_t { off, prefer, require };

inline std::string_view to_string(TlsMode mode) {
    return mode == TlsMode::off ? "off" : mode == TlsMode::prefer ? "prefer" : "require";
}

// What a member tells of its wires.
struct TlsStatus {
    struct Authority {
        std::string subject{};
        std::string sha256{};
        std::chrono::sys_seconds begins{};
        std::vector<std::string> used_by{};  // Recent clients, and this member.
    };
    struct Port {
        TlsMode mode{};
        std::vector<std::string> plain{};  // Clients by their addresses, members by their names.
        std::vector<Authority> authorities{};
        bool needs_certificate{};
    };
    // Of the certificates in one file, the one that ends first.
    struct Ending {
        std::string option{};
        std::string file{};
        std::string subject{};
        std::chrono::sys_seconds ends{};
        bool is_near{};  // It has its alarm.
    };

    Port clients{};
    Port peers{};
    std::chrono::seconds watched{};  // How far back it knows of clients.
    std::vector<Ending> certificates{};
    std::vector<Alarm> alarms{};
};

// A client that speaks plain where TLS is preferred, or one that has shown a certificate.
struct Caller {
    std::string authority{};  // Its SHA-256. Empty: the client speaks plain.
    std::string name{};       // That of its certificate, else its address.
};

// TLS of the clients' port. The functions are called on HTTP threads.
struct TlsOptions {
    TlsMode mode{};
    std::shared_ptr<const tls::Keyring> keyring{};
    bool needs_certificate{};  // Of every client that speaks TLS, except for probes.

    // At a connection's first request, and once a minute while it stays open.
    std::function<void(const Caller&)> on_caller{};
    std::function<void(const std::string& address, const std::string& why)> on_failed_handshake{};
    // Empty: neither port speaks TLS.
    std::function<TlsStatus()> status{};
};

}  // namespace gavel::api
