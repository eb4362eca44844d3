#include "tls/session.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/error.hpp>
#include <cerrno>
#include <utility>

#include "tls/owned.h"

namespace gavel::tls {
namespace {

SocketBio& socket_of(BIO* bio) { return *static_cast<SocketBio*>(BIO_get_data(bio)); }

int outcome_of(BIO* bio, ssize_t count, int direction) {
    BIO_clear_retry_flags(bio);
    if (count >= 0) return static_cast<int>(count);
    if (errno == EAGAIN || errno == EINTR) {
        BIO_set_flags(bio, direction | BIO_FLAGS_SHOULD_RETRY);
    } else {
        socket_of(bio).error = errno;
    }
    return -1;
}

int read_socket(BIO* bio, char* into, int space) {
    SocketBio& socket = socket_of(bio);
    if (socket.reads_left == 0 || socket.error != 0) {
        errno = socket.error != 0 ? socket.error : EAGAIN;
        return outcome_of(bio, -1, BIO_FLAGS_READ);
    }
    --socket.reads_left;
    const auto count = ::recv(socket.descriptor, into, static_cast<size_t>(space), MSG_DONTWAIT);
    socket.has_ended = count == 0;
    socket.was_drained = count < space;
    return outcome_of(bio, count, BIO_FLAGS_READ);
}

int write_socket(BIO* bio, const char* bytes, int size) {
    const auto count = ::send(socket_of(bio).descriptor, bytes, static_cast<size_t>(size),
                              MSG_DONTWAIT | MSG_NOSIGNAL);
    return outcome_of(bio, count, BIO_FLAGS_WRITE);
}

long control_socket(BIO* bio, int command, long, void*) {
    return command == BIO_CTRL_FLUSH || (command == BIO_CTRL_EOF && socket_of(bio).has_ended) ? 1
                                                                                              : 0;
}

BIO_METHOD* make_socket_method() {
    BIO_METHOD* method =
        checked(BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket"));
    checked(BIO_meth_set_read(method, read_socket));
    checked(BIO_meth_set_write(method, write_socket));
    checked(BIO_meth_set_ctrl(method, control_socket));
    return method;
}

using boost::system::error_code;
using Needs = Session::Step::Needs;

constexpr unsigned reads_max = 4;  // This limits the socket reads of one call.
// After the handshake, its messages only update keys or deliver tickets. Each costs a key
// derivation, so their rate is limited.
constexpr unsigned late_messages_per_second_max = 32;

error_code tls_protocol_error() { return make_error_code(boost::system::errc::protocol_error); }

// An error that an earlier call has left on this thread would be attributed to the next call.
void clear_errors() {
    if (ERR_peek_error() != 0) ERR_clear_error();
}

// Returns null unless the reason is an alert about a certificate.
const char* describe_rejection(int reason) {
    switch (reason) {
        case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
            return "it does not trust the CA of our certificate";
        case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
            return "it reports that our certificate or its CA has expired";
        case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
            return "it reports that our certificate is revoked";
        case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
            return "it reports that our certificate is not valid for this purpose";
        case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
        case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
            return "it rejected our certificate";
        case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
            return "it requires a client certificate";
        default:
            return nullptr;
    }
}

std::string describe_failure(unsigned long error) {
    const int reason = ERR_GET_REASON(error);
    if (const char* rejection = describe_rejection(reason)) return rejection;
    if (reason == SSL_R_WRONG_VERSION_NUMBER) return not_tls_reason;
    if (reason == SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL) {
        return "it does not serve HTTP and may be the peer port (--peer-listen); clients must use "
               "the --listen port, 7400 by default";
    }
    if (reason == SSL_R_NO_APPLICATION_PROTOCOL)
        return "it is an HTTP client connecting to the peer port";
    if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) return "it presented no certificate";
    return "TLS error: " + openssl_reason(error);
}

}  // namespace

BIO* SocketBio::make() {
    static const BIO_METHOD* const method = make_socket_method();
    BIO* bio = checked(BIO_new(method));
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    return bio;
}

Session::Session(std::shared_ptr<const Keyring> keyring, Side side, int descriptor,
                 std::string host)
    : keyring_(std::move(keyring)),
      host_(std::move(host)),
      socket_{.descriptor = descriptor},
      ssl_(checked(SSL_new(keyring_->credentials()->context.get())), SSL_free) {
    BIO* bio = socket_.make();
    SSL_set_bio(ssl_.get(), bio, bio);
    checked(SSL_set_app_data(ssl_.get(), static_cast<ChainVerifier*>(this)));
    side == Side::dials ? SSL_set_connect_state(ssl_.get()) : SSL_set_accept_state(ssl_.get());
    if (host_.empty() || is_numeric({.host = host_})) return;
    // A proxy chooses its certificate by the server name (RFC 6066, section 3).
    std::string name = host_.substr(0, host_.find_last_not_of('.') + 1);
    SSL_ctrl(ssl_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
}

Session::Step Session::handshake() {
    clear_errors();
    socket_.reads_left = reads_max;
    const int result = SSL_do_handshake(ssl_.get());
    if (result != 1) return step_after(result);
    SSL_set_msg_callback(ssl_.get(), &Session::count_message);
    socket_.was_drained = false;  // The first read then runs at once, which frees OpenSSL's buffer.
    return {};
}

Session::Step Session::read(std::span<char> into) {
    if (failure_) return {.error = failure_};
    if (has_ended_) return {.error = boost::asio::error::eof};
    std::size_t filled = 0;
    socket_.reads_left = reads_max;
    clear_errors();
    // A drained socket is not read again until the caller has waited for it.
    while (filled < into.size() && (!socket_.was_drained || SSL_has_pending(ssl_.get()) == 1)) {
        std::size_t count = 0;
        if (SSL_read_ex(ssl_.get(), &into[filled], into.size() - filled, &count) == 1) {
            filled += count;
            continue;
        }
        const Step step = step_after(0);
        if (filled > 0) break;
        socket_.was_drained = false;
        return step;
    }
    if (filled > 0 || into.empty()) return {.bytes = filled};
    socket_.was_drained = false;
    return {.needs = Needs::input};
}

Session::Step Session::write(std::string_view bytes) {
    if (failure_ || bytes.empty()) return {.error = failure_};
    clear_errors();
    std::size_t count = 0;
    const std::size_t size = std::min(bytes.size(), record_bytes_max);
    if (SSL_write_ex(ssl_.get(), bytes.data(), size, &count) == 1) return {.bytes = count};
    // The session has not failed, so data that the peer sent before it closed can still be read.
    if (socket_.error != 0) {
        return {.error = {std::exchange(socket_.error, 0), boost::system::system_category()}};
    }
    return step_after(0);
}

void Session::send_close_notify() {
    if (!failure_ && SSL_is_init_finished(ssl_.get()) == 1) SSL_shutdown(ssl_.get());
}

Session::Step Session::step_after(int result) {
    const int kind = SSL_get_error(ssl_.get(), result);
    if (kind == SSL_ERROR_WANT_READ) return {.needs = Needs::input};
    if (kind == SSL_ERROR_WANT_WRITE) return {.needs = Needs::output};
    if (kind == SSL_ERROR_SSL) {
        const unsigned long error = ERR_peek_error();
        if (failure_reason_.empty()) failure_reason_ = describe_failure(error);
        was_refused_ = describe_rejection(ERR_GET_REASON(error)) != nullptr;
        failure_ = tls_protocol_error();
    } else if (socket_.error != 0) {
        failure_ = {socket_.error, boost::system::system_category()};
    } else {
        has_ended_ = true;
        return {.error = boost::asio::error::eof};
    }
    return {.error = failure_};
}

void Session::count_message(int is_sent, int, int kind, const void*, std::size_t, SSL* ssl, void*) {
    if (is_sent != 0 || kind != SSL3_RT_HANDSHAKE) return;
    auto& session = static_cast<Session&>(*static_cast<ChainVerifier*>(SSL_get_app_data(ssl)));
    const auto now = std::chrono::steady_clock::now();
    if (now - session.window_start_ >= std::chrono::seconds(1)) {
        session.window_start_ = now;
        session.late_messages_ = 0;
    }
    if (++session.late_messages_ > late_messages_per_second_max) session.socket_.error = EPROTO;
}

std::optional<ChainError> Session::verify_chain(Chain chain) {
    chain_ = std::move(chain);
    return verify(TrustStore::DateCheck::enforce);
}

std::optional<ChainError> Session::verify(TrustStore::DateCheck dates) {
    verified_at_ = keyring_->trust_changes();
    auto result = keyring_->verify(chain_, dates);
    if (result && !host_.empty() && !chain_.front().matches_host(host_)) {
        result = ChainError{X509_V_ERR_HOSTNAME_MISMATCH, "does not name the host " + host_};
    }
    clear_errors();
    if (result) {
        authority_ = *result;
        return std::nullopt;
    }
    authority_.reset();
    failure_reason_ = "its certificate " + result.error().what;
    return result.error();
}

bool Session::needs_reverification() const {
    return authority_ && verified_at_ != keyring_->trust_changes();
}

bool Session::is_still_trusted() {
    if (needs_reverification()) verify(TrustStore::DateCheck::ignore);
    return chain_.empty() || authority_;
}

}  // namespace gavel::tls
