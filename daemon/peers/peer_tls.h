#pragma once

#include <memory>
#include <string>

namespace gavel::tls {
class Keyring;
}

namespace gavel::daemon {

struct PeerTls {
    std::shared_ptr<const tls::Keyring> keyring{};  // Null: this member speaks no TLS.
    bool allows_plain = true;
};

// What the state says of a member. Its certificate has to name one of these.
struct RecordedNames {
    std::string name{};  // Empty: the state does not know that member.
    std::string host{};
};

}  // namespace gavel::daemon
