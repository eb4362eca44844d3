#include "tls/keyring.h"

#include <openssl/x509_vfy.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include "tls/context.h"
#include "tls/port_verification.h"

namespace gavel::tls {
namespace {

// Higher is better: out of its dates, within the grace, current.
int worth_by_date(const Certificate& certificate, std::chrono::seconds grace) {
    const auto [begins, ends] = certificate.validity();
    const Date now = date_now();
    if (now < begins || now > ends + grace) return 0;
    return now > ends ? 1 : 2;
}

// Returns the certificate that makes the new chain worse than the old one by its dates, or null.
// An old chain may carry an expired certificate that nobody needs.
const Certificate* find_worse_by_date(const Proof& next, const Proof& old,
                                      std::chrono::seconds grace) {
    const auto worth = [grace](const Certificate& each) { return worth_by_date(each, grace); };
    if (worth(next.chain.front()) < worth(old.chain.front())) return &next.chain.front();
    const Certificate& worst = *std::ranges::min_element(next.chain, {}, worth);
    return worth(worst) < worth(*std::ranges::min_element(old.chain, {}, worth)) ? &worst : nullptr;
}

std::string format_date(Date date) {
    const std::time_t seconds = date.time_since_epoch().count();
    std::tm fields{};
    ::gmtime_r(&seconds, &fields);
    std::array<char, 32> text{};
    return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &fields)};
}

std::string describe_invalid_dates(const Certificate& certificate) {
    const auto [begins, ends] = certificate.validity();
    return "contains the certificate " + certificate.subject() + ", issued by " +
           certificate.issuer() +
           (date_now() < begins ? ", which is not valid until " + format_date(begins)
                                : ", which expired at " + format_date(ends));
}

}  // namespace

Keyring::Keyring(Options options)
    : veto_(std::move(options.veto)), setup_(std::move(options.setup)) {}

void Keyring::pair(const std::shared_ptr<Keyring>& clients, const std::shared_ptr<Keyring>& peers) {
    clients->other_port_ = peers;
    peers->other_port_ = clients;
}

Result<std::shared_ptr<Keyring>, ConfigError> Keyring::open(Options options) {
    const std::shared_ptr<Keyring> keyring(new Keyring(std::move(options)));
    const Reading reading(keyring->setup_);
    const auto first = keyring->combine(reading, true, true);
    if (!first) return first.error();
    keyring->proof_.in_force = reading.mark_of_proof();
    keyring->trust_.in_force = reading.mark_of_trust();
    keyring->put_in_force(*first);
    return keyring;
}

std::shared_ptr<const Credentials> Keyring::credentials() const {
    const std::lock_guard lock(mutex_);
    return credentials_;
}

Result<Certificate, Distrust> Keyring::judge(const Chain& chain, Trust::Dates dates) const {
    const auto trust = credentials()->trust;
    if (!trust)
        return Distrust{X509_V_ERR_CERT_REJECTED,
                        "is no longer accepted, because no CA is configured"};
    const auto other = other_port_.lock();
    const auto there = other ? other->credentials()->trust : nullptr;
    const auto path = verdict_at(*trust, there.get(), chain, dates);
    if (!path) return path.error();
    return path->back();
}

std::uint64_t Keyring::trust_changes() const {
    const auto other = other_port_.lock();
    return trust_changes_ + (other ? other->trust_changes_.load() : 0);
}

bool Keyring::renew(When when) {
    const std::lock_guard lock(renewal_mutex_);
    const Reading reading(setup_);
    bool is_settled = true;
    const auto is_new = [&](Half& half, const std::string& mark) {
        const bool is_as_before = std::exchange(half.last_read, mark) == mark;
        is_settled = is_settled && (is_as_before || when == When::at_once);
        return mark != half.in_force && (is_as_before || when == When::at_once);
    };
    const bool new_proof = is_new(proof_, reading.mark_of_proof());
    const bool new_trust = is_new(trust_, reading.mark_of_trust());
    std::string trouble;
    const auto take = [&](bool proof, bool trust) {
        const auto combined = combine(reading, proof, trust);
        if (!combined && trouble.find(combined.error().what) == std::string::npos) {
            trouble += (trouble.empty() ? "" : "; ") + combined.error().what;
        }
        if (!combined) return false;
        if (proof) proof_.in_force = proof_.last_read;
        if (trust) trust_.in_force = trust_.last_read;
        put_in_force(*combined);
        return true;
    };
    bool is_renewed = (new_proof || new_trust) && take(new_proof, new_trust);
    if (!is_renewed && new_proof && new_trust) is_renewed = take(false, true) || take(true, false);
    if (is_settled) set_trouble(std::move(trouble));
    return is_renewed;
}

Result<std::shared_ptr<const Credentials>, ConfigError> Keyring::combine(const Reading& reading,
                                                                         bool new_proof,
                                                                         bool new_trust) const {
    Credentials next = *credentials();
    const Setup& wanted = reading.setup();
    next.setup.rules.party = wanted.rules.party;
    if (new_proof) {
        const auto proof = reading.proof();
        if (!proof) return proof.error();
        if (*proof && next.proof) {
            const auto* worse = find_worse_by_date(**proof, *next.proof, next.setup.rules.grace);
            if (worse != nullptr)
                return trouble_with(wanted.certificate, describe_invalid_dates(*worse));
        }
        next.proof = *proof;
        next.setup.certificate = wanted.certificate;
        next.setup.key = wanted.key;
    }
    if (new_trust) {
        const auto trust = reading.trust();
        if (!trust) return trust.error();
        next.trust = *trust;
        next.setup.authorities = wanted.authorities;
        next.setup.revocations = wanted.revocations;
        next.setup.rules = wanted.rules;
    }
    const auto context = make_context(wanted.rules.party, next.proof.get(), next.trust.get());
    if (!context) return trouble_with(next.setup.certificate, context.error().what);
    next.context = *context;
    if (auto against = veto_ ? veto_(next) : std::nullopt) return *std::move(against);
    if (new_proof && wanted.rules.party != Party::server) {
        const auto failure = try_to_serve(next.context.get());
        if (failure) return trouble_with(wanted.certificate, failure->what);
    }
    return std::make_shared<const Credentials>(std::move(next));
}

void Keyring::put_in_force(std::shared_ptr<const Credentials> credentials) {
    const std::lock_guard lock(mutex_);
    if (credentials->trust != credentials_->trust) ++trust_changes_;
    credentials_ = std::move(credentials);
}

void Keyring::set_setup(Setup setup) {
    const std::lock_guard lock(renewal_mutex_);
    setup_ = std::move(setup);
}

void Keyring::set_trouble(std::string trouble) {
    const std::lock_guard lock(mutex_);
    trouble_ = std::move(trouble);
}

std::string Keyring::trouble() const {
    const std::lock_guard lock(mutex_);
    return trouble_;
}

}  // namespace gavel::tls
