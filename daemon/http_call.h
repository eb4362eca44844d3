#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "base/address.h"
#include "base/result.h"
#include "net/turns.h"
#include "tls/keyring.h"

namespace gavel::daemon {

struct HttpAnswer {
    unsigned status{};
    std::string body{};
};
// Why there is none, in the system's words.
struct HttpSilence {
    std::string reason{};
    bool may_have_arrived{};  // The request.
};

// One request of this member to another one's HTTP door, with a JSON body or none. Blocks its
// caller for at most `within`, or until the process is asked to stop. The address that was used
// goes last in `turns`. `fields` are further lines of the head, each with its end. Without a
// keyring it speaks plain.
Result<HttpAnswer, HttpSilence> http_call(const Address& to, const std::string& method_and_target,
                                          const std::string& fields, const std::string& body,
                                          std::chrono::milliseconds within, net::Turns& turns,
                                          const std::shared_ptr<const tls::Keyring>& keyring);

}  // namespace gavel::daemon
