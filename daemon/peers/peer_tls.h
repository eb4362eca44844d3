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
    std::shared_ptr<const tls::Keyring> keyring{};  // It is null if this member does not use TLS.
    bool allows_plain = true;
};

// The names of a member. Its certificate must contain at least one of them.
// This is empty if the state does not know the member.
struct MemberNames {
    std::string name{};
    // The recorded host comes first, followed by those in this member's options.
    std::vector<std::string> hosts{};

    // Returns the rest of a sentence about the certificate, or an empty string if it matches.
    std::string describe_mismatch(const tls::Certificate& certificate) const;
};

}  // namespace gavel::daemon
