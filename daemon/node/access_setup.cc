#include "daemon/node/access_setup.h"

#include <sys/prctl.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <variant>

#include "daemon/logging/log.h"
#include "statemachine/access/access_state.h"

namespace gavel::daemon {

bool AccessSetup::is_closed() const { return rules_ == statemachine::closed_access_state(); }

void AccessSetup::publish() {
    const statemachine::Machine& machine = member_.machine();
    const bool knows_too_little =
        member_.lacks_state()
            ? options_.joins_with_access || options_.requires_access || machine.access()->is_on()
            : options_.requires_access && !machine.access()->is_narrowed();
    const auto& rules = knows_too_little ? statemachine::closed_access_state() : machine.access();
    if (rules == rules_) return;
    // Tokens pass through the memory of this process.
    if (rules->is_on()) ::prctl(PR_SET_DUMPABLE, 0);
    const auto& first = options_.first_operator;
    if (is_closed() && first && rules->is_on() && !rules->identities.contains(first->identity))
        log::write(log::first_token_ignored);
    rules_ = rules;
    published_.access.set(rules_);
    clients_.tell_of_access();
}

// A cluster that has had clients may still have them, and only an operator may lock them out.
bool AccessSetup::is_unused() const {
    const statemachine::Machine& state = member_.machine();
    return state.key_count() == 0 && state.sessions().empty() && state.history(0, 1).empty() &&
           state.schemas().empty() &&
           std::ranges::none_of(state.quotas(),
                                [](const auto& view) { return view.quota != nullptr; }) &&
           !state.access()->is_on();
}

bool AccessSetup::can_enable() const {
    return member_.globals().level >= statemachine::access_level && is_unused();
}

void AccessSetup::tick() {
    if (step_ == Step::confirmed_unused) {
        if (is_unused()) return enable();
        step_ = Step::idle;
    }
    if (!is_closed() || step_ != Step::idle ||
        requests_.startup_wait() == core::Lifecycle::Wait::for_state || !member_.core()->serves() ||
        !can_enable()) {
        return;
    }
    step_ = Step::awaiting_response;
    // This member's state may lack what the others have stored.
    requests_.read({.timeout = std::chrono::seconds(5)}, [this](const statemachine::Machine* state,
                                                                std::optional<core::Failure>) {
        step_ = state != nullptr && is_unused() ? Step::confirmed_unused : Step::idle;
    });
}

void AccessSetup::enable() {
    step_ = Step::awaiting_response;
    const statemachine::EnableAccess change{.is_closed = true,
                                            .first_operator = options_.first_operator};
    const auto on_result = [this](const core::SubmitResult& result) {
        step_ = Step::idle;
        const auto* executed = std::get_if<core::Executed>(&result);
        if (executed == nullptr) return;
        const auto* changed = std::get_if<statemachine::AccessChanged>(&executed->outcome);
        if (changed != nullptr && changed->created) log::write(log::access_control_enabled);
    };
    requests_.submit({.command = statemachine::ChangeAccess{change},
                      .timeout = std::chrono::seconds(5),
                      .caller = {.by = statemachine::Caller::By::socket}},
                     on_result);
}

void AccessSetup::add_to(core::Status& status) const {
    if (!is_closed() || !std::exchange(status.ready, false)) return;
    status.not_ready_reason =
        "waiting for access control to be enabled and anonymous access to be restricted";
    if (!can_enable()) status.alarms.push_back(make_alarm(AlarmCode::access_control_required));
}

}  // namespace gavel::daemon
