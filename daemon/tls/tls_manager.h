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
#include "daemon/tls/tls_config.h"
#include "tls/keyring.h"

namespace gavel::daemon {

// Manages TLS for both ports of a member: it keeps their certificates current, and reports their
// status and alarms. The main thread owns it and calls poll() and reload(); any thread may call the
// rest. It outlives the node and the server.
class TlsManager {
public:
    static constexpr std::chrono::milliseconds poll_interval{500};

    static Result<std::unique_ptr<TlsManager>, ConfigError> open(const TlsConfig& config);

    bool has_tls() const { return clients_ || peers_; }
    api::TlsOptions for_clients();
    // Returns null if the members use plaintext.
    std::shared_ptr<const tls::Keyring> for_peers() const { return peers_; }
    void update_members(std::vector<std::string> plain, MemberNames own);

    // Loads files that have changed, and logs new alarms.
    void poll() { renew(tls::Keyring::When::once_settled); }
    void reload(const TlsConfig& config);

private:
    explicit TlsManager(TlsConfig config) : config_(std::move(config)) {}

    std::optional<ConfigError> validate_peer_credentials(const tls::Credentials& credentials);
    std::optional<ConfigError> validate_client_credentials(const tls::Credentials& credentials);
    std::optional<ConfigError> validate_renewal(const PortCredentials& next) const;
    PortCredentials active() const;
    std::string own_name_mismatch(const tls::Credentials& peers);
    void add_own_certificate_status(api::TlsStatus& status);
    void renew(tls::Keyring::When when);
    void refresh_status();
    api::TlsStatus status();
    void on_failed_handshake(const std::string& address, const std::string& why);

    const TlsConfig config_;  // A reload does not change this.
    const std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
    std::shared_ptr<tls::Keyring> peers_{};
    std::shared_ptr<tls::Keyring> clients_{};
    std::vector<Alarm> logged_alarms_{};
    std::chrono::steady_clock::time_point refreshed_at_{};
    // This has the errors of the keyrings and of the member's own names at the last refresh.
    std::string errors_{};
    bool awaits_restart_{};

    std::mutex mutex_;  // This guards the members below.
    api::TlsStatus file_status_{};
    RecentClients recent_clients_{};
    std::vector<std::string> plain_members_{};
    MemberNames own_names_{};
    std::chrono::steady_clock::time_point next_warning_at_{};
};

// Returns why the other members would reject a joining member with these names once it is
// registered.
std::optional<ConfigError> check_own_certificate(const TlsConfig& config, const MemberNames& own);

// Opens the keyring for a joining member's request, which presents the member's certificate.
Result<std::shared_ptr<tls::Keyring>, ConfigError> open_join_keyring(const TlsConfig& config);

}  // namespace gavel::daemon
