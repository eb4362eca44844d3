#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "api/tls_options.h"
#include "base/result.h"
#include "daemon/wires/recent_callers.h"
#include "daemon/wires/tls_settings.h"
#include "tls/keyring.h"

namespace gavel::daemon {

// The TLS of both ports of a member: it keeps their certificates current, and tells what stands
// between the member and safe wires. Owned by the main thread, which calls tend() and reload(); the
// rest is for any thread. It outlives the node and the server.
class Wires {
public:
    static constexpr std::chrono::milliseconds tend_interval{500};

    static Result<std::unique_ptr<Wires>, ConfigError> open(const TlsSettings& settings);

    bool has_tls() const { return clients_ || peers_; }
    api::TlsOptions for_clients();
    // Null: members speak plain.
    std::shared_ptr<const tls::Keyring> for_peers() const { return peers_; }
    void set_plain_members(std::vector<std::string> names);

    // Takes over files that have changed, and logs new alarms.
    void tend() { renew(tls::Keyring::When::once_settled); }
    void reload(const TlsSettings& settings);

private:
    explicit Wires(TlsSettings settings) : settings_(std::move(settings)) {}

    void renew(tls::Keyring::When when);
    void look_at_files();
    api::TlsStatus status();
    void on_failed_handshake(const std::string& address, const std::string& why);

    const TlsSettings settings_;  // As at the start.
    std::shared_ptr<tls::Keyring> peers_{};
    std::shared_ptr<tls::Keyring> clients_{};
    std::set<std::string> logged_alarms_{};
    std::chrono::steady_clock::time_point looked_at_{};
    std::string troubles_{};  // Of the keyrings, at that look.

    std::mutex mutex_;  // Guards the rest.
    api::TlsStatus of_files_{};
    RecentCallers callers_{};
    std::vector<std::string> plain_members_{};
    std::chrono::steady_clock::time_point warns_from_{};
};

// For the one request of a newcomer. It shows the member's certificate.
Result<std::shared_ptr<tls::Keyring>, ConfigError> keyring_to_join(const TlsSettings& settings);

}  // namespace gavel::daemon
