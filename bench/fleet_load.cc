#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <stdexcept>

#include "base/prng.h"
#include "bench/fleet_locker.h"
#include "bench/fleet_watcher.h"

namespace gavel::bench {

namespace {

// In each group, the first few clients want the same lock at the same time, and the last one holds
// its lock for most of the interval. The others hold a lock of their own briefly.
constexpr std::size_t fleet_group_size = 40;
constexpr std::size_t rivals_in_group = 4;
constexpr auto brief_hold = std::chrono::milliseconds(100);
// Additional pairs of clients take turns at a lock and hold it for two TTLs. Only their locks
// depend on keep-alives, and only they have a rival waiting throughout a change of leaders.
constexpr std::size_t clients_per_long_pair = 500;

constexpr auto publish_interval = std::chrono::seconds(1);
constexpr auto fleet_drain_max = std::chrono::seconds(30);

// Changes the watched key once a second. Its versions show whether each put ran exactly once.
class FleetPublisher {
public:
    explicit FleetPublisher(Fleet& fleet)
        : fleet_(fleet), connection_(fleet.connect(0)), timer_(fleet.io) {}

    void publish() {
        const auto now = Clock::now();
        is_finished_ = now >= fleet_.end;
        if (is_finished_) return;
        ++puts_;
        fleet_.published_at.emplace(version_ + 1, now);
        const HttpRequest request("PUT", "/v1/config/" + fleet_.watched_key(), connection_.host(),
                                  std::to_string(puts_));
        connection_.write(request, [this, now](const Reply& reply) {
            if (reply.ok()) version_ = json_number(reply.body, "version");
            if (!reply.ok()) fleet_.record_failure(reply);
            timer_.expires_at(now + publish_interval);
            timer_.async_wait([this](auto) { publish(); });
        });
    }

    bool is_finished() const { return is_finished_; }
    std::uint64_t version() const { return version_; }
    std::uint64_t repeated_puts() const { return version_ - std::min(version_, puts_); }

private:
    Fleet& fleet_;
    GavelConnection connection_;
    boost::asio::steady_timer timer_;
    std::uint64_t puts_{};
    std::uint64_t version_{};
    bool is_finished_{};
};

// Puts at full speed during the middle third of the run.
class FleetWriter {
public:
    FleetWriter(Fleet& fleet, std::size_t index, Histogram& latency)
        : fleet_(fleet),
          latency_(latency),
          connection_(fleet.connect(index)),
          timer_(fleet.io),
          prng_(fleet.options.seed + index),
          value_(make_value(fleet.options.value_size)) {}

    void start() {
        timer_.expires_at(fleet_.begin + fleet_.options.duration / 3);
        timer_.async_wait([this](auto) { put(); });
    }

private:
    void put() {
        const auto now = Clock::now();
        if (now >= fleet_.end - fleet_.options.duration / 3) return;
        const HttpRequest request(
            "PUT", "/v1/config/bench/" + std::to_string(prng_.below(fleet_.options.keys)),
            connection_.host(), value_, "application/octet-stream");
        connection_.write(request, [this, now](const Reply& reply) {
            if (reply.ok()) latency_.record((Clock::now() - now).count());
            if (!reply.ok()) fleet_.record_failure(reply);
            put();
        });
    }

    Fleet& fleet_;
    Histogram& latency_;
    GavelConnection connection_;
    boost::asio::steady_timer timer_;
    Prng prng_;
    std::string value_;
};

class FleetLoad {
public:
    FleetLoad(const Options& options, std::size_t clients)
        : fleet_(options), publisher_(fleet_), drain_timer_(fleet_.io) {
        fleet_.begin = Clock::now() + options.warmup;
        fleet_.end = fleet_.begin + options.duration;
        for (std::size_t i = 0; i < clients; ++i) {
            lockers_.emplace_back(fleet_, i, plan_of(i, clients)).start();
        }
        const std::size_t pairs = clients / clients_per_long_pair;
        for (std::size_t i = 0; i < 2 * pairs; ++i) {
            lockers_.emplace_back(fleet_, clients + i, long_plan(clients, i / 2, pairs)).start();
        }
        for (std::size_t i = 0; i < options.watchers; ++i) {
            watchers_.emplace_back(fleet_, i).start_at(spread(i, options.watchers));
        }
        for (std::size_t i = 0; i < options.writers; ++i) {
            writers_.emplace_back(fleet_, i, puts_).start();
        }
    }

    Result run() {
        publisher_.publish();
        stop_when_drained(fleet_.end);
        fleet_.io.run_until(fleet_.end + fleet_drain_max);
        return summarise();
    }

private:
    // Spreads starts evenly over the first interval.
    Clock::time_point spread(std::size_t index, std::size_t count) const {
        const Clock::duration interval = fleet_.options.lock_interval;
        return fleet_.begin +
               interval / static_cast<std::int64_t>(count) * static_cast<std::int64_t>(index);
    }

    FleetLocker::Plan plan_of(std::size_t index, std::size_t clients) const {
        const std::size_t place = index % fleet_group_size;
        const std::size_t lock = place < rivals_in_group ? index - place : index;
        const bool holds_long = place == fleet_group_size - 1;
        return {.lock = lock,
                .first_due = spread(lock, clients),
                .hold = holds_long ? fleet_.options.lock_interval * 7 / 10 : brief_hold,
                .interval = fleet_.options.lock_interval};
    }

    FleetLocker::Plan long_plan(std::size_t first_lock, std::size_t pair, std::size_t pairs) const {
        const Clock::duration hold = 2 * fleet_.options.session_ttl;
        const Clock::duration interval = 2 * hold + fleet_.options.lock_interval;
        const auto offset =
            interval / static_cast<std::int64_t>(pairs) * static_cast<std::int64_t>(pair);
        return {.lock = first_lock + pair,
                .first_due = fleet_.begin + offset,
                .hold = hold,
                .interval = interval};
    }

    std::ptrdiff_t unfinished_lockers() const {
        return std::count_if(lockers_.begin(), lockers_.end(),
                             [](const FleetLocker& locker) { return !locker.is_finished(); });
    }

    std::ptrdiff_t lagging_watchers() const {
        return std::count_if(watchers_.begin(), watchers_.end(), [this](const auto& watcher) {
            return watcher.version() < publisher_.version();
        });
    }

    void stop_when_drained(Clock::time_point from) {
        drain_timer_.expires_at(from);
        drain_timer_.async_wait([this](auto) {
            if (publisher_.is_finished() && unfinished_lockers() == 0 && lagging_watchers() == 0) {
                return fleet_.io.stop();
            }
            stop_when_drained(Clock::now() + std::chrono::milliseconds(100));
        });
    }

    Result summarise() {
        Result& result = fleet_.result;
        result.scenario = "fleet";
        result.clients = lockers_.size();
        result.seconds = std::chrono::duration<double>(fleet_.options.duration).count();
        const auto add = [&](const std::string& name, auto value) {
            result.extras.emplace_back(name, static_cast<double>(value));
        };
        const auto add_latency = [&](const std::string& name, const Histogram& latency) {
            add(name + "_count", latency.count());
            add(name + "_p50_ms", static_cast<double>(latency.percentile_ns(0.5)) / 1e6);
            add(name + "_p99_ms", static_cast<double>(latency.percentile_ns(0.99)) / 1e6);
            add(name + "_max_ms", static_cast<double>(latency.max_ns()) / 1e6);
        };
        add("lost_locks", fleet_.lost_locks);
        add("two_holders", fleet_.exclusion.overlaps());
        add("stale_tokens", fleet_.exclusion.stale_tokens());
        add("ambiguous_releases", fleet_.ambiguous_releases);
        add("unfinished_clients", unfinished_lockers());
        add("keep_alives", fleet_.keep_alives);
        add("repeated_puts", publisher_.repeated_puts());
        add("wrong_events", fleet_.wrong_events);
        add("watch_resets", fleet_.watch_resets);
        add("lagging_watchers", lagging_watchers());
        add_latency("contended", fleet_.contended_acquires);
        add_latency("release", fleet_.releases);
        add_latency("event", fleet_.event_delays);
        add_latency("put", puts_);
        return result;
    }

    Fleet fleet_;
    FleetPublisher publisher_;
    boost::asio::steady_timer drain_timer_;
    Histogram puts_;
    std::deque<FleetLocker> lockers_;
    std::deque<FleetWatcher> watchers_;
    std::deque<FleetWriter> writers_;
};

}  // namespace

Result run_fleet(const Options& options, std::size_t clients) {
    if (options.backend != "gavel") throw std::runtime_error("fleet: gavel only");
    return FleetLoad(options, clients).run();
}

}  // namespace gavel::bench
