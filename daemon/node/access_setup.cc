#include "daemon/node/access_setup.h"

#include <sys/prctl.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <set>
#include <utility>
#include <variant>

#include "core/membership/roster.h"
#include "daemon/logging/log.h"
#include "statemachine/access/access_state.h"
#include "statemachine/members.h"
#include "tls/keyring.h"

namespace gavel::daemon {
namespace {

std::set<std::string> own_public_keys(const NodeOptions& options) {
    std::set<std::string> keys;
    for (const tls::Keyring* keyring : std::initializer_list<const tls::Keyring*>{
             options.peer_tls.keyring.get(), options.client_keyring.get()}) {
        if (keyring != nullptr)
            keys.insert(keyring->credentials()->key_pair->chain.front().key_sha256());
    }
    return keys;
}

}  // namespace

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
    if (is_new_and_alone_) return !state.access()->is_on();
    return state.key_count() == 0 && state.sessions().empty() && state.history(0, 1).empty() &&
           state.schemas().empty() &&
           std::ranges::none_of(state.quotas(),
                                [](const auto& view) { return view.quota != nullptr; }) &&
           !state.access()->is_on();
}

void AccessSetup::tick() {
    if (step_ == Step::confirmed_unused) {
        if (is_unused()) return enable();
        step_ = Step::idle;
    }
    if (!is_closed() || step_ != Step::idle ||
        requests_.startup_wait() == core::Lifecycle::Wait::for_state || !member_.core()->serves() ||
        !is_unused()) {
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
    // Until the upgrade is finalised, older programs would report an unknown alarm as a failure.
    if (member_.globals().level >= statemachine::one_holder_level)
        std::ranges::copy(options_.listener_alarms, std::back_inserter(status.alarms));
    if (!is_closed() || !std::exchange(status.ready, false)) return;
    status.not_ready_reason =
        "waiting for access control to be enabled and anonymous access to be restricted";
    if (!is_unused()) status.alarms.push_back(make_alarm(AlarmCode::access_control_required));
}

std::vector<statemachine::MemberKey> rejected_keys(const NodeOptions& options,
                                                   const statemachine::Globals& globals) {
    auto keys = statemachine::revoked_keys(globals);
    if (keys.empty()) return keys;
    const auto own = own_public_keys(options);
    std::erase_if(keys, [&](const auto& key) { return own.contains(key.sha256); });
    return keys;
}

MemberKeys::MemberKeys(const NodeOptions& options, const LocalMember& member,
                       RequestDispatcher& requests)
    : options_(options), member_(member), requests_(requests) {
    publish_rejected();
}

void MemberKeys::tick() {
    constexpr std::chrono::milliseconds interval{100};
    const auto now = std::chrono::steady_clock::now();
    if (now < due_) return;
    due_ = now + interval;
    publish_rejected();
    record_own();
}

void MemberKeys::publish_rejected() {
    if (!options_.client_keyring) return;
    std::set<std::string> keys;
    for (auto& key : rejected_keys(options_, member_.globals())) keys.insert(std::move(key.sha256));
    options_.client_keyring->revoke_keys(std::move(keys));
}

void MemberKeys::record_own() {
    const statemachine::Globals& globals = member_.globals();
    if (is_recording_ || globals.level < statemachine::one_holder_level ||
        !core::is_member(globals, member_.id()) || !member_.core()->serves()) {
        return;
    }
    statemachine::PinMembers command;
    for (const std::string& sha256 : own_public_keys(options_)) {
        const bool is_recorded = std::ranges::any_of(globals.member_keys, [&](const auto& key) {
            return key.member == member_.id() && key.sha256 == sha256;
        });
        if (!is_recorded) command.keys.push_back({member_.id(), sha256});
    }
    if (command.keys.empty()) return;
    is_recording_ = true;
    requests_.submit({.command = std::move(command), .timeout = std::chrono::seconds(5)},
                     [this](const core::SubmitResult& result) {
                         is_recording_ = false;
                         if (std::holds_alternative<core::Executed>(result))
                             log::write(log::member_keys_recorded);
                     });
}

}  // namespace gavel::daemon
