#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string_view>
#include <utility>
#include <vector>

#include "core/gateway.h"
#include "daemon/node/clock.h"

namespace gavel::daemon {

// A number that one thread sets and any thread reads. It orders no other memory.
template <class Number>
class PublishedNumber {
public:
    void set(Number value) { value_.store(value, std::memory_order_relaxed); }
    Number get() const { return value_.load(std::memory_order_relaxed); }

private:
    std::atomic<Number> value_{};
};

// An immutable object that one thread replaces and any thread reads.
template <class Pointer>
class PublishedPointer {
public:
    void set(Pointer value) {
        const std::lock_guard lock(mutex_);
        value_.swap(value);  // The old object is freed outside the lock.
    }
    Pointer get() const {
        const std::lock_guard lock(mutex_);
        return value_;
    }

private:
    mutable std::mutex mutex_;
    Pointer value_;
};

// The values that other threads read without a call to the core thread (see core::Gateway). Owned
// by the node. Only the core thread sets them.
class PublishedState {
public:
    PublishedNumber<std::uint64_t> applied;
    PublishedNumber<statemachine::FormatLevel> level;
    PublishedNumber<std::uint16_t> leader;
    PublishedNumber<statemachine::TimeMs> ttl_clock;
    PublishedPointer<statemachine::Ptr<statemachine::AccessState>> access;
    std::atomic<bool> is_retired = false;
    PublishedNumber<bool> is_cut_off;
    PublishedPointer<statemachine::Ptr<core::Endpoints>> endpoints;

    void set_schemas(std::vector<statemachine::Ptr<statemachine::Schema>> all) {
        using All = core::Gateway::Schemas::element_type;
        schemas_.set(all.empty() ? nullptr : std::make_shared<All>(std::move(all)));
    }
    core::Gateway::Schemas schemas() const { return schemas_.get(); }

    // The cluster's time advances with the monotonic clock until it is set again.
    void set_time(statemachine::TimeMs time, paxos::Tick now) {
        time_at_zero_.set(time - static_cast<statemachine::DurationMs>(now.ms));
    }
    statemachine::TimeMs time(paxos::Tick now = monotonic_now()) const {
        return time_at_zero_.get() + static_cast<statemachine::DurationMs>(now.ms);
    }

    // The ID never changes once the cluster is bootstrapped. Returns true when it is first set.
    bool set_history_id(std::string_view cluster_id, const statemachine::Globals& globals) {
        if (globals.founded_at == 0 || history_id() != 0) return false;
        fingerprint_.set(core::fingerprint_of(cluster_id, globals));
        history_id_.set(core::history_id_of(cluster_id, globals));
        return true;
    }
    core::HistoryId history_id() const { return history_id_.get(); }
    core::HistoryId fingerprint() const { return fingerprint_.get(); }

private:
    PublishedPointer<core::Gateway::Schemas> schemas_;
    PublishedNumber<statemachine::TimeMs> time_at_zero_;
    PublishedNumber<core::HistoryId> history_id_;
    PublishedNumber<core::HistoryId> fingerprint_;
};

}  // namespace gavel::daemon
