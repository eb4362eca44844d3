#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "api/call.h"
#include "api/http.h"
#include "api/watch/event_text.h"
#include "api/watch/watch_hub.h"

namespace gavel::api {

// An event stream in the making: what its call, its filter and its places are.
struct NewStream {
    CallPtr call{};
    core::WatchFilter filter{};
    std::shared_ptr<void> place{};  // Among the bounded number of streams.
    WatchHub::Attention attention{};
    statemachine::Revision revision{};  // All that comes is above it, or is what is there.
    std::string first{};                // Is sent before all else.
    bool is_far_behind{};               // Its position may soon be forgotten.
    // The client may ask for more frequent bookmarks than the default.
    std::optional<std::chrono::milliseconds> heartbeat{};
    bool accepts_stale{};  // It stays open while the member is cut off.
    bool is_confirmed{};   // Its start was a linearizable read, and it wants confirmed bookmarks.
};

Response stream_head();

// The data of an event that says nothing but where the stream stands.
std::string position_data(statemachine::Revision revision);

// A stream of events that catches up first, in its own way, and then is sent each batch as it
// comes. Kept alive by the hub and its call.
class Stream : public WatchHub::Watcher,
               public StreamConfirmer::Listener,
               public std::enable_shared_from_this<Stream> {
public:
    explicit Stream(NewStream& given)
        : call_(std::move(given.call)),
          filter_(std::move(given.filter)),
          place_(std::move(given.place)),
          heartbeat_(given.heartbeat),
          accepts_stale_(given.accepts_stale) {}

    void start(NewStream given);
    void on_changes(const Matched& matched) override;
    void on_aged() override;
    void on_tick(std::chrono::steady_clock::time_point now) override;
    void on_access_changed() override { static_cast<void>(is_still_allowed()); }
    std::optional<statemachine::TokenId> token() const override { return call_->auth.token_id(); }
    void on_end() override;
    void confirm(std::chrono::steady_clock::time_point as_of,
                 statemachine::Revision applied) override;
    bool gone() const final { return gone_; }

protected:
    virtual bool has_caught_up() const = 0;
    virtual void begin() = 0;
    // Changes that come before it has caught up.
    virtual void meanwhile(const Matched& matched) = 0;
    // The client has taken all that it was sent.
    virtual void on_drained() = 0;

    const CallPtr& call() const { return call_; }
    const core::WatchFilter& filter() const { return filter_; }
    Values values() const { return values_; }
    bool owes_confirmation() const { return confirmed_.has_value(); }
    WatchHub& hub() const { return call_->services.hub; }
    Budget& budget() const { return call_->services.answers; }
    core::HistoryId history_id() const { return call_->services.gateway.history_id(); }

    void note_bookmark(std::chrono::steady_clock::time_point at) { last_bookmark_ = at; }
    void send(std::string text) { send(std::make_shared<const std::string>(std::move(text))); }
    void send(std::shared_ptr<const std::string> text);

    // Never skipped: what it got is whole up to its last id, where it may resume.
    void cut();
    void finish();
    void bookmark();

private:
    // False: it has ended.
    bool is_still_allowed();
    void end_with(const Problem& problem);
    void leave();

    CallPtr call_;
    core::WatchFilter filter_;
    std::shared_ptr<void> place_;
    std::optional<std::chrono::milliseconds> heartbeat_;
    bool accepts_stale_;
    Values values_ = values_for(call_->parameters);
    // The connection discards the request's headers when the stream starts.
    bool follows_endpoints_ = call_->request.header("known-endpoints") != nullptr;
    // A client that follows the membership received these with the head of the stream.
    statemachine::Ptr<core::Endpoints> endpoints_ = call_->services.gateway.endpoints();
    std::chrono::steady_clock::time_point last_bookmark_{};
    // The next bookmark reports this time, which counts from the arrival of the request.
    std::optional<std::chrono::milliseconds> confirmed_{};
    bool is_quiet_ = true;  // No event came for it since the last on_aged().
    bool gone_{};
};

}  // namespace gavel::api
