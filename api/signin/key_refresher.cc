#include "api/signin/key_refresher.h"

#include <sys/eventfd.h>

#include <utility>
#include <variant>

#include "api/problem.h"
#include "api/signin/key_set.h"
#include "base/thread_name.h"

namespace gavel::api::signin {

void KeyRefresher::start(core::Gateway& gateway) {
    const std::lock_guard lock(mutex_);
    gateway_ = &gateway;
    interrupt_ = Descriptor(::eventfd(0, EFD_CLOEXEC));
    is_started_ = true;
    scheduler_ = std::thread([this] { run(); });
}

void KeyRefresher::stop() {
    std::list<std::future<void>> downloads;  // Its destructor waits for them.
    {
        const std::lock_guard lock(mutex_);
        if (!std::exchange(is_started_, false)) return;
        downloads.swap(downloads_);
    }
    ::eventfd_write(interrupt_.get(), 1);
    wake_.notify_one();
    scheduler_.join();
}

bool KeyRefresher::fetch(statemachine::Issuer issuer,
                         std::function<void(Result<KeySet, Unfit>)> done) {
    const std::lock_guard lock(mutex_);
    if (!is_started_ || downloads_.size() >= 2 * refreshes_max) return false;
    downloads_.push_back(std::async(
        std::launch::async, [this, issuer = std::move(issuer), done = std::move(done)]() mutable {
            // The future would keep what the callback has captured.
            std::exchange(done, nullptr)(fetch_key_set(issuer, interrupt_.get()));
        }));
    return true;
}

bool KeyRefresher::request(const std::string& name) {
    const std::lock_guard lock(mutex_);
    Schedule& schedule = schedules_[name];
    if (!schedule.is_requested && Clock::now() >= schedule.next_request) {
        schedule.is_requested = true;
        wake_.notify_one();
    }
    return schedule.is_requested;
}

std::vector<Alarm> KeyRefresher::alarms() const {
    const std::lock_guard lock(mutex_);
    std::vector<Alarm> alarms;
    for (const auto& [name, schedule] : schedules_) {
        if (schedule.error.empty()) continue;
        alarms.push_back(make_alarm(AlarmCode::issuer_keys_stale,
                                    {{"issuer", name}, {"reason", schedule.error}}));
    }
    return alarms;
}

void KeyRefresher::run() {
    set_thread_name("gaveld-keys");
    for (std::unique_lock lock(mutex_); is_started_;) {
        downloads_.remove_if([](const std::future<void>& download) {
            return download.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
        });
        start_due_refreshes();
        wake_.wait_for(lock, std::chrono::seconds(1));
    }
}

void KeyRefresher::start_due_refreshes() {
    const auto access_state = gateway_->access();
    const auto& issuers = access_state->issuers;
    std::erase_if(schedules_, [&](const auto& entry) {
        return !entry.second.is_running &&
               (!issuers.contains(entry.first) || issuers.at(entry.first)->keys_url.empty());
    });
    for (const auto& [name, issuer] : issuers) {
        if (issuer->keys_url.empty() || downloads_.size() >= refreshes_max) continue;
        Schedule& schedule = schedules_[name];
        const bool may_be_fixed = !schedule.error.empty() && schedule.revision != issuer->revision;
        const bool is_due = schedule.is_requested || may_be_fixed || Clock::now() >= schedule.due;
        if (schedule.is_running || !is_due) continue;
        schedule.is_running = true;
        schedule.revision = issuer->revision;
        downloads_.push_back(std::async(std::launch::async, &KeyRefresher::refresh, this, *issuer,
                                        schedule.is_requested));
    }
}

void KeyRefresher::refresh(statemachine::Issuer issuer, bool was_requested) {
    const std::string name = issuer.name;
    auto keys = fetch_key_set(issuer, interrupt_.get());
    if (!keys) return finish(name, was_requested, retry_interval, keys.error().why);
    if (keys->text == issuer.keys) return finish(name, was_requested, refresh_interval);

    issuer.keys = std::move(keys->text);
    const statemachine::Precondition unchanged{statemachine::Precondition::Kind::matches,
                                               {std::exchange(issuer.revision, 0)}};
    gateway_->submit(
        {.command =
             statemachine::ChangeAccess{statemachine::SetIssuer{std::move(issuer)}, unchanged},
         .timeout = std::chrono::seconds(5),
         .caller = {.by = statemachine::Caller::By::socket}},
        [this, name, was_requested](const core::SubmitResult& result) {
            const auto* executed = std::get_if<core::Executed>(&result);
            // Other alarms report a cluster that cannot execute commands.
            if (executed == nullptr) return finish(name, was_requested, retry_interval);
            if (std::holds_alternative<statemachine::AccessChanged>(executed->outcome)) {
                const std::string target = "/v1/access/issuers/" + name;
                if (audit_) {
                    audit_({.event = "operator",
                            .method = "PUT",
                            .target = target,
                            .subject = "keys fetched from keys_url",
                            .status = 200,
                            .issuer = name});
                }
                return finish(name, was_requested, refresh_interval);
            }
            if (std::holds_alternative<statemachine::PreconditionFailed>(executed->outcome))
                return finish(name, false, Clock::duration::zero());
            finish(name, was_requested, retry_interval, to_problem(executed->outcome).detail);
        });
}

void KeyRefresher::finish(const std::string& name, bool serves_request, Clock::duration pause,
                          std::string error) {
    const std::lock_guard lock(mutex_);
    Schedule& schedule = schedules_.at(name);
    schedule.is_running = false;
    schedule.due = Clock::now() + pause;
    // An interrupted download says nothing about the issuer.
    if (is_started_) schedule.error = std::move(error);
    if (serves_request) {
        schedule.is_requested = false;
        schedule.next_request = Clock::now() + request_interval;
    }
    wake_.notify_one();
}

}  // namespace gavel::api::signin
