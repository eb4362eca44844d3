#include "api/access/second_look.h"

#include <chrono>
#include <memory>
#include <utility>

#include "api/call.h"

namespace gavel::api {

void SecondLook::take(core::Gateway& gateway, Mailbox& mailbox, Then then) {
    if (gateway.leader() == 0) return then(false);
    waiting_.push_back(std::move(then));
    if (!is_reading_) begin(gateway, mailbox);
}

void SecondLook::begin(core::Gateway& gateway, Mailbox& mailbox) {
    is_reading_ = true;
    const auto batch = std::make_shared<std::vector<Then>>(std::exchange(waiting_, {}));
    const auto done = [this, &gateway, &mailbox, batch](const statemachine::Machine* state,
                                                        std::optional<core::Failure>) {
        mailbox.post([this, &gateway, &mailbox, batch, is_confirmed = state != nullptr] {
            for (const Then& then : std::exchange(*batch, {})) then(is_confirmed);
            is_reading_ = false;
            if (!waiting_.empty()) begin(gateway, mailbox);
        });
    };
    gateway.read({.timeout = std::chrono::seconds(1)}, done);
}

}  // namespace gavel::api
