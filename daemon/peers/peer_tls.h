#pragma once

#include <memory>
#include <string>
#include <vector>

namespace gavel::tls {
class Certificate;
class Keyring;
}  // namespace gavel::tls

namespace gavel::daemon {

struct PeerTls {
    std::shared_ptr<const tls::Keyring> keyring{};  // Null: this member speaks no TLS.
    bool allows_plain = true;
};

// What a member's certificate has to name, one of them at least.
struct RecordedNames {
    std::string name{};  // Empty: the state does not know that member.
    // The recorded one first, then where this member's operator says that it is.
    std::vector<std::string> hosts{};

    // What the certificate lacks, as the rest of a sentence about it. Empty: nothing.
    std::string lack_of(const tls::Certificate& certificate) const;
};

}  // namespace gavel::daemon
