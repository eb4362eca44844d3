#include "tls/keyring.h"

#include <openssl/x509_vfy.h>

#include <algorithm>
#include <utility>

#include "base/text_format.h"
#include "tls/context.h"
#include "tls/port_verification.h"

namespace gavel::tls {
namespace {

// Returns 0 for a certificate outside its validity period, 1 within the grace period, and 2 for a
// valid one.
int rank_by_date(const Certificate& certificate, std::chrono::seconds grace) {
    const auto [begins, ends] = certificate.validity();
    const Date now = date_now();
    if (now < begins || now > ends + grace) return 0;
    return now > ends ? 1 : 2;
}

// Returns the certificate whose dates make the new chain worse than the old one, or null. The old
// chain may contain an expired certificate that no handshake needs.
const Certificate* find_worse_by_date(const KeyPair& next, const KeyPair& old,
                                      std::chrono::seconds grace) {
    const auto rank = [grace](const Certificate& each) { return rank_by_date(each, grace); };
    if (rank(next.chain.front()) < rank(old.chain.front())) return &next.chain.front();
    const Certificate& worst = *std::ranges::min_element(next.chain, {}, rank);
    return rank(worst) < rank(*std::ranges::min_element(old.chain, {}, rank)) ? &worst : nullptr;
}

std::string format_date(Date date) { return format_utc(date, "%Y-%m-%dT%H:%M:%SZ"); }

std::string describe_invalid_dates(const Certificate& certificate) {
    const auto [begins, ends] = certificate.validity();
    return "contains the certificate " + certificate.subject() + ", issued by " +
           certificate.issuer() +
           (date_now() < begins ? ", which is not valid until " + format_date(begins)
                                : ", which expired at " + format_date(ends));
}

}  // namespace

Keyring::Keyring(Options options)
    : validate_(std::move(options.validate)), setup_(std::move(options.setup)) {}

void Keyring::pair(const std::shared_ptr<Keyring>& clients, const std::shared_ptr<Keyring>& peers) {
    clients->other_port_ = peers;
    peers->other_port_ = clients;
}

Result<std::shared_ptr<Keyring>, ConfigError> Keyring::open(Options options) {
    const std::shared_ptr<Keyring> keyring(new Keyring(std::move(options)));
    const LoadedFiles files(keyring->setup_);
    const auto first = keyring->combine(files, true, true);
    if (!first) return first.error();
    keyring->key_pair_.active = files.key_pair_fingerprint();
    keyring->trust_.active = files.trust_fingerprint();
    keyring->activate(*first);
    return keyring;
}

std::shared_ptr<const Credentials> Keyring::credentials() const {
    const std::lock_guard lock(mutex_);
    return credentials_;
}

Result<Certificate, ChainError> Keyring::verify(const Chain& chain,
                                                TrustStore::DateCheck dates) const {
    const auto trust = credentials()->trust;
    if (!trust)
        return ChainError{X509_V_ERR_CERT_REJECTED,
                          "is no longer accepted, because no CA is configured"};
    const auto other = other_port_.lock();
    const auto other_trust = other ? other->credentials()->trust : nullptr;
    const auto path = verify_at_port(*trust, other_trust.get(), chain, dates);
    if (!path) return path.error();
    return path->back();
}

std::uint64_t Keyring::trust_changes() const {
    const auto other = other_port_.lock();
    return trust_changes_ + (other ? other->trust_changes_.load() : 0);
}

bool Keyring::renew(When when) {
    const std::lock_guard lock(renewal_mutex_);
    const LoadedFiles files(setup_);
    bool is_settled = true;
    const auto is_new = [&](Fingerprints& part, const std::string& fingerprint) {
        const bool is_unchanged = std::exchange(part.last_read, fingerprint) == fingerprint;
        is_settled = is_settled && (is_unchanged || when == When::at_once);
        return fingerprint != part.active && (is_unchanged || when == When::at_once);
    };
    const bool new_key_pair = is_new(key_pair_, files.key_pair_fingerprint());
    const bool new_trust = is_new(trust_, files.trust_fingerprint());
    std::string error;
    const auto try_activate = [&](bool key_pair, bool trust) {
        const auto combined = combine(files, key_pair, trust);
        if (!combined && error.find(combined.error().what) == std::string::npos) {
            error += (error.empty() ? "" : "; ") + combined.error().what;
        }
        if (!combined) return false;
        if (key_pair) key_pair_.active = key_pair_.last_read;
        if (trust) trust_.active = trust_.last_read;
        activate(*combined);
        return true;
    };
    bool is_renewed = (new_key_pair || new_trust) && try_activate(new_key_pair, new_trust);
    if (!is_renewed && new_key_pair && new_trust)
        is_renewed = try_activate(false, true) || try_activate(true, false);
    if (is_settled) set_reload_error(std::move(error));
    return is_renewed;
}

Result<std::shared_ptr<const Credentials>, ConfigError> Keyring::combine(const LoadedFiles& files,
                                                                         bool new_key_pair,
                                                                         bool new_trust) const {
    Credentials next = *credentials();
    const Setup& wanted = files.setup();
    next.setup.rules.party = wanted.rules.party;
    if (new_key_pair) {
        const auto key_pair = files.key_pair();
        if (!key_pair) return key_pair.error();
        if (*key_pair && next.key_pair) {
            const auto* worse =
                find_worse_by_date(**key_pair, *next.key_pair, next.setup.rules.grace);
            if (worse != nullptr)
                return file_error(wanted.certificate, describe_invalid_dates(*worse));
        }
        next.key_pair = *key_pair;
        next.setup.certificate = wanted.certificate;
        next.setup.key = wanted.key;
    }
    if (new_trust) {
        const auto trust = files.trust();
        if (!trust) return trust.error();
        next.trust = *trust;
        next.setup.authorities = wanted.authorities;
        next.setup.revocations = wanted.revocations;
        next.setup.rules = wanted.rules;
    }
    const auto context = make_context(wanted.rules.party, next.key_pair.get(), next.trust.get(),
                                      next.setup.certificate);
    if (!context) return context.error();
    next.context = *context;
    if (auto rejection = validate_ ? validate_(next) : std::nullopt) return *std::move(rejection);
    if (new_key_pair && wanted.rules.party != Party::server) {
        const auto failure = test_handshake(next.context.get());
        if (failure) return file_error(wanted.certificate, failure->what);
    }
    return std::make_shared<const Credentials>(std::move(next));
}

void Keyring::activate(std::shared_ptr<const Credentials> credentials) {
    const std::lock_guard lock(mutex_);
    if (credentials->trust != credentials_->trust) ++trust_changes_;
    credentials_ = std::move(credentials);
}

void Keyring::set_setup(Setup setup) {
    const std::lock_guard lock(renewal_mutex_);
    setup_ = std::move(setup);
}

void Keyring::set_reload_error(std::string error) {
    const std::lock_guard lock(mutex_);
    reload_error_ = std::move(error);
}

std::string Keyring::reload_error() const {
    const std::lock_guard lock(mutex_);
    return reload_error_;
}

}  // namespace gavel::tls
