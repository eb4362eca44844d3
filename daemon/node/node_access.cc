// Node: which book its HTTP threads judge by, and the first access of a new cluster.

#include <sys/prctl.h>

#include <algorithm>
#include <utility>

#include "daemon/logging/log.h"
#include "daemon/node/node_impl.h"
#include "statemachine/access/book.h"

namespace gavel::daemon {

statemachine::Ptr<statemachine::AccessBook> Node::Impl::access() const {
    const std::lock_guard lock(access_mutex_);
    return access_;
}

bool Node::Impl::is_closed() const { return access_ == statemachine::closed_book(); }

// Before anything of that state is handed out.
void Node::Impl::note_access(const statemachine::Machine& machine) {
    const bool is_older_than_itself = identity_.member >= machine.globals().next_member;
    const bool knows_too_little =
        is_older_than_itself
            ? options_.joins_with_access || options_.requires_access || machine.access()->is_on()
            : options_.requires_access && !machine.access()->is_narrowed();
    const auto& book = knows_too_little ? statemachine::closed_book() : machine.access();
    if (book == access_) return;
    // Tokens pass through its memory.
    if (book->is_on()) ::prctl(PR_SET_DUMPABLE, 0);
    const auto& first = options_.first_operator;
    if (is_closed() && first && book->is_on() && !book->identities.contains(first->identity)) {
        log::write(log::first_token_ignored);
    }
    auto fresh = book;
    {
        const std::lock_guard lock(access_mutex_);
        access_.swap(fresh);  // The old one is freed outside the lock.
    }
    clients_.tell_of_access();
}

// A cluster that has had users may still have them, and only an operator closes that.
bool Node::Impl::is_unused() const {
    const statemachine::Machine& state = core_->machine();
    return state.key_count() == 0 && state.sessions().empty() && state.history(0, 1).empty() &&
           state.schemas().empty() &&
           std::ranges::none_of(state.quotas(),
                                [](const auto& view) { return view.quota != nullptr; }) &&
           !state.access()->is_on();
}

void Node::Impl::tend_first_access() {
    if (std::exchange(is_known_unused_, false) && core_ && is_unused())
        return enable_first_access();
    if (!is_closed() || enables_access_ || is_beginning() || !core_->serves() ||
        globals().level < statemachine::access_level || !is_unused()) {
        return;
    }
    enables_access_ = true;
    // This member's state may lack what the others have stored.
    read({.timeout = std::chrono::seconds(5)},
         [this](const statemachine::Machine* state, std::optional<core::Failure>) {
             is_known_unused_ = state != nullptr && is_unused();
             enables_access_ = false;
         });
}

void Node::Impl::enable_first_access() {
    enables_access_ = true;
    const statemachine::EnableAccess change{.is_closed = true,
                                            .first_operator = options_.first_operator};
    submit({.command = statemachine::ChangeAccess{change},
            .timeout = std::chrono::seconds(5),
            .caller = {.by = statemachine::Caller::By::socket}},
           [this](const core::SubmitResult& result) {
               enables_access_ = false;
               const auto* executed = std::get_if<core::Executed>(&result);
               const auto* changed =
                   executed != nullptr
                       ? std::get_if<statemachine::AccessChanged>(&executed->outcome)
                       : nullptr;
               if (changed != nullptr && changed->created) log::write(log::access_control_enabled);
           });
}

void Node::Impl::add_access_to(core::Status& status) const {
    if (!is_closed() || !std::exchange(status.ready, false)) return;
    status.not_ready_reason =
        "waiting for access control to be enabled and anonymous access to be restricted";
    if (globals().level < statemachine::access_level || !is_unused()) {
        status.alarms.push_back(make_alarm(AlarmCode::access_control_required));
    }
}

}  // namespace gavel::daemon
