#include "api/access/limits.h"

#include <algorithm>
#include <string>
#include <utility>

#include "api/route.h"

namespace gavel::api {
namespace {

// A client may repeat a lock request before this member has noticed the end of the previous one.
constexpr std::uint64_t requests_per_queue_place = 2;

// The audit log records a refusal that is due to the caller.
Problem caller_refusal(Call& call, Problem problem) {
    call.auth.denial_reason = problem.detail;
    return problem;
}

bool has_no_policy(const AuthContext& auth) {
    const auto& rights = auth.principal.rights;
    return auth.is_enforced &&
           (rights == nullptr || (!rights->is_operator() && rights->identity().policies.empty()));
}

Result<RequestSlot, Problem> take_member_slot(const Call& call, Places& slots,
                                              std::string_view if_full) {
    auto slot = slots.take(call.auth.has_reserve() ? call.services.options.operator_reserve : 0);
    if (slot != nullptr) return slot;
    return Problem{ProblemCode::overloaded,
                   std::string(if_full) + " on this member; retry later or use another member"};
}

Result<RequestSlot, Problem> take_waiting_slot(const Call& call) {
    return take_member_slot(call, call.services.waits, "too many requests are waiting");
}

// The state machine counts places in queues, but any number of requests can share one place.
Result<RequestSlot, Problem> take_lock_request_slot(Call& call) {
    if (!call.auth.is_enforced) return take_waiting_slot(call);
    const statemachine::Rights& rights = *call.auth.principal.rights;
    const std::uint64_t maximum = rights.allowance().waits * requests_per_queue_place;
    auto own = call.services.rate_limiter.lock_requests.take(rights.id(), maximum);
    if (own == nullptr) {
        return caller_refusal(call, identity_limit_error(rights.identity().name, maximum,
                                                         "open lock requests", "waits"));
    }
    auto shared = take_waiting_slot(call);
    if (!shared) return shared;
    return RequestSlot(
        std::make_shared<std::pair<RequestSlot, RequestSlot>>(std::move(own), *std::move(shared)));
}

Result<RequestSlot, Problem> take_backup_slot(const Call& call) {
    auto slot = call.services.backups.take();
    if (slot != nullptr) return slot;
    return Problem{ProblemCode::overloaded,
                   "too many backups are in progress on this member; retry later"};
}

}  // namespace

std::shared_ptr<void> IdentitySlots::take(statemachine::IdentityId identity,
                                          std::uint64_t maximum) {
    {
        const std::lock_guard lock(counts_->mutex);
        std::uint64_t& open = counts_->open[identity];
        if (maximum != 0 && open >= maximum) return nullptr;
        ++open;
    }
    return {counts_.get(), [counts = counts_, identity](void*) {
                const std::lock_guard lock(counts->mutex);
                if (--counts->open[identity] == 0) counts->open.erase(identity);
            }};
}

std::uint64_t IdentitySlots::count_of(statemachine::IdentityId identity) const {
    const std::lock_guard lock(counts_->mutex);
    const auto found = counts_->open.find(identity);
    return found != counts_->open.end() ? found->second : 0;
}

bool RateLimiter::try_acquire_request(statemachine::IdentityId identity, std::uint64_t rate,
                                      Time now) {
    constexpr std::chrono::nanoseconds second = std::chrono::seconds(1);
    const std::lock_guard lock(mutex_);
    if (now - swept_at_ > std::chrono::minutes(1)) {
        swept_at_ = now;
        std::erase_if(refilled_at_, [now](const auto& entry) { return entry.second < now; });
    }
    Time& refilled_at = refilled_at_[identity];
    const Time next = std::max(refilled_at, now) + second / static_cast<std::int64_t>(rate);
    if (next > now + second) return false;
    refilled_at = next;
    return true;
}

bool RateLimiter::record_token_use(statemachine::TokenId token, Time now) {
    const std::lock_guard lock(mutex_);
    if (recorded_tokens_.empty() || now - recorded_since_ >= use_precision) {
        recorded_tokens_.clear();
        recorded_since_ = now;
    }
    if (!recorded_tokens_.insert(token).second) return false;
    pending_uses_.push_back(token);
    return pending_uses_.size() == 1;
}

std::vector<statemachine::TokenId> RateLimiter::take_token_uses() {
    const std::lock_guard lock(mutex_);
    return std::exchange(pending_uses_, {});
}

void RateLimiter::expire_anonymous(Time now) {
    std::erase_if(anonymous_,
                  [now](const auto& entry) { return now - entry.second >= anonymous_retention; });
}

bool RateLimiter::record_anonymous(const std::string& address, Time now) {
    const std::lock_guard lock(mutex_);
    const auto known = anonymous_.find(address);
    if (known != anonymous_.end() && now - known->second < anonymous_retention) {
        known->second = now;
        return false;
    }
    expire_anonymous(now);
    return anonymous_.size() < anonymous_max && anonymous_.emplace(address, now).second;
}

std::vector<std::string> RateLimiter::anonymous_addresses(Time now) {
    const std::lock_guard lock(mutex_);
    expire_anonymous(now);
    std::vector<std::string> addresses;
    addresses.reserve(anonymous_.size());
    for (const auto& [address, when] : anonymous_) addresses.push_back(address);
    return addresses;
}

std::optional<Problem> count_stream(Call& call) {
    const Consumption declared = call.auth.route->consumes;
    const bool waits =
        call.speaks_consul ? call.asks_to_wait : call.parameters.find("wait") != nullptr;
    if (!declared.includes(consumes::stream) && !(declared.includes(consumes::poll) && waits))
        return std::nullopt;
    const statemachine::Rights& rights = *call.auth.principal.rights;
    const std::uint64_t maximum = rights.allowance().streams;
    call.auth.stream_slot = call.services.rate_limiter.streams.take(rights.id(), maximum);
    if (call.auth.stream_slot != nullptr) return std::nullopt;
    return identity_limit_error(rights.identity().name, maximum, "watches", "streams");
}

Result<RequestSlot, Problem> take_slot(Call& call) {
    if (call.is_in_batch)
        return Problem{ProblemCode::bad_parameter, "wait: a request in a batch cannot wait"};
    if (has_no_policy(call.auth)) {
        const auto& rights = call.auth.principal.rights;
        const statemachine::Denied denied{.why = statemachine::Denied::Why::no_right,
                                          .realm = statemachine::Realm::config,
                                          .verbs = statemachine::verb::read,
                                          .is_prefix = true};
        return caller_refusal(
            call, problem_of(denied, rights != nullptr ? rights->identity().name : std::string()));
    }
    const Consumption declared = call.auth.route->consumes;
    if (declared.includes(consumes::lock_request)) return take_lock_request_slot(call);
    if (declared.includes(consumes::poll) && call.asks_to_wait) return take_waiting_slot(call);
    if (declared.includes(consumes::stream))
        return take_member_slot(call, call.services.watches, "too many event streams are open");
    if (declared.includes(consumes::backup)) return take_backup_slot(call);
    return Problem{ProblemCode::bad_parameter, "requests on this route cannot wait"};
}

Problem identity_limit_error(std::string_view identity, std::uint64_t maximum,
                             std::string_view unit, std::string_view limit) {
    return {ProblemCode::limit_reached,
            std::string(identity) + " is limited to " + std::to_string(maximum) + ' ' +
                std::string(unit) + " on each member; nothing was done",
            R"(,"limit":"identity_)" + std::string(limit) + '"'};
}

}  // namespace gavel::api
