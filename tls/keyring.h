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

// What is in force for new connections. It never changes.
struct Credentials {
    Setup setup{};
    std::shared_ptr<const Proof> proof{};  // Null: this side shows no certificate.
    std::shared_ptr<const Trust> trust{};  // Null: it asks for none.
    std::shared_ptr<SSL_CTX> context{};
};

// The certificates of one port or client, renewed from their files while connections use them.
// From any thread.
class Keyring {
public:
    // What else speaks against credentials whose files are sound.
    using Veto = std::function<std::optional<ConfigError>(const Credentials&)>;

    struct Options {
        Setup setup{};
        Veto veto{};
    };
    static Result<std::shared_ptr<Keyring>, ConfigError> open(Options options);
    // The two ports of a member, before any connection. See verdict_at().
    static void pair(const std::shared_ptr<Keyring>& clients,
                     const std::shared_ptr<Keyring>& peers);

    std::shared_ptr<const Credentials> credentials() const;
    // Gives the CA that vouches for the chain.
    Result<Certificate, Distrust> judge(const Chain& chain, Trust::Dates dates) const;
    // It grows when judge() may give another verdict than before.
    std::uint64_t trust_changes() const;

    // A file may be half written, or a key ahead of its certificate. So `once_settled` takes only
    // what the call before has read, too.
    enum class When : std::uint8_t { at_once, once_settled };
    // Reads the files again, and tells whether something new is in force. A broken certificate
    // holds up no new revocation list, nor the other way round.
    bool renew(When when);
    // For the next renew().
    void set_setup(Setup setup);
    // Why the files are not what is in force. Empty: they are.
    std::string trouble() const;

private:
    struct Half {
        std::string in_force{};  // Marks of Reading.
        std::string last_read{};
    };

    explicit Keyring(Options options);
    Result<std::shared_ptr<const Credentials>, ConfigError> combine(const Reading& reading,
                                                                    bool new_proof,
                                                                    bool new_trust) const;
    void put_in_force(std::shared_ptr<const Credentials> credentials);
    void set_trouble(std::string trouble);

    const Veto veto_;
    std::weak_ptr<const Keyring> other_port_{};
    std::atomic<std::uint64_t> trust_changes_{};

    std::mutex renewal_mutex_;  // Guards the next three. Handshakes do not wait for a disk.
    Setup setup_;
    Half proof_{};
    Half trust_{};

    mutable std::mutex mutex_;  // Guards the next two.
    std::shared_ptr<const Credentials> credentials_ = std::make_shared<Credentials>();
    std::string trouble_{};
};

}  // namespace gavel::tls
