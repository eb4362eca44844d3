#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/tls_options.h"
#include "base/result.h"
#include "daemon/peers/peer_tls.h"
#include "daemon/tls/credential_checks.h"
#include "daemon/tls/recent_clients.h"
#include "daemon/config/tls_settings.h"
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
    void on_news_of_members(std::vector<std::string> plain, RecordedNames own);

    // Takes over files that have changed, and logs new alarms.
    void tend() { renew(tls::Keyring::When::once_settled); }
    void reload(const TlsSettings& settings);

private:
    explicit Wires(TlsSettings settings) : settings_(std::move(settings)) {}

    std::optional<ConfigError> veto_for_peers(const tls::Credentials& credentials);
    std::optional<ConfigError> veto_for_clients(const tls::Credentials& credentials);
    std::optional<ConfigError> veto_for_renewal(const Ports& next) const;
    Ports in_force() const;
    std::string lack_of_own(const tls::Credentials& peers);
    void add_faults_of_own(api::TlsStatus& status);
    void renew(tls::Keyring::When when);
    void look_at_files();
    api::TlsStatus status();
    void on_failed_handshake(const std::string& address, const std::string& why);

    const TlsSettings settings_;  // As at the start.
    const std::chrono::steady_clock::time_point began_at_ = std::chrono::steady_clock::now();
    std::shared_ptr<tls::Keyring> peers_{};
    std::shared_ptr<tls::Keyring> clients_{};
    std::vector<Alarm> logged_alarms_{};
    std::chrono::steady_clock::time_point looked_at_{};
    std::string troubles_{};  // Of the keyrings and the member's own names, at that look.
    bool awaits_restart_{};

    std::mutex mutex_;  // Guards the rest.
    api::TlsStatus of_files_{};
    RecentCallers callers_{};
    std::vector<std::string> plain_members_{};
    RecordedNames own_names_{};
    std::chrono::steady_clock::time_point warns_from_{};
};

// Why the others would refuse a newcomer with these names once it is registered.
std::optional<ConfigError> check_own_certificate(const TlsSettings& settings,
                                                 const RecordedNames& own);

// For the one request of a newcomer. It shows the member's certificate.
Result<std::shared_ptr<tls::Keyring>, ConfigError> keyring_to_join(const TlsSettings& settings);

}  // namespace gavel::daemon
