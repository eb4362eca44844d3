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
#include "tls/socket_bio.h"

namespace gavel::tls {

inline constexpr std::size_t record_bytes_max = 16 << 10;
inline constexpr const char* speaks_no_tls = "it does not use TLS";  // One of Session::trouble().

// TLS on one connected socket. No call waits: it tells what the socket has to be ready for.
// Used by one thread.
class Session {
public:
    enum class Side : std::uint8_t { accepts, dials };
    struct Step {
        enum class Needs : std::uint8_t { nothing, input, room };
        Needs needs{};  // Else the same call is due again, with the same bytes first.
        boost::system::error_code error{};
        std::size_t bytes{};
    };

    // `host`: what the certificate of a server has to name. Empty: the other end is no server.
    Session(std::shared_ptr<const Keyring> keyring, Side side, int descriptor,
            std::string host = {});
    Session(const Session&) = delete;
    Session& operator=(const Session&) = delete;

    Step shake_hands();
    Step read(std::span<char> into);
    // One record at most.
    Step write(std::string_view bytes);
    // Tells the other end that nothing was cut off, if there is room.
    void say_goodbye();

    // Of the other end, and the CA that vouches for it. Null: it has shown no certificate.
    const Certificate* certificate() const { return authority_ ? &chain_.front() : nullptr; }
    const Certificate* authority() const { return authority_ ? &*authority_ : nullptr; }
    bool is_to_be_judged_again() const;
    // By the CAs and revocation lists of now. No date ends a connection that is open.
    bool is_still_trusted();

    // What TLS found wrong, of the other end as "it". Empty: only the socket failed, if anything.
    const std::string& trouble() const { return trouble_; }
    // The other end has said no to the certificate, so it has read nothing else.
    bool was_refused() const { return was_refused_; }

    // OpenSSL calls it with the other end's chain.
    static int verify(X509_STORE_CTX* context, void* unused);

private:
    static void count_message(int is_sent, int version, int kind, const void* bytes,
                              std::size_t size, SSL* ssl, void* unused);
    std::optional<Distrust> judge(Trust::Dates dates);
    Step step_after(int result);

    std::shared_ptr<const Keyring> keyring_;
    std::string host_;
    SocketBio socket_;
    std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
    Chain chain_{};
    std::optional<Certificate> authority_{};
    std::uint64_t judged_at_{};  // Keyring::trust_changes()
    boost::system::error_code failure_{};
    std::string trouble_{};
    std::chrono::steady_clock::time_point counts_since_{};
    unsigned late_messages_{};
    bool has_ended_{};
    bool was_refused_{};
};

// OpenSSL's words for one of its errors.
std::string reason_of(unsigned long error);

}  // namespace gavel::tls
