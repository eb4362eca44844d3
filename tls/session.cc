#include "tls/session.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <boost/asio/error.hpp>
#include <cerrno>
#include <utility>

#include "tls/owned.h"

namespace gavel::tls {
namespace {

using boost::system::error_code;
using Needs = Session::Step::Needs;

constexpr unsigned reads_max = 4;  // Of the socket, in one call.
// After the handshake they only change keys or hand out tickets, and each costs a derivation.
constexpr unsigned late_messages_max = 32;  // In a second.

error_code fault_of_tls() { return make_error_code(boost::system::errc::protocol_error); }

// What an earlier call on this thread has left would pass for the next one's error.
void forget_errors() {
    if (ERR_peek_error() != 0) ERR_clear_error();
}

// Null: it is no alert about a certificate.
const char* words_for_refusal(int reason) {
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

std::string words_for_failure(unsigned long error) {
    const int reason = ERR_GET_REASON(error);
    if (const char* refusal = words_for_refusal(reason)) return refusal;
    if (reason == SSL_R_WRONG_VERSION_NUMBER) return speaks_no_tls;
    if (reason == SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL) {
        return "it does not serve HTTP and may be the peer port (--peer-listen); clients must use "
               "the --listen port, 7400 by default";
    }
    if (reason == SSL_R_NO_APPLICATION_PROTOCOL)
        return "it is an HTTP client connecting to the peer port";
    if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) return "it presented no certificate";
    return "TLS error: " + reason_of(error);
}

}  // namespace

std::string reason_of(unsigned long error) {
    const char* words = ERR_reason_error_string(error);
    return words == nullptr ? "error " + std::to_string(error) : words;
}

Session::Session(std::shared_ptr<const Keyring> keyring, Side side, int descriptor,
                 std::string host)
    : keyring_(std::move(keyring)),
      host_(std::move(host)),
      socket_{.descriptor = descriptor},
      ssl_(surely(SSL_new(keyring_->credentials()->context.get())), SSL_free) {
    BIO* bio = socket_.make();
    SSL_set_bio(ssl_.get(), bio, bio);
    surely(SSL_set_app_data(ssl_.get(), this));
    side == Side::dials ? SSL_set_connect_state(ssl_.get()) : SSL_set_accept_state(ssl_.get());
    if (host_.empty() || is_numeric({.host = host_})) return;
    // A proxy chooses its certificate by this name (RFC 6066, section 3).
    std::string name = host_.substr(0, host_.find_last_not_of('.') + 1);
    SSL_ctrl(ssl_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
}

Session::Step Session::shake_hands() {
    forget_errors();
    socket_.reads_left = reads_max;
    const int result = SSL_do_handshake(ssl_.get());
    if (result != 1) return step_after(result);
    SSL_set_msg_callback(ssl_.get(), &Session::count_message);
    socket_.was_drained = false;  // So the first read comes at once, and frees OpenSSL's buffer.
    return {};
}

Session::Step Session::read(std::span<char> into) {
    if (failure_) return {.error = failure_};
    if (has_ended_) return {.error = boost::asio::error::eof};
    std::size_t filled = 0;
    socket_.reads_left = reads_max;
    forget_errors();
    // A drained socket is not asked again before it has been waited for.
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
    forget_errors();
    std::size_t count = 0;
    const std::size_t size = std::min(bytes.size(), record_bytes_max);
    if (SSL_write_ex(ssl_.get(), bytes.data(), size, &count) == 1) return {.bytes = count};
    // What the other end said before it hung up can still be read.
    if (socket_.error != 0) {
        return {.error = {std::exchange(socket_.error, 0), boost::system::system_category()}};
    }
    return step_after(0);
}

void Session::say_goodbye() {
    if (!failure_ && SSL_is_init_finished(ssl_.get()) == 1) SSL_shutdown(ssl_.get());
}

Session::Step Session::step_after(int result) {
    const int kind = SSL_get_error(ssl_.get(), result);
    if (kind == SSL_ERROR_WANT_READ) return {.needs = Needs::input};
    if (kind == SSL_ERROR_WANT_WRITE) return {.needs = Needs::room};
    if (kind == SSL_ERROR_SSL) {
        const unsigned long error = ERR_peek_error();
        if (trouble_.empty()) trouble_ = words_for_failure(error);
        was_refused_ = words_for_refusal(ERR_GET_REASON(error)) != nullptr;
        failure_ = fault_of_tls();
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
    Session& session = *static_cast<Session*>(SSL_get_app_data(ssl));
    const auto now = std::chrono::steady_clock::now();
    if (now - session.counts_since_ >= std::chrono::seconds(1)) {
        session.counts_since_ = now;
        session.late_messages_ = 0;
    }
    if (++session.late_messages_ > late_messages_max) session.socket_.error = EPROTO;
}

int Session::verify(X509_STORE_CTX* context, void*) {
    void* ssl = X509_STORE_CTX_get_ex_data(context, SSL_get_ex_data_X509_STORE_CTX_idx());
    Session& session = *static_cast<Session*>(SSL_get_app_data(static_cast<SSL*>(ssl)));
    const auto* shown = X509_STORE_CTX_get0_untrusted(context);  // The party's own is the first.
    for (int at = 0; at < sk_X509_num(shown); ++at) {
        session.chain_.push_back(Certificate::share(sk_X509_value(shown, at)));
    }
    const auto distrust = session.judge(Trust::Dates::count);
    if (distrust) X509_STORE_CTX_set_error(context, distrust->code);
    return distrust ? 0 : 1;
}

std::optional<Distrust> Session::judge(Trust::Dates dates) {
    judged_at_ = keyring_->trust_changes();
    auto verdict = keyring_->judge(chain_, dates);
    if (verdict && !host_.empty() && !chain_.front().names_host(host_)) {
        verdict = Distrust{X509_V_ERR_HOSTNAME_MISMATCH, "does not name the host " + host_};
    }
    forget_errors();
    if (verdict) {
        authority_ = *verdict;
        return std::nullopt;
    }
    authority_.reset();
    trouble_ = "its certificate " + verdict.error().what;
    return verdict.error();
}

bool Session::is_to_be_judged_again() const {
    return authority_ && judged_at_ != keyring_->trust_changes();
}

bool Session::is_still_trusted() {
    if (is_to_be_judged_again()) judge(Trust::Dates::are_ignored);
    return chain_.empty() || authority_;
}

}  // namespace gavel::tls
