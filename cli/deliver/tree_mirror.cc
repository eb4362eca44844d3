#include "cli/deliver/tree_mirror.h"

#include <chrono>

#include "base/hex.h"
#include "cli/common/json_view.h"
#include "cli/output/value.h"
#include "cli/process/signals.h"

namespace gavel::cli {

namespace {

constexpr std::chrono::milliseconds mirror_retry_pause{1000};

}  // namespace

TreeMirror::TreeMirror(const std::vector<Endpoint>& endpoints, std::string prefix,
                       bool with_ephemeral)
    : prefix_(std::move(prefix)),
      with_ephemeral_(with_ephemeral),
      stream_(endpoints, stop_.get(), *this),
      thread_(start_thread_without_signals([this] { follow(); })) {}

TreeMirror::~TreeMirror() {
    ::eventfd_write(stop_.get(), 1);
    thread_.join();
}

TreeMirror::News TreeMirror::take_news() {
    eventfd_t count = 0;
    ::eventfd_read(has_news_.get(), &count);
    const std::lock_guard lock(mutex_);
    News news{.failure = std::exchange(failure_, {}), .notices = std::exchange(notices_, {})};
    if (std::exchange(has_changed_, false)) news.tree = tree_;
    return news;
}

void TreeMirror::follow() {
    do {
        auto failure = stream_.run();
        if (!failure) failure = std::exchange(refusal_, {});
        if (failure->code == "interrupted") return;
        // Keys may have changed unseen, and a new snapshot also shows that the failure has passed.
        position_.reset();
        const std::lock_guard lock(mutex_);
        failure_ = std::move(failure);
        ::eventfd_write(has_news_.get(), 1);
    } while (stream_.client().pause(mirror_retry_pause));
}

WatchListener::Request TreeMirror::begin_stream() {
    changes_.clear();  // The new stream repeats an incomplete revision or snapshot.
    return {"/v1/watch?snapshot=true&prefix=" + percent_encode(prefix_), position_};
}

void TreeMirror::on_partial() {
    refusal_ = Failure{.status = 403,
                       .code = "forbidden",
                       .detail = "you may read only some keys under '" + prefix_ +
                                 "'; a tree needs the permission read on its whole prefix"};
}

bool TreeMirror::on_event(SseEvent event) {
    if (refusal_) return false;
    const JsonDocument document(std::move(event.data));
    const JsonView data = document.root();
    if (event.type == "reset" || (event.type == "access" && data["reason"].is("rights-changed"))) {
        position_.reset();
        return false;
    }
    if (event.type == "put" || event.type == "delete") {
        const std::string key = data["key"].text();
        auto value = exact_value(data);
        if (!key.starts_with(prefix_) || (event.type == "put" && !value)) {
            refusal_ = Failure{.code = "bad-answer",
                               .detail = "the watch lacks the exact bytes of '" + key +
                                         "'; upgrade " + stream_.client().present().url()};
            return false;
        }
        const bool is_ephemeral = data["session"].exists() || data["ttl"].exists();
        if (event.type == "delete" || (!with_ephemeral_ && is_ephemeral)) value.reset();
        changes_.emplace_back(key.substr(prefix_.size()), std::move(value));
    }
    if (event.type == "bookmark" && !data["snapshot"].is_true()) stream_.on_caught_up();
    const auto id = event.id ? parse_event_id(*event.id) : std::nullopt;
    // After a reconnection, a member that lags may confirm only an earlier revision.
    if (id && (position_ ? id->revision > position_->revision : data["snapshot"].is_true()))
        complete(*id);
    return true;
}

void TreeMirror::complete(const EventId& id) {
    const std::lock_guard lock(mutex_);
    bool differs = !position_;
    if (!position_) tree_.values.clear();
    for (auto& [name, value] : std::exchange(changes_, {})) {
        if (value || tree_.values.erase(name) > 0) differs = true;
        if (value) tree_.values[name].bytes = *std::move(value);
    }
    position_ = id;
    if (!differs) return;
    tree_.revision = id.revision;
    has_changed_ = true;
    failure_.reset();
    ::eventfd_write(has_news_.get(), 1);
}

void TreeMirror::on_notice(const std::string& notice) {
    const std::lock_guard lock(mutex_);
    notices_.push_back(notice);
    ::eventfd_write(has_news_.get(), 1);
}

}  // namespace gavel::cli
