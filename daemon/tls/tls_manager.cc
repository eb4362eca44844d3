#include "daemon/tls/tls_manager.h"

#include <sys/prctl.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "daemon/logging/alarm_log.h"
#include "daemon/logging/log.h"
#include "daemon/tls/certificate_expiry.h"
#include "daemon/tls/credential_checks.h"

namespace gavel::daemon {
namespace {

constexpr std::size_t authorities_shown_max = 16;
constexpr std::chrono::seconds look_interval{5};      // At the dates.
constexpr std::chrono::seconds warning_interval{10};  // Anybody can make a handshake fail.

constexpr auto undated = tls::Trust::Dates::are_ignored;

tls::Setup setup_for_clients(const TlsSettings& settings) {
    const PortTls& port = settings.clients;
    return {.certificate = {"--tls-cert", port.certificate},
            .key = {"--tls-key", port.key},
            .authorities = {"--tls-client-ca", port.authorities},
            .revocations = {"--tls-client-crl", port.revocations},
            .rules = {.party = tls::Party::client}};
}

tls::Setup setup_for_peers(const TlsSettings& settings) {
    const PortTls& port = settings.peers;
    return {.certificate = {"--peer-cert", port.certificate},
            .key = {"--peer-key", port.key},
            .authorities = {"--peer-ca", port.authorities},
            .revocations = {"--peer-crl", port.revocations},
            .rules = {.party = tls::Party::member,
                      .names = settings.peer_names,
                      .grace = std::chrono::ceil<std::chrono::seconds>(settings.peer_grace)}};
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

Alarm alarm_of_plain(const std::string& option, const std::vector<std::string>& plain) {
    std::string who;
    for (const std::string& each : plain) who += (who.empty() ? "" : ", ") + each;
    if (who.empty()) return make_alarm(AlarmCode::plaintext_allowed, {{"option", option}});
    return make_alarm(AlarmCode::plaintext_in_use, {{"option", option}, {"sources", who}});
}

bool has_same_parts(const PortTls& before, const PortTls& after) {
    return before.certificate.empty() == after.certificate.empty() &&
           before.authorities.empty() == after.authorities.empty();
}

// What connections, and the address that the others are told, were made with.
bool needs_a_restart(const TlsSettings& before, const TlsSettings& after) {
    return before.clients.mode() != after.clients.mode() ||
           before.peers.mode() != after.peers.mode() ||
           before.needs_certificate() != after.needs_certificate() ||
           before.clients.authorities.empty() != after.clients.authorities.empty();
}

}  // namespace

Result<std::unique_ptr<Wires>, ConfigError> Wires::open(const TlsSettings& settings) {
    std::unique_ptr<Wires> wires(new Wires(settings));
    Wires& made = *wires;
    const bool has_clients = settings.clients.mode() != api::TlsMode::off;
    const bool has_peers = settings.peers.mode() != api::TlsMode::off;
    // A core dump would hold the keys.
    if (has_clients || has_peers) ::prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
    if (has_peers) {
        const auto veto = std::bind_front(&Wires::veto_for_peers, &made);
        const auto keyring = tls::Keyring::open({.setup = setup_for_peers(settings), .veto = veto});
        if (!keyring) return keyring.error();
        wires->peers_ = *keyring;
    }
    if (has_clients) {
        const auto veto = std::bind_front(&Wires::veto_for_clients, &made);
        const auto keyring =
            tls::Keyring::open({.setup = setup_for_clients(settings), .veto = veto});
        if (!keyring) return keyring.error();
        wires->clients_ = *keyring;
    }
    // A list may be of a CA at the other port, so only now can it be judged.
    if (auto against = brings_a_forged_list(made.in_force(), {})) return *std::move(against);
    // A newcomer asks to join with its certificate of a member.
    if (has_clients && has_peers) tls::Keyring::pair(wires->clients_, wires->peers_);
    wires->look_at_files();
    return wires;
}

std::optional<ConfigError> Wires::veto_for_peers(const tls::Credentials& credentials) {
    Ports next = in_force();
    next.peers = std::make_shared<tls::Credentials>(credentials);
    if (!peers_) return passes_for_no_member(next, {});
    if (auto against = veto_for_renewal(next)) return against;
    // Open connections would hide a useless certificate until members restart, all at once.
    const auto old = peers_->credentials();
    if (credentials.proof == old->proof) return std::nullopt;
    const tls::File& file = credentials.setup.certificate;
    const std::string lack = lack_of_own(credentials);
    if (!lack.empty() && lack_of_own(*old).empty()) return trouble_with(file, lack);
    const tls::Chain& chain = credentials.proof->chain;
    if (next.revoke(chain) || in_force().revoke(chain)) {
        return trouble_with(file, tls::revoked().what);
    }
    return std::nullopt;
}

std::optional<ConfigError> Wires::veto_for_clients(const tls::Credentials& credentials) {
    Ports next = in_force();
    next.clients = std::make_shared<tls::Credentials>(credentials);
    if (!clients_) {
        if (auto against = lets_clients_pass_for_members(next)) return against;
        return passes_for_no_member(next, {});
    }
    if (auto against = veto_for_renewal(next)) return against;
    const auto old = clients_->credentials();
    if (credentials.proof == old->proof) return std::nullopt;
    const tls::File& file = credentials.setup.certificate;
    const tls::Chain& chain = credentials.proof->chain;
    if (next.revoke(chain)) return trouble_with(file, tls::revoked().what);
    const tls::Certificate& before = old->proof->chain.front();
    // Any other certificate is better than one that has ended.
    if (!before.validity().covers(tls::date_now())) return std::nullopt;
    const std::string& host = settings_.advertised_host;
    if (before.names_host(host) && !chain.front().names_host(host)) {
        return trouble_with(file, "does not name " + host + ", the host in --advertise");
    }
    // Nothing tells which CAs the clients trust, unless this is the member's one certificate.
    if (!next.peers || file.path != next.peers->setup.certificate.path) return std::nullopt;
    const auto as_member = std::make_shared<tls::Credentials>(*next.peers);
    as_member->proof = credentials.proof;
    as_member->setup.certificate = file;
    const std::string lack = lack_of_own(*as_member);
    if (!lack.empty() && lack_of_own(*next.peers).empty()) return trouble_with(file, lack);
    return passes_for_no_member({.clients = next.clients, .peers = as_member}, in_force());
}

std::optional<ConfigError> Wires::veto_for_renewal(const Ports& next) const {
    if (auto against = lets_clients_pass_for_members(next)) return against;
    if (auto against = passes_for_no_member(next, in_force())) return against;
    return brings_a_forged_list(next, in_force());
}

Ports Wires::in_force() const {
    return {.clients = clients_ ? clients_->credentials() : nullptr,
            .peers = peers_ ? peers_->credentials() : nullptr};
}

std::string Wires::lack_of_own(const tls::Credentials& peers) {
    const std::lock_guard lock(mutex_);
    return own_names_.lack_of(peers.proof->chain.front());
}

void Wires::add_faults_of_own(api::TlsStatus& status) {
    const auto peers = peers_->credentials();
    const auto verdict = peers_->judge(peers->proof->chain, undated);
    const std::string fault = verdict ? lack_of_own(*peers) : verdict.error().what;
    if (!fault.empty()) {
        status.alarms.push_back(
            make_alarm(AlarmCode::peer_certificate_invalid,
                       {{"reason", peers->setup.certificate.path + ' ' + fault}}));
    }
    for (auto& authority : status.peers.authorities) {
        if (verdict && authority.sha256 == verdict->sha256()) {
            authority.used_by = {peers->proof->chain.front().called()};
        }
    }
}

api::TlsOptions Wires::for_clients() {
    if (!has_tls()) return {};
    return {.mode = settings_.clients.mode(),
            .keyring = clients_,
            .needs_certificate = settings_.needs_certificate(),
            .on_caller =
                [this](const api::Caller& caller) {
                    const std::lock_guard lock(mutex_);
                    callers_.note(caller, std::chrono::steady_clock::now());
                },
            .on_failed_handshake = std::bind_front(&Wires::on_failed_handshake, this),
            .status = [this] { return status(); }};
}

void Wires::on_news_of_members(std::vector<std::string> plain, RecordedNames own) {
    const std::lock_guard lock(mutex_);
    plain_members_ = std::move(plain);
    own_names_ = std::move(own);
}

void Wires::reload(const TlsSettings& settings) {
    awaits_restart_ = needs_a_restart(settings_, settings);
    if (peers_ && has_same_parts(settings_.peers, settings.peers)) {
        peers_->set_setup(setup_for_peers(settings));
    }
    if (clients_ && has_same_parts(settings_.clients, settings.clients)) {
        clients_->set_setup(setup_for_clients(settings));
    }
    looked_at_ = {};
    renew(tls::Keyring::When::at_once);
}

void Wires::renew(tls::Keyring::When when) {
    bool is_due = std::chrono::steady_clock::now() - looked_at_ >= look_interval;
    std::string troubles = peers_ ? lack_of_own(*peers_->credentials()) : "";
    for (const auto& [port, keyring] : {std::pair("peers", peers_), {"clients", clients_}}) {
        if (!keyring) continue;
        if (keyring->renew(when)) {
            log::write(log::certificates_reloaded, {{"port", port}});
            is_due = true;
        }
        troubles += keyring->trouble();
    }
    if (std::exchange(troubles_, troubles) != troubles || is_due) look_at_files();

    std::vector<Alarm> alarms;
    {
        const std::lock_guard lock(mutex_);
        alarms = of_files_.alarms;
    }
    std::vector<Alarm> logged = std::exchange(logged_alarms_, alarms);
    for (const Alarm& alarm : logged) {
        if (std::ranges::count(alarms, alarm) == 0) log_alarm_cleared(alarm);
    }
    for (const Alarm& alarm : alarms) {
        if (std::ranges::count(logged, alarm) == 0) log_alarm_raised(logged.emplace_back(alarm));
    }
}

void Wires::look_at_files() {
    looked_at_ = std::chrono::steady_clock::now();
    api::TlsStatus status{.clients = {.mode = settings_.clients.mode()},
                          .peers = {.mode = settings_.peers.mode()}};
    status.clients.needs_certificate = clients_ && settings_.needs_certificate();
    status.peers.needs_certificate = peers_ != nullptr;
    for (const auto& [port, keyring] :
         {std::pair(&status.clients, clients_), {&status.peers, peers_}}) {
        if (!keyring) continue;
        const auto credentials = keyring->credentials();
        port->authorities = authorities_of(*credentials);
        add_endings(*credentials, tls::date_now(), status);
        if (const std::string trouble = keyring->trouble(); !trouble.empty()) {
            status.alarms.push_back(
                make_alarm(AlarmCode::tls_reload_failed, {{"reason", trouble}}));
        }
    }
    if (peers_) add_faults_of_own(status);
    for (const std::string& file : files_with_stray_lists(in_force())) {
        status.alarms.push_back(make_alarm(AlarmCode::crl_untrusted, {{"file", file}}));
    }
    if (awaits_restart_) status.alarms.push_back(make_alarm(AlarmCode::tls_restart_required));
    const std::lock_guard lock(mutex_);
    of_files_ = std::move(status);
}

api::TlsStatus Wires::status() {
    const auto now = std::chrono::steady_clock::now();
    const std::lock_guard lock(mutex_);
    api::TlsStatus status = of_files_;
    status.watched = std::min<std::chrono::seconds>(
        std::chrono::floor<std::chrono::seconds>(now - began_at_), RecentCallers::memory);
    // A client may show the certificate of a member.
    for (auto* port : {&status.clients, &status.peers}) {
        for (auto& each : port->authorities) {
            std::ranges::copy(callers_.of(each.sha256, now), back_inserter(each.used_by));
        }
    }
    if (status.clients.mode == api::TlsMode::prefer) {
        status.clients.plain = callers_.of({}, now);
        status.alarms.push_back(alarm_of_plain("--tls", status.clients.plain));
    }
    if (status.peers.mode == api::TlsMode::prefer) {
        status.peers.plain = plain_members_;
        status.alarms.push_back(alarm_of_plain("--peer-tls", status.peers.plain));
    }
    return status;
}

void Wires::on_failed_handshake(const std::string& address, const std::string& why) {
    const auto now = std::chrono::steady_clock::now();
    const std::lock_guard lock(mutex_);
    const bool warns = now >= warns_from_;
    if (warns) warns_from_ = now + warning_interval;
    log::write_at(warns ? log::Level::warning : log::Level::debug, log::client_tls_failed,
                  {{"address", address}, {"reason", why}});
}

std::optional<ConfigError> check_own_certificate(const TlsSettings& settings,
                                                 const RecordedNames& own) {
    if (settings.peers.mode() != api::TlsMode::require) return std::nullopt;
    const tls::Reading reading(setup_for_peers(settings));
    const auto proof = reading.proof();
    if (!proof) return proof.error();
    const std::string lack = own.lack_of((*proof)->chain.front());
    if (lack.empty()) return std::nullopt;
    return trouble_with(reading.setup().certificate, lack);
}

Result<std::shared_ptr<tls::Keyring>, ConfigError> keyring_to_join(const TlsSettings& settings) {
    tls::Setup setup =
        settings.peers.mode() == api::TlsMode::off ? tls::Setup{} : setup_for_peers(settings);
    if (!settings.join_authorities.empty()) {
        setup.authorities = {"--join-ca", settings.join_authorities};
        setup.revocations = {};
    }
    setup.rules = {.party = tls::Party::server};
    return tls::Keyring::open({.setup = std::move(setup)});
}

}  // namespace gavel::daemon
