#pragma once

#include <openssl/types.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/result.h"
#include "tls/files.h"

namespace gavel::tls {

// An immutable set of credentials for new connections.
struct Credentials {
    Setup setup{};
    // This is null if this side presents no certificate.
    std::shared_ptr<const KeyPair> key_pair{};
    // This is null if this side requests no certificate.
    std::shared_ptr<const TrustStore> trust{};
    std::shared_ptr<SSL_CTX> context{};
};

// Holds the credentials of one port or client, and renews them from their files while connections
// use them. Its owner shares it with the connections. It is thread-safe.
class Keyring {
public:
    // An additional check of credentials whose files are valid. An error rejects them.
    using Validator = std::function<std::optional<ConfigError>(const Credentials&)>;

    struct Options {
        Setup setup{};
        Validator validate{};
    };
    static Result<std::shared_ptr<Keyring>, ConfigError> open(Options options);
    // Links the two ports of a member, as verify_at_port() describes. Call it before the first
    // connection.
    static void pair(const std::shared_ptr<Keyring>& clients,
                     const std::shared_ptr<Keyring>& peers);

    std::shared_ptr<const Credentials> credentials() const;
    // Verifies the chain, and returns the trusted CA at its end.
    Result<Certificate, ChainError> verify(const Chain& chain, TrustStore::DateCheck dates) const;
    // This counter increases whenever verify() may return a different result.
    std::uint64_t trust_changes() const;

    // A file may be half written, or a key may be replaced before its certificate. `once_settled`
    // therefore accepts only contents that the previous call has also read.
    enum class When : std::uint8_t { at_once, once_settled };
    // Reads the files again, and returns whether the credentials have changed. An invalid
    // certificate does not block a new revocation list, nor the reverse.
    bool renew(When when);
    // The setup takes effect at the next renew().
    void set_setup(Setup setup);
    // Returns why the current files were rejected, or an empty string if they are in use.
    std::string reload_error() const;

private:
    struct Fingerprints {
        std::string active{};
        std::string last_read{};
    };

    explicit Keyring(Options options);
    Result<std::shared_ptr<const Credentials>, ConfigError> combine(const LoadedFiles& files,
                                                                    bool new_key_pair,
                                                                    bool new_trust) const;
    void activate(std::shared_ptr<const Credentials> credentials);
    void set_reload_error(std::string error);

    const Validator validate_;
    std::weak_ptr<const Keyring> other_port_{};
    std::atomic<std::uint64_t> trust_changes_{};

    // This guards the next three members. It is separate so that handshakes do not wait for the
    // disk.
    std::mutex renewal_mutex_;
    Setup setup_;
    Fingerprints key_pair_{};
    Fingerprints trust_{};

    mutable std::mutex mutex_;  // This guards the next two members.
    std::shared_ptr<const Credentials> credentials_ = std::make_shared<Credentials>();
    std::string reload_error_{};
};

}  // namespace gavel::tls
