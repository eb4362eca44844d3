#include "bench/fleet_watcher.h"

namespace gavel::bench {

namespace {

constexpr Patience poll_patience{std::chrono::minutes(2), std::chrono::seconds(25)};

}  // namespace

FleetWatcher::FleetWatcher(Fleet& fleet, std::size_t index)
    : fleet_(fleet), connection_(fleet.connect(index)), timer_(fleet.io) {}

void FleetWatcher::start_at(Clock::time_point time) {
    timer_.expires_at(time);
    timer_.async_wait([this](auto) { position_.empty() ? read_snapshot() : follow(); });
}

HttpRequest FleetWatcher::poll_request(const std::string& parameters) const {
    return {"GET", "/v1/watch?prefix=" + fleet_.watched_key() + "&values=base64&" + parameters,
            connection_.host()};
}

// A position is a revision and the id of the cluster's history. The first poll supplies the id.
void FleetWatcher::read_snapshot() {
    connection_.send(poll_request("wait=0ms"), [this](const Reply& polled) {
        if (!polled.ok()) return recover(polled);
        const std::string_view position = json_field(polled.body, "position");
        const HttpRequest list("GET", "/v1/config?prefix=" + fleet_.watched_key(),
                               connection_.host());
        connection_.send(list, [this, history = std::string(position.substr(position.find('.')))](
                                   const Reply& listed) {
            if (!listed.ok()) return recover(listed);
            position_ = std::string(json_field(listed.body, "revision")) + history;
            version_ = json_number(listed.body, "version");
            follow();
        });
    });
}

void FleetWatcher::follow() {
    connection_.send(
        poll_request("wait=20s&since=" + position_),
        [this](const Reply& reply) { reply.ok() ? on_events(reply.body) : recover(reply); },
        poll_patience);
}

void FleetWatcher::on_events(std::string_view body) {
    constexpr std::string_view field = "\"version\"";
    for (auto at = body.find(field); at != std::string_view::npos; at = body.find(field, at + 1)) {
        const std::uint64_t version = json_number(body.substr(at), "version");
        if (version != version_ + 1) ++fleet_.wrong_events;
        version_ = version;
        const auto published = fleet_.published_at.find(version);
        if (published == fleet_.published_at.end()) continue;
        fleet_.event_delays.record((Clock::now() - published->second).count());
    }
    position_ = json_field(body, "position");
    follow();
}

void FleetWatcher::recover(const Reply& reply) {
    if (reply.status != 410) {
        fleet_.record_failure(reply);
        return start_at(Clock::now() + std::chrono::seconds(1));
    }
    ++fleet_.watch_resets;
    position_.clear();
    read_snapshot();
}

}  // namespace gavel::bench
