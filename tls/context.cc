#include "tls/context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <string>
#include <string_view>
#include <vector>

#include "tls/cipher_policy.h"
#include "tls/owned.h"

namespace gavel::tls {
namespace {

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
    const bool is_client = list.find(http_alpn) != std::string::npos;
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
    const auto* presented = X509_STORE_CTX_get0_untrusted(context);
    Chain chain;
    for (int at = 0; at < sk_X509_num(presented); ++at) {
        chain.push_back(Certificate::share(sk_X509_value(presented, at)));
    }
    const auto error = verifier.verify_chain(std::move(chain));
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

}  // namespace

Result<std::shared_ptr<SSL_CTX>, ConfigError> make_context(Party other, const KeyPair* key_pair,
                                                           const TrustStore* trust,
                                                           const File& certificate_file) {
    const std::shared_ptr<SSL_CTX> context(checked(SSL_CTX_new(TLS_method())), SSL_CTX_free);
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

std::string openssl_reason(unsigned long error) {
    const char* words = ERR_reason_error_string(error);
    return words == nullptr ? "error " + std::to_string(error) : words;
}

}  // namespace gavel::tls
