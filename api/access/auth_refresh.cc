#include "api/access/auth_refresh.h"

#include <chrono>
#include <memory>
#include <utility>

#include "api/call.h"

namespace gavel::api {

void AuthRefresh::refresh(core::Gateway& gateway, Mailbox& mailbox, Callback callback) {
    if (gateway.leader() == 0) return callback(false);
    waiting_.push_back(std::move(callback));
    if (!is_reading_) start_read(gateway, mailbox);
}

void AuthRefresh::start_read(core::Gateway& gateway, Mailbox& mailbox) {
    is_reading_ = true;
    const auto batch = std::make_shared<std::vector<Callback>>(std::exchange(waiting_, {}));
    const auto done = [this, &gateway, &mailbox, batch](const statemachine::Machine* state,
                                                        std::optional<core::Failure>) {
        mailbox.post([this, &gateway, &mailbox, batch, is_confirmed = state != nullptr] {
            for (const Callback& callback : std::exchange(*batch, {})) callback(is_confirmed);
            is_reading_ = false;
            if (!waiting_.empty()) start_read(gateway, mailbox);
        });
    };
    gateway.read({.timeout = std::chrono::seconds(1)}, done);
}

}  // namespace gavel::api
