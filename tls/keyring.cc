#include "tls/keyring.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <span>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/descriptor.h"
#include "base/hash.h"
#include "base/hex.h"
#include "base/text_format.h"
#include "tls/owned.h"
#include "tls/pem.h"

namespace gavel::tls {
namespace {

using Text = Result<std::string, ConfigError>;

ConfigError read_error() { return {"cannot be read: " + std::generic_category().message(errno)}; }

Text read_regular_file(int descriptor) {
    struct stat status{};
    if (::fstat(descriptor, &status) != 0) return read_error();
    if (!S_ISREG(status.st_mode)) return ConfigError{"is not a regular file"};
    std::string bytes;
    for (std::array<char, 16'384> piece{}; bytes.size() <= pem_bytes_max;) {
        const auto count = ::read(descriptor, piece.data(), piece.size());
        if (count == 0) return pem_text_of(bytes);
        if (count < 0 && errno != EINTR) return read_error();
        if (count > 0) bytes.append(piece.data(), static_cast<std::size_t>(count));
    }
    return ConfigError{"is larger than 1 MiB"};
}

Text read_pem_file(const File& file) {
    if (file.path.empty()) return {};
    // Any other error would print the path, which may be a pasted private key.
    if (holds_pem(file.path)) {
        return ConfigError{file.option + ": expected the path of a file, not its content"};
    }
    // Without O_NONBLOCK, opening a pipe would wait for its writer.
    const Descriptor opened(::open(file.path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (opened.get() < 0) return file_error(file, read_error().what);
    Text text = read_regular_file(opened.get());
    if (!text) return file_error(file, text.error().what);
    return text;
}

template <class T>
Result<T, ConfigError> parse(const File& file, const Text& text,
                             Result<T, ConfigError> (*read)(std::string_view)) {
    if (!text) return text.error();
    auto found = read(*text);
    if (!found) return file_error(file, found.error().what);
    return found;
}

std::string fingerprint_of(const File& file, const Text& text) {
    return hex(hash64(text ? *text : text.error().what, hash64(file.path)));
}

// Both lists are in order of preference.
constexpr std::array<std::string_view, 6> tls_1_2_ciphers{
    "ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-RSA-AES256-GCM-SHA384",
    "ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-RSA-AES128-GCM-SHA256",
    "ECDHE-ECDSA-CHACHA20-POLY1305", "ECDHE-RSA-CHACHA20-POLY1305"};
constexpr std::array<std::string_view, 3> tls_1_3_ciphers{
    "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"};

// A bound of 0 means that the system sets none.
bool allows_version(SSL_CTX* context, long version, std::uint64_t disabling_option) {
    const long highest = SSL_CTX_get_max_proto_version(context);
    return SSL_CTX_get_min_proto_version(context) <= version &&
           (highest == 0 || version <= highest) &&
           (SSL_CTX_get_options(context) & disabling_option) == 0;
}

bool allows_cipher(const SSL_CTX* context, std::string_view name) {
    const auto* ciphers = SSL_CTX_get_ciphers(context);
    for (int at = 0; at < sk_SSL_CIPHER_num(ciphers); ++at) {
        if (name == SSL_CIPHER_get_name(sk_SSL_CIPHER_value(ciphers, at))) return true;
    }
    return false;
}

// Returns the ciphers among `wanted` that the context allows, in OpenSSL's list format.
std::string allowed_ciphers(const SSL_CTX* context, std::span<const std::string_view> wanted) {
    std::string list;
    for (const std::string_view name : wanted) {
        if (allows_cipher(context, name)) list.append(list.empty() ? "" : ":").append(name);
    }
    return list;
}

// A new context has the protocol versions, ciphers and security level of the system's openssl.cnf.
// This removes what Gavel does not accept from `other`, and never adds anything. It fails if no
// cipher remains.
std::optional<ConfigError> narrow_system_policy(SSL_CTX* context, Party other) {
    const std::string for_1_2 = allowed_ciphers(context, tls_1_2_ciphers);
    const std::string for_1_3 = allowed_ciphers(context, tls_1_3_ciphers);
    const bool uses_1_2 = other != Party::member && !for_1_2.empty() &&
                          allows_version(context, TLS1_2_VERSION, SSL_OP_NO_TLSv1_2);
    const bool uses_1_3 =
        !for_1_3.empty() && allows_version(context, TLS1_3_VERSION, SSL_OP_NO_TLSv1_3);
    if (!uses_1_2 && !uses_1_3) {
        return ConfigError{
            std::string("the system's OpenSSL configuration (openssl.cnf or OPENSSL_CONF) allows "
                        "no cipher that Gavel can use; allow AES-GCM or ChaCha20-Poly1305 in ") +
            (other == Party::member ? "TLS 1.3, which members use with each other"
                                    : "TLS 1.3, or with ECDHE in TLS 1.2")};
    }
    checked(SSL_CTX_set_min_proto_version(context, uses_1_2 ? TLS1_2_VERSION : TLS1_3_VERSION));
    checked(SSL_CTX_set_max_proto_version(context, uses_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION));
    if (uses_1_2) checked(SSL_CTX_set_cipher_list(context, for_1_2.c_str()));
    if (uses_1_3) checked(SSL_CTX_set_ciphersuites(context, for_1_3.c_str()));
    SSL_CTX_set_security_level(context,
                               std::max(security_level, SSL_CTX_get_security_level(context)));
    return std::nullopt;
}

constexpr long chain_bytes_max = 32 << 10;  // This limits the peer's certificate chain.
// Browsers and Java choose their certificate by the names of the accepted CAs. Too many names would
// overflow the handshake.
constexpr std::size_t named_authorities_max = 32;

// A resumed session would bypass the current CAs and revocation lists.
void forbid_resumption(SSL_CTX* context) {
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    checked(SSL_CTX_set_num_tickets(context, 0));
}

bool use_key_pair(SSL_CTX* context, const KeyPair& key_pair) {
    if (SSL_CTX_use_certificate(context, key_pair.chain.front().native()) != 1) return false;
    for (std::size_t at = 1; at < key_pair.chain.size(); ++at) {
        if (SSL_CTX_add1_chain_cert(context, key_pair.chain[at].native()) != 1) return false;
    }
    return SSL_CTX_use_PrivateKey(context, key_pair.key.native()) == 1;
}

// An ALPN entry (RFC 7301) consists of the length and the name.
constexpr std::string_view http_alpn{"\x08http/1.1"};

// Members offer no ALPN protocol, so an HTTP client at the peer port is detected during the
// handshake.
int reject_http(SSL*, const unsigned char**, unsigned char*, const unsigned char* offered,
                unsigned size, void*) {
    const std::string list(offered, offered + size);
    const bool is_client = list.contains(http_alpn);
    return is_client ? SSL_TLSEXT_ERR_ALERT_FATAL : SSL_TLSEXT_ERR_NOACK;
}

void choose_protocols(SSL_CTX* context, Party other) {
    if (other == Party::member) SSL_CTX_set_alpn_select_cb(context, &reject_http, nullptr);
    if (other != Party::server) return;
    const std::vector<unsigned char> offer(http_alpn.begin(), http_alpn.end());
    checked(SSL_CTX_set_alpn_protos(context, offer.data(), static_cast<unsigned>(offer.size())) ==
            0);
}

int verify_peer(X509_STORE_CTX* context, void*) {
    void* ssl = X509_STORE_CTX_get_ex_data(context, SSL_get_ex_data_X509_STORE_CTX_idx());
    auto& verifier = *static_cast<ChainVerifier*>(SSL_get_app_data(static_cast<SSL*>(ssl)));
    // The peer's own certificate comes first.
    const auto error =
        verifier.verify_chain(Certificate::share_all(X509_STORE_CTX_get0_untrusted(context)));
    if (error) X509_STORE_CTX_set_error(context, error->code);
    return error ? 0 : 1;
}

void request_certificate(SSL_CTX* context, Party other, const TrustStore& trust) {
    // A health probe has no certificate, so the request decides whether a client needs one.
    const int needed = other == Party::member ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | needed, nullptr);
    SSL_CTX_set_cert_verify_callback(context, &verify_peer, nullptr);
    if (other != Party::client || trust.authorities().size() > named_authorities_max) return;
    for (const Certificate& authority : trust.authorities()) {
        checked(SSL_CTX_add_client_CA(context, authority.native()));
    }
}

// Creates a context with the protocol versions, ciphers and certificates for new connections.
// `key_pair` and `trust` may be null. An error about the key pair names `certificate_file`.
Result<std::shared_ptr<SSL_CTX>, ConfigError> make_context(Party other, const KeyPair* key_pair,
                                                           const TrustStore* trust,
                                                           const File& certificate_file) {
    std::shared_ptr<SSL_CTX> context(checked(SSL_CTX_new(TLS_method())), SSL_CTX_free);
    if (auto error = narrow_system_policy(context.get(), other)) return *std::move(error);
    forbid_resumption(context.get());
    choose_protocols(context.get(), other);
    // Frames and HTTP messages carry their own lengths, and most clients close without a
    // close_notify alert.
    SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
    // Releasing its two buffers saves 34 kB for each idle connection.
    SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                                        SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                        SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_read_ahead(context.get(), 1);
    SSL_CTX_set_max_cert_list(context.get(), chain_bytes_max);
    if (trust != nullptr) request_certificate(context.get(), other, *trust);
    ERR_clear_error();
    if (key_pair != nullptr && !use_key_pair(context.get(), *key_pair)) {
        return file_error(certificate_file,
                          "is rejected by OpenSSL: " + openssl_reason(ERR_peek_error()));
    }
    return context;
}

// Runs a handshake in memory, as a client that trusts the CA. It fails if this system cannot sign
// with the key, or if the chain is too long. An error completes a sentence that begins with the
// name of the certificate file.
std::optional<ConfigError> test_handshake(SSL_CTX* context) {
    const auto client_context = make_context(Party::server, nullptr, nullptr, {});
    if (!client_context) return client_context.error();
    const auto client = owned(checked(SSL_new(client_context->get())), SSL_free);
    SSL_set_alpn_protos(client.get(), nullptr, 0);  // The peer port would reject an offer of HTTP.
    const auto server = owned(checked(SSL_new(context)), SSL_free);
    BIO* near = nullptr;
    BIO* far = nullptr;
    checked(BIO_new_bio_pair(&near, 2 * chain_bytes_max, &far, 2 * chain_bytes_max));
    SSL_set_bio(client.get(), near, near);
    SSL_set_bio(server.get(), far, far);
    SSL_set_verify(server.get(), SSL_VERIFY_NONE, nullptr);
    ERR_clear_error();
    constexpr int round_trips = 4;
    for (int turn = 0; turn < round_trips && ERR_peek_error() == 0; ++turn) {
        const bool is_client_done = SSL_connect(client.get()) == 1;
        if (ERR_peek_error() == 0 && SSL_accept(server.get()) == 1 && is_client_done) {
            return std::nullopt;
        }
    }
    return ConfigError{"fails a test handshake: " + openssl_reason(ERR_peek_error())};
}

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

std::string describe_file(const File& file) { return file.path + " (" + file.option + ')'; }

ConfigError file_error(const File& file, const std::string& rest) {
    return {file.option + ": " + file.path + ' ' + rest};
}

LoadedFiles::LoadedFiles(Setup setup)
    : setup_(std::move(setup)),
      certificate_(read_pem_file(setup_.certificate)),
      key_(read_pem_file(setup_.key)),
      authorities_(read_pem_file(setup_.authorities)),
      revocations_(read_pem_file(setup_.revocations)) {}

Result<std::shared_ptr<const KeyPair>, ConfigError> LoadedFiles::key_pair() const {
    if (setup_.certificate.path.empty()) return {};
    const auto chain = parse(setup_.certificate, certificate_, &Certificate::read_all);
    if (!chain) return chain.error();
    const bool has_key_file = !setup_.key.path.empty();
    const auto key = has_key_file ? parse(setup_.key, key_, &Key::read)
                                  : parse(setup_.certificate, certificate_, &Key::read);
    if (!key)
        return ConfigError{key.error().what + (has_key_file ? "" : "; see " + setup_.key.option)};
    if (!chain->front().belongs_to(*key)) {
        const std::string key_name = has_key_file ? "the key in " + setup_.key.path : "its key";
        return file_error(setup_.certificate,
                          "does not begin with the certificate that matches " + key_name);
    }
    if (!key->suits_tls()) {
        return file_error(setup_.certificate,
                          "has an unsupported key type; use RSA, P-256, P-384, P-521 or EdDSA");
    }
    if (setup_.rules.party == Party::client && !chain->front().may_serve()) {
        return file_error(setup_.certificate,
                          "has a key usage that does not permit use by a server");
    }
    return std::make_shared<const KeyPair>(KeyPair{*chain, *key});
}

Result<std::shared_ptr<const TrustStore>, ConfigError> LoadedFiles::trust() const {
    const bool verifies_servers = setup_.rules.party == Party::server;
    if (setup_.authorities.path.empty()) {
        if (!verifies_servers) return {};
        return std::make_shared<const TrustStore>(TrustStore({}, {}, setup_.rules));
    }
    const auto authorities = parse(setup_.authorities, authorities_, &Certificate::read_all);
    if (!authorities) return authorities.error();
    // A client may trust a single server's certificate directly.
    if (!verifies_servers && !std::ranges::all_of(*authorities, &Certificate::is_authority)) {
        return file_error(setup_.authorities,
                          "contains a certificate that is not a CA certificate");
    }
    if (!verifies_servers && std::ranges::any_of(*authorities, &Certificate::has_weak_key)) {
        return file_error(setup_.authorities, "contains a CA whose key is too small");
    }
    const auto revoked = lists();
    if (!revoked) return revoked.error();
    return std::make_shared<const TrustStore>(*authorities, *revoked, setup_.rules);
}

Result<std::vector<RevocationList>, ConfigError> LoadedFiles::lists() const {
    std::vector<RevocationList> all;
    for (const auto& [file, text] : {std::pair(&setup_.authorities, &authorities_),
                                     std::pair(&setup_.revocations, &revocations_)}) {
        if (file->path.empty()) continue;
        const auto found = parse(*file, *text, &RevocationList::read_all);
        if (!found) return found.error();
        if (found->empty() && file == &setup_.revocations) {
            return file_error(*file, "contains no PEM revocation list");
        }
        for (const RevocationList& list : *found) {
            all.push_back(list);
            all.back().origin = describe_file(*file);
        }
    }
    return all;
}

std::string LoadedFiles::key_pair_fingerprint() const {
    return fingerprint_of(setup_.certificate, certificate_) + fingerprint_of(setup_.key, key_);
}

std::string LoadedFiles::trust_fingerprint() const {
    std::string fingerprint = fingerprint_of(setup_.authorities, authorities_) +
                              fingerprint_of(setup_.revocations, revocations_) +
                              std::to_string(setup_.rules.grace.count());
    for (const std::string& name : setup_.rules.names) fingerprint += ',' + name;
    return fingerprint;
}

Keyring::Keyring(Options options)
    : validate_(std::move(options.validate)), setup_(std::move(options.setup)) {}

void Keyring::pair(const std::shared_ptr<Keyring>& clients, const std::shared_ptr<Keyring>& peers) {
    clients->other_port_ = peers;
    peers->other_port_ = clients;
}

Result<std::shared_ptr<Keyring>, ConfigError> Keyring::open(Options options) {
    std::shared_ptr<Keyring> keyring(new Keyring(std::move(options)));
    const LoadedFiles files(keyring->setup_);
    const auto first = keyring->combine(files, true, true);
    if (!first) return first.error();
    keyring->key_pair_.active = files.key_pair_fingerprint();
    keyring->trust_.active = files.trust_fingerprint();
    keyring->activate(*first);
    return keyring;
}

Result<std::shared_ptr<const Keyring>, ConfigError> Keyring::trusting(
    std::vector<Certificate> authorities) {
    const Setup setup{.rules = {.party = Party::server}};
    const auto trust =
        std::make_shared<const TrustStore>(TrustStore(std::move(authorities), {}, setup.rules));
    const auto context = make_context(Party::server, nullptr, trust.get(), setup.certificate);
    if (!context) return context.error();
    const std::shared_ptr<Keyring> keyring(new Keyring({.setup = setup}));
    keyring->activate(std::make_shared<const Credentials>(
        Credentials{.setup = setup, .trust = trust, .context = *context}));
    return std::shared_ptr<const Keyring>(keyring);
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
    const std::lock_guard lock(mutex_);
    if (!revoked_keys_.empty() && revoked_keys_.contains(chain.front().key_sha256()))
        return ChainError{X509_V_ERR_CERT_REVOKED, "has the key of a removed member"};
    return path->back();
}

void Keyring::revoke_keys(std::set<std::string> keys) {
    const std::lock_guard lock(mutex_);
    if (keys == revoked_keys_) return;
    revoked_keys_ = std::move(keys);
    ++trust_changes_;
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
        if (!combined && !error.contains(combined.error().what)) {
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
    const std::lock_guard error_lock(mutex_);
    if (is_settled) reload_error_ = std::move(error);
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

std::string Keyring::reload_error() const {
    const std::lock_guard lock(mutex_);
    return reload_error_;
}

}  // namespace gavel::tls
