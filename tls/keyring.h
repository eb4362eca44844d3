#pragma once

#include <openssl/types.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "tls/trust_store.h"

// Loads the TLS files that options name, and renews them. An error names the option and the file.
namespace gavel::tls {

struct File {
    std::string option{};  // An example is "--peer-cert".
    std::string path{};    // The path is empty if the option was not given.
};

struct Setup {
    File certificate{};
    File key{};          // By default, the key is in the certificate's file.
    File authorities{};  // This file may also contain revocation lists.
    File revocations{};
    TrustRules rules{};
};

// The certificate chain that one side presents, with its private key.
struct KeyPair {
    Chain chain;
    Key key;
};

// The contents of all files of a Setup, as they were when the constructor read them.
class LoadedFiles {
public:
    explicit LoadedFiles(Setup setup);

    // Returns null if the setup has no certificate.
    Result<std::shared_ptr<const KeyPair>, ConfigError> key_pair() const;
    // Returns null if the setup has no CA and the other side is not a server.
    Result<std::shared_ptr<const TrustStore>, ConfigError> trust() const;

    // A fingerprint changes whenever the result of key_pair() or trust() may change.
    std::string key_pair_fingerprint() const;
    std::string trust_fingerprint() const;

    const Setup& setup() const { return setup_; }

private:
    using Text = Result<std::string, ConfigError>;

    Result<std::vector<RevocationList>, ConfigError> lists() const;

    Setup setup_;
    Text certificate_;
    Text key_;
    Text authorities_;
    Text revocations_;
};

// Returns a text such as "certs/n1.crt (--peer-cert)".
std::string describe_file(const File& file);
// `rest` completes a sentence that begins with the file's name.
ConfigError file_error(const File& file, const std::string& rest);

// Verifies the peer's chain during a handshake. A connection whose context has a trust store must
// set one as the application data of its SSL object.
class ChainVerifier {
public:
    virtual ~ChainVerifier() = default;
    virtual std::optional<ChainError> verify_chain(Chain chain) = 0;
};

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
    // Creates a client's keyring that has no files and no certificate. If `authorities` is empty,
    // it trusts the system's CAs.
    static Result<std::shared_ptr<const Keyring>, ConfigError> trusting(
        std::vector<Certificate> authorities);
    // Links the two ports of a member, as verify_at_port() describes. Call it before the first
    // connection.
    static void pair(const std::shared_ptr<Keyring>& clients,
                     const std::shared_ptr<Keyring>& peers);

    std::shared_ptr<const Credentials> credentials() const;
    // Verifies the chain, and returns the trusted CA at its end.
    Result<Certificate, ChainError> verify(const Chain& chain, TrustStore::DateCheck dates) const;
    // Makes verify() reject every certificate whose key_sha256() is in the set.
    void revoke_keys(std::set<std::string> keys);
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

    const Validator validate_;
    std::weak_ptr<const Keyring> other_port_{};
    std::atomic<std::uint64_t> trust_changes_{};

    // This guards the next three members. It is separate so that handshakes do not wait for the
    // disk.
    std::mutex renewal_mutex_;
    Setup setup_;
    Fingerprints key_pair_{};
    Fingerprints trust_{};

    mutable std::mutex mutex_;  // This guards the next three members.
    std::set<std::string> revoked_keys_{};
    std::shared_ptr<const Credentials> credentials_ = std::make_shared<Credentials>();
    std::string reload_error_{};
};

}  // namespace gavel::tls
