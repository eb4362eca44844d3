#pragma once

#include <openssl/types.h>

#include <boost/system/error_code.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "tls/keyring.h"

namespace gavel::tls {

// A non-blocking socket as an OpenSSL BIO. OpenSSL's own socket BIO would block and raise SIGPIPE.
struct SocketBio {
    int descriptor{};
    int error{};  // This is the errno that ended the connection.
    // Without this limit, OpenSSL would keep the thread busy for as long as empty records arrive.
    unsigned reads_left{};
    bool has_ended{};    // The peer has closed its side.
    bool was_drained{};  // The last read did not fill its buffer.

    // The result refers to this object, which must outlive it.
    BIO* make();
};

inline constexpr std::size_t record_bytes_max = 16 << 10;
// Session::failure_reason() returns this if the peer has sent plaintext.
inline constexpr const char* not_tls_reason = "it does not use TLS";

// TLS on one connected socket. No call blocks; it returns what the socket must be ready for
// instead. Owned by its connection and used only on that connection's thread.
class Session final : private ChainVerifier {
public:
    enum class Side : std::uint8_t { accepts, dials };
    struct Step {
        enum class Needs : std::uint8_t { nothing, input, output };
        // Unless this is `nothing`, the caller must repeat the call, starting with the same bytes.
        Needs needs{};
        boost::system::error_code error{};
        std::size_t bytes{};
    };

    // A server's certificate must be valid for `host`. It is empty if the peer is not a server.
    Session(std::shared_ptr<const Keyring> keyring, Side side, int descriptor,
            std::string host = {});
    Session(const Session&) = delete;
    Session& operator=(const Session&) = delete;

    Step handshake();
    Step read(std::span<char> into);
    // Writes at most one record.
    Step write(std::string_view bytes);
    // Tells the peer that no data was truncated, if the socket can be written to.
    void send_close_notify();

    // These return the peer's certificate and its trusted CA, or null if it has presented none.
    const Certificate* certificate() const { return authority_ ? &chain_.front() : nullptr; }
    const Certificate* authority() const { return authority_ ? &*authority_ : nullptr; }
    bool needs_reverification() const;
    // Checks the peer against the current CAs and revocation lists. An expiry never closes an open
    // connection.
    bool is_still_trusted();

    // Describes the TLS failure, and calls the peer "it". The text is empty if there was no failure
    // or only a socket error.
    const std::string& failure_reason() const { return failure_reason_; }
    // Returns whether the peer has rejected our certificate, in which case it has read no data.
    bool was_refused() const { return was_refused_; }

private:
    static void count_message(int is_sent, int version, int kind, const void* bytes,
                              std::size_t size, SSL* ssl, void* unused);
    std::optional<ChainError> verify_chain(Chain chain) override;
    std::optional<ChainError> verify(TrustStore::DateCheck dates);
    Step step_after(int result);

    std::shared_ptr<const Keyring> keyring_;
    std::string host_;
    SocketBio socket_;
    std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
    Chain chain_{};
    std::optional<Certificate> authority_{};
    std::uint64_t verified_at_{};  // This is Keyring::trust_changes() at the last verification.
    boost::system::error_code failure_{};
    std::string failure_reason_{};
    std::chrono::steady_clock::time_point window_start_{};
    unsigned late_messages_{};
    bool has_ended_{};
    bool was_refused_{};
};

}  // namespace gavel::tls
