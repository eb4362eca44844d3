#include "daemon/tls/tls_manager.h"

#include <sys/prctl.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "base/text_format.h"
#include "daemon/logging/alarm_log.h"
#include "daemon/logging/log.h"
#include "daemon/tls/credential_checks.h"

namespace gavel::daemon {
namespace {

constexpr std::size_t authorities_shown_max = 16;
// Warnings are limited, because any client can make a handshake fail.
constexpr std::chrono::seconds warning_interval{10};

constexpr auto ignore_dates = tls::TrustStore::DateCheck::ignore;

tls::Setup setup_for_clients(const TlsConfig& config) {
    const PortTls& port = config.clients;
    return {.certificate = {"--tls-cert", port.certificate},
            .key = {"--tls-key", port.key},
            .authorities = {"--tls-client-ca", port.authorities},
            .revocations = {"--tls-client-crl", port.revocations},
            .rules = {.party = tls::Party::client}};
}

tls::Setup setup_for_peers(const TlsConfig& config) {
    const PortTls& port = config.peers;
    return {.certificate = {"--peer-cert", port.certificate},
            .key = {"--peer-key", port.key},
            .authorities = {"--peer-ca", port.authorities},
            .revocations = {"--peer-crl", port.revocations},
            .rules = {.party = tls::Party::member,
                      .names = config.peer_names,
                      .grace = std::chrono::ceil<std::chrono::seconds>(config.peer_grace)}};
}

std::vector<api::TlsStatus::Authority> authorities_of(const tls::Credentials& credentials) {
    std::vector<api::TlsStatus::Authority> shown;
    if (!credentials.trust) return shown;
    for (const tls::Certificate& each : credentials.trust->authorities()) {
        const std::string sha256 = each.sha256();
        if (std::ranges::count(shown, sha256, &api::TlsStatus::Authority::sha256) > 0) continue;
        if (shown.size() < authorities_shown_max)
            shown.push_back({each.subject(), sha256, each.validity().begins});
    }
    return shown;
}

Alarm plaintext_alarm(const std::string& option, const std::vector<std::string>& plain) {
    const std::string who = join_list(plain);
    if (who.empty()) return make_alarm(AlarmCode::plaintext_allowed, {{"option", option}});
    return make_alarm(AlarmCode::plaintext_in_use, {{"option", option}, {"sources", who}});
}

bool has_same_files(const PortTls& before, const PortTls& after) {
    return before.certificate.empty() == after.certificate.empty() &&
           before.authorities.empty() == after.authorities.empty();
}

// Open connections and the advertised address depend on these options.
bool tls_needs_restart(const TlsConfig& before, const TlsConfig& after) {
    return before.clients.mode() != after.clients.mode() ||
           before.peers.mode() != after.peers.mode() ||
           before.needs_certificate() != after.needs_certificate() ||
           before.clients.authorities.empty() != after.clients.authorities.empty();
}

}  // namespace

Result<std::unique_ptr<TlsManager>, ConfigError> TlsManager::open(const TlsConfig& config) {
    std::unique_ptr<TlsManager> tls_manager(new TlsManager(config));
    TlsManager& manager = *tls_manager;
    const bool has_clients = config.clients.mode() != api::TlsMode::off;
    const bool has_peers = config.peers.mode() != api::TlsMode::off;
    // A core dump would contain the private keys.
    if (has_clients || has_peers) ::prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
    if (has_peers) {
        const auto validate = std::bind_front(&TlsManager::validate_peer_credentials, &manager);
        const auto keyring =
            tls::Keyring::open({.setup = setup_for_peers(config), .validate = validate});
        if (!keyring) return keyring.error();
        tls_manager->peers_ = *keyring;
    }
    if (has_clients) {
        const auto validate = std::bind_front(&TlsManager::validate_client_credentials, &manager);
        const auto keyring =
            tls::Keyring::open({.setup = setup_for_clients(config), .validate = validate});
        if (!keyring) return keyring.error();
        tls_manager->clients_ = *keyring;
    }
    // A list may belong to a CA of the other port, so it can be checked only now.
    if (auto rejection = check_list_signatures(manager.active(), {})) return *std::move(rejection);
    // A joining member presents its member certificate at the client port.
    if (has_clients && has_peers) tls::Keyring::pair(tls_manager->clients_, tls_manager->peers_);
    tls_manager->refresh_status();
    return tls_manager;
}

std::optional<ConfigError> TlsManager::validate_peer_credentials(
    const tls::Credentials& credentials) {
    PortCredentials next = active();
    next.peers = std::make_shared<tls::Credentials>(credentials);
    if (!peers_) return check_member_certificate(next, {});
    if (auto rejection = validate_renewal(next)) return rejection;
    // Open connections would hide an unusable certificate until the members restart, possibly all
    // at once.
    const auto old = peers_->credentials();
    if (credentials.key_pair == old->key_pair) return std::nullopt;
    const tls::File& file = credentials.setup.certificate;
    const std::string mismatch = own_name_mismatch(credentials);
    if (!mismatch.empty() && own_name_mismatch(*old).empty()) return file_error(file, mismatch);
    const tls::Chain& chain = credentials.key_pair->chain;
    if (next.revokes(chain) || active().revokes(chain)) {
        return file_error(file, tls::revoked().what);
    }
    return std::nullopt;
}

std::optional<ConfigError> TlsManager::validate_client_credentials(
    const tls::Credentials& credentials) {
    PortCredentials next = active();
    next.clients = std::make_shared<tls::Credentials>(credentials);
    if (!clients_) {
        if (auto rejection = check_client_ca_separation(next)) return rejection;
        return check_member_certificate(next, {});
    }
    if (auto rejection = validate_renewal(next)) return rejection;
    const auto old = clients_->credentials();
    if (credentials.key_pair == old->key_pair) return std::nullopt;
    const tls::File& file = credentials.setup.certificate;
    const tls::Chain& chain = credentials.key_pair->chain;
    if (next.revokes(chain)) return file_error(file, tls::revoked().what);
    const tls::Certificate& before = old->key_pair->chain.front();
    // Any other certificate is better than an expired one.
    if (!before.validity().covers(tls::date_now())) return std::nullopt;
    const std::string& host = config_.advertised_host;
    if (before.matches_host(host) && !chain.front().matches_host(host)) {
        return file_error(file, "does not name " + host + ", the host in --advertise");
    }
    // The CAs that clients trust are unknown, unless the member uses this certificate on both
    // ports.
    if (!next.peers || file.path != next.peers->setup.certificate.path) return std::nullopt;
    const auto as_member = std::make_shared<tls::Credentials>(*next.peers);
    as_member->key_pair = credentials.key_pair;
    as_member->setup.certificate = file;
    const std::string mismatch = own_name_mismatch(*as_member);
    if (!mismatch.empty() && own_name_mismatch(*next.peers).empty())
        return file_error(file, mismatch);
    return check_member_certificate({.clients = next.clients, .peers = as_member}, active());
}

std::optional<ConfigError> TlsManager::validate_renewal(const PortCredentials& next) const {
    if (auto rejection = check_client_ca_separation(next)) return rejection;
    if (auto rejection = check_member_certificate(next, active())) return rejection;
    return check_list_signatures(next, active());
}

PortCredentials TlsManager::active() const {
    return {.clients = clients_ ? clients_->credentials() : nullptr,
            .peers = peers_ ? peers_->credentials() : nullptr};
}

std::string TlsManager::own_name_mismatch(const tls::Credentials& peers) {
    const std::lock_guard lock(mutex_);
    return own_names_.describe_mismatch(peers.key_pair->chain.front());
}

void TlsManager::add_own_certificate_status(api::TlsStatus& status) {
    const auto peers = peers_->credentials();
    const auto result = peers_->verify(peers->key_pair->chain, ignore_dates);
    const std::string fault = result ? own_name_mismatch(*peers) : result.error().what;
    if (!fault.empty()) {
        status.alarms.push_back(
            make_alarm(AlarmCode::peer_certificate_invalid,
                       {{"reason", peers->setup.certificate.path + ' ' + fault}}));
    }
    for (auto& authority : status.peers.authorities) {
        if (result && authority.sha256 == result->sha256()) {
            authority.used_by = {peers->key_pair->chain.front().display_name()};
        }
    }
}

api::TlsOptions TlsManager::for_clients() {
    if (!has_tls()) return {};
    return {.mode = config_.clients.mode(),
            .keyring = clients_,
            .needs_certificate = config_.needs_certificate(),
            .on_caller =
                [this](const api::TlsClient& caller) {
                    const std::lock_guard lock(mutex_);
                    recent_clients_.record(caller, std::chrono::steady_clock::now());
                },
            .on_failed_handshake = std::bind_front(&TlsManager::on_failed_handshake, this),
            .status = [this] { return status(); }};
}

void TlsManager::update_members(std::vector<std::string> plain, MemberNames own) {
    const std::lock_guard lock(mutex_);
    plain_members_ = std::move(plain);
    own_names_ = std::move(own);
}

void TlsManager::reload(const TlsConfig& config) {
    awaits_restart_ = tls_needs_restart(config_, config);
    if (peers_ && has_same_files(config_.peers, config.peers)) {
        peers_->set_setup(setup_for_peers(config));
    }
    if (clients_ && has_same_files(config_.clients, config.clients)) {
        clients_->set_setup(setup_for_clients(config));
    }
    renew(tls::Keyring::When::at_once);
}

void TlsManager::renew(tls::Keyring::When when) {
    for (const auto& [port, keyring] : {std::pair("peers", peers_), {"clients", clients_}}) {
        if (keyring && keyring->renew(when))
            log::write(log::certificates_reloaded, {{"port", port}});
    }

    const std::vector<Alarm> alarms = refresh_status();
    std::vector<Alarm> logged = std::exchange(logged_alarms_, alarms);
    for (const Alarm& alarm : logged) {
        if (std::ranges::count(alarms, alarm) == 0) log_alarm_cleared(alarm);
    }
    for (const Alarm& alarm : alarms) {
        if (std::ranges::count(logged, alarm) == 0) log_alarm_raised(logged.emplace_back(alarm));
    }
}

std::vector<Alarm> TlsManager::refresh_status() {
    api::TlsStatus status{.clients = {.mode = config_.clients.mode()},
                          .peers = {.mode = config_.peers.mode()}};
    status.clients.needs_certificate = clients_ && config_.needs_certificate();
    status.peers.needs_certificate = peers_ != nullptr;
    for (const auto& [port, keyring] :
         {std::pair(&status.clients, clients_), {&status.peers, peers_}}) {
        if (!keyring) continue;
        const auto credentials = keyring->credentials();
        port->authorities = authorities_of(*credentials);
        add_expiry_status(*credentials, tls::date_now(), status);
        if (const std::string error = keyring->reload_error(); !error.empty()) {
            status.alarms.push_back(make_alarm(AlarmCode::tls_reload_failed, {{"reason", error}}));
        }
    }
    if (peers_) add_own_certificate_status(status);
    for (const std::string& file : files_with_untrusted_lists(active())) {
        status.alarms.push_back(make_alarm(AlarmCode::crl_untrusted, {{"file", file}}));
    }
    if (awaits_restart_) status.alarms.push_back(make_alarm(AlarmCode::tls_restart_required));
    const std::lock_guard lock(mutex_);
    file_status_ = std::move(status);
    return file_status_.alarms;
}

api::TlsStatus TlsManager::status() {
    const auto now = std::chrono::steady_clock::now();
    const std::lock_guard lock(mutex_);
    api::TlsStatus status = file_status_;
    status.watched = std::min<std::chrono::seconds>(
        std::chrono::floor<std::chrono::seconds>(now - started_at_), RecentClients::retention);
    // A client may present a member's certificate.
    for (auto* port : {&status.clients, &status.peers}) {
        for (auto& each : port->authorities) {
            std::ranges::copy(recent_clients_.names_of(each.sha256, now),
                              back_inserter(each.used_by));
        }
    }
    if (status.clients.mode == api::TlsMode::prefer) {
        status.clients.plain = recent_clients_.names_of({}, now);
        status.alarms.push_back(plaintext_alarm("--tls", status.clients.plain));
    }
    if (status.peers.mode == api::TlsMode::prefer) {
        status.peers.plain = plain_members_;
        status.alarms.push_back(plaintext_alarm("--peer-tls", status.peers.plain));
    }
    return status;
}

void TlsManager::on_failed_handshake(const std::string& address, const std::string& why) {
    const auto now = std::chrono::steady_clock::now();
    const std::lock_guard lock(mutex_);
    const bool warns = now >= next_warning_at_;
    if (warns) next_warning_at_ = now + warning_interval;
    log::write_at(warns ? log::Level::warning : log::Level::debug, log::client_tls_failed,
                  {{"address", address}, {"reason", why}});
}

std::optional<ConfigError> check_own_certificate(const TlsConfig& config, const MemberNames& own) {
    if (config.peers.mode() != api::TlsMode::require) return std::nullopt;
    const tls::LoadedFiles files(setup_for_peers(config));
    const auto key_pair = files.key_pair();
    if (!key_pair) return key_pair.error();
    const std::string mismatch = own.describe_mismatch((*key_pair)->chain.front());
    if (mismatch.empty()) return std::nullopt;
    return file_error(files.setup().certificate, mismatch);
}

Result<std::shared_ptr<tls::Keyring>, ConfigError> open_join_keyring(const TlsConfig& config) {
    tls::Setup setup =
        config.peers.mode() == api::TlsMode::off ? tls::Setup{} : setup_for_peers(config);
    if (!config.join_authorities.empty()) {
        setup.authorities = {"--join-ca", config.join_authorities};
        setup.revocations = {};
    }
    setup.rules = {.party = tls::Party::server};
    return tls::Keyring::open({.setup = std::move(setup)});
}

}  // namespace gavel::daemon
