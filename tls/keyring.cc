#include "tls/keyring.h"

#include <openssl/x509_vfy.h>

#include <algorithm>
#include <utility>

#include "tls/context.h"

namespace gavel::tls {
namespace {

// An old chain may carry an expired certificate that nobody needs.
bool is_worse_by_date(const Proof& next, const Proof& old) {
    const auto is_current = [now = date_now()](const Certificate& each) {
        return each.validity().covers(now);
    };
    return (is_current(old.chain.front()) && !is_current(next.chain.front())) ||
           (std::ranges::all_of(old.chain, is_current) &&
            !std::ranges::all_of(next.chain, is_current));
}

bool leads_through(const Chain& path, const std::vector<Certificate>& authorities) {
    return std::ranges::find_first_of(path, authorities, &Certificate::has_key_of) != path.end();
}

Result<Chain, Distrust> judge_at_one_of_two_ports(const Trust& here, const Trust& there,
                                                  const Chain& chain, Trust::Dates dates) {
    auto path = here.judge(chain, dates);
    const bool of_members = here.rules().party == Party::member;
    if (!path && !of_members && path.error().code != X509_V_ERR_CERT_REVOKED) {
        auto as_member = there.judge(chain, dates);
        if (as_member || path.error().code == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT) {
            path = std::move(as_member);
        }
    }
    if (!path) return path;
    if (here.revokes(*path) || there.revokes(*path)) return revoked();
    if (of_members && here.rules().names.empty() && leads_through(*path, there.authorities())) {
        return Distrust{X509_V_ERR_CERT_REJECTED, "comes from a CA of clients"};
    }
    return path;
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
    if (!trust) return Distrust{X509_V_ERR_CERT_REJECTED, "is not asked for any more"};
    const auto other = other_port_.lock();
    const auto there = other ? other->credentials()->trust : nullptr;
    const auto path = there ? judge_at_one_of_two_ports(*trust, *there, chain, dates)
                            : trust->judge(chain, dates);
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
        if (*proof && next.proof && is_worse_by_date(**proof, *next.proof)) {
            return trouble_with(wanted.certificate, "has expired, or is not valid yet");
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
