#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/tls_options.h"
#include "base/result.h"
#include "daemon/config/security_options.h"
#include "daemon/peers/peer_options.h"
#include "daemon/tls/credential_checks.h"
#include "tls/keyring.h"

namespace gavel::daemon {

// Remembers which clients have recently used plaintext, and which CA issued the certificates of the
// others. This shows who would be disconnected by the next step of a migration. It is pure, and
// owned by TlsManager.
class RecentClients {
public:
    using Time = std::chrono::steady_clock::time_point;
    static constexpr std::chrono::minutes retention{10};
    // The limit applies to each CA, and to plaintext clients.
    static constexpr std::size_t names_max = 16;

    void record(const api::TlsClient& caller, Time now) {
        auto& names = seen_[caller.authority];
        names[caller.name] = now;
        if (names.size() > names_max) {
            names.erase(std::ranges::min_element(names, {}, &Names::value_type::second));
        }
    }

    // `authority` has the meaning of the field that record() receives: it is empty for plaintext.
    std::vector<std::string> names_of(const std::string& authority, Time now) {
        for (auto& [each, names] : seen_) {
            std::erase_if(names, [&](const auto& one) { return now - one.second >= retention; });
        }
        std::erase_if(seen_, [](const auto& one) { return one.second.empty(); });
        std::vector<std::string> found;
        if (const auto names = seen_.find(authority); names != seen_.end()) {
            for (const auto& [name, when] : names->second) found.push_back(name);
        }
        return found;
    }

private:
    using Names = std::map<std::string, Time>;
    std::map<std::string, Names> seen_{};
};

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
    // Returns null if the clients use plaintext.
    std::shared_ptr<tls::Keyring> client_keyring() const { return clients_; }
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
    std::vector<Alarm> refresh_status();  // Returns the alarms about the files.
    api::TlsStatus status();
    void on_failed_handshake(const std::string& address, const std::string& why);

    const TlsConfig config_;  // A reload does not change this.
    const std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
    std::shared_ptr<tls::Keyring> peers_{};
    std::shared_ptr<tls::Keyring> clients_{};
    std::vector<Alarm> logged_alarms_{};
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
