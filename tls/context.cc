#include "tls/context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "tls/owned.h"
#include "tls/session.h"

namespace gavel::tls {
namespace {

constexpr long chain_bytes_max = 32 << 10;  // Of what the other end shows.
// Browsers and Java choose their certificate by the names of the CAs. Many would fill a handshake.
constexpr std::size_t named_authorities_max = 32;

void choose_ciphers(SSL_CTX* context, Party other) {
    // The system's openssl.cnf may ask for more.
    SSL_CTX_set_security_level(context,
                               std::max(security_level, SSL_CTX_get_security_level(context)));
    const long oldest = other == Party::member ? TLS1_3_VERSION : TLS1_2_VERSION;
    if (SSL_CTX_get_min_proto_version(context) < oldest) {
        surely(SSL_CTX_set_min_proto_version(context, oldest));
    }
    surely(SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20"));
    surely(SSL_CTX_set_ciphersuites(
        context, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256"));
}

// A resumed session would skip the CAs and revocation lists of today.
void forbid_resumption(SSL_CTX* context) {
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    surely(SSL_CTX_set_num_tickets(context, 0));
}

bool show(SSL_CTX* context, const Proof& proof) {
    if (SSL_CTX_use_certificate(context, proof.chain.front().native()) != 1) return false;
    for (std::size_t at = 1; at < proof.chain.size(); ++at) {
        if (SSL_CTX_add1_chain_cert(context, proof.chain[at].native()) != 1) return false;
    }
    return SSL_CTX_use_PrivateKey(context, proof.key.native()) == 1;
}

// As a list of RFC 7301 has it: the length, then the name.
constexpr std::string_view offer_of_http{"\x08http/1.1"};

// Members offer no protocol, so a client at their port can be told apart within the handshake.
int refuse_http(SSL*, const unsigned char**, unsigned char*, const unsigned char* offered,
                unsigned size, void*) {
    const std::string list(offered, offered + size);
    const bool is_client = list.find(offer_of_http) != std::string::npos;
    return is_client ? SSL_TLSEXT_ERR_ALERT_FATAL : SSL_TLSEXT_ERR_NOACK;
}

void choose_protocols(SSL_CTX* context, Party other) {
    if (other == Party::member) SSL_CTX_set_alpn_select_cb(context, &refuse_http, nullptr);
    if (other != Party::server) return;
    const std::vector<unsigned char> offer(offer_of_http.begin(), offer_of_http.end());
    surely(SSL_CTX_set_alpn_protos(context, offer.data(), static_cast<unsigned>(offer.size())) ==
           0);
}

void ask_for_proof(SSL_CTX* context, Party other, const Trust& trust) {
    // A probe has no certificate. So the request decides whether a client needs one.
    const int needed = other == Party::member ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | needed, nullptr);
    SSL_CTX_set_cert_verify_callback(context, &Session::verify, nullptr);
    if (other != Party::client || trust.authorities().size() > named_authorities_max) return;
    for (const Certificate& authority : trust.authorities()) {
        surely(SSL_CTX_add_client_CA(context, authority.native()));
    }
}

}  // namespace

Result<std::shared_ptr<SSL_CTX>, ConfigError> make_context(Party other, const Proof* proof,
                                                           const Trust* trust) {
    const std::shared_ptr<SSL_CTX> context(surely(SSL_CTX_new(TLS_method())), SSL_CTX_free);
    choose_ciphers(context.get(), other);
    forbid_resumption(context.get());
    choose_protocols(context.get(), other);
    // Frames and HTTP have their own lengths, and most clients close without a word.
    SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
    // Without its two buffers an idle connection takes 34 kB less.
    SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                                        SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                        SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_read_ahead(context.get(), 1);
    SSL_CTX_set_max_cert_list(context.get(), chain_bytes_max);
    if (trust != nullptr) ask_for_proof(context.get(), other, *trust);
    ERR_clear_error();
    if (proof != nullptr && !show(context.get(), *proof)) {
        return ConfigError{"is rejected by OpenSSL: " + reason_of(ERR_peek_error())};
    }
    return context;
}

std::optional<ConfigError> try_to_serve(SSL_CTX* context) {
    const auto of_client = make_context(Party::server, nullptr, nullptr);
    const auto client = owned(surely(SSL_new(of_client->get())), SSL_free);
    SSL_set_alpn_protos(client.get(), nullptr, 0);  // The port for members is tried, too.
    const auto server = owned(surely(SSL_new(context)), SSL_free);
    BIO* near = nullptr;
    BIO* far = nullptr;
    surely(BIO_new_bio_pair(&near, 2 * chain_bytes_max, &far, 2 * chain_bytes_max));
    SSL_set_bio(client.get(), near, near);
    SSL_set_bio(server.get(), far, far);
    SSL_set_verify(server.get(), SSL_VERIFY_NONE, nullptr);
    ERR_clear_error();
    constexpr int round_trips = 4;
    for (int turn = 0; turn < round_trips && ERR_peek_error() == 0; ++turn) {
        const bool has_client_ended = SSL_connect(client.get()) == 1;
        if (ERR_peek_error() == 0 && SSL_accept(server.get()) == 1 && has_client_ended) {
            return std::nullopt;
        }
    }
    return ConfigError{"fails a test handshake: " + reason_of(ERR_peek_error())};
}

}  // namespace gavel::tls
