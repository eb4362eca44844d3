#pragma once

#include <sys/eventfd.h>

#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/descriptor.h"
#include "cli/commands/watch_stream.h"
#include "cli/tree/tree.h"

namespace gavel::cli {

// Keeps a copy of a tree current through a watch, and retries after every failure. It has a thread
// of its own, so an owner that is busy with a slow check continues with the latest revision, and
// not with a backlog. The copy is always a complete revision of the whole prefix.
class TreeMirror : private WatchListener {
public:
    // Holds what has happened since the last call of take_news().
    struct News {
        std::optional<Tree> tree{};
        std::optional<Failure> failure{};  // The watch could not start, or was refused.
        std::vector<std::string> notices{};
    };

    TreeMirror(const std::vector<Endpoint>& endpoints, std::string prefix, bool with_ephemeral);
    ~TreeMirror() override;
    TreeMirror(const TreeMirror&) = delete;
    TreeMirror& operator=(const TreeMirror&) = delete;

    // This becomes readable when there is news.
    int fd() const { return has_news_.get(); }
    News take_news();

private:
    void follow();
    void complete(const EventId& id);

    Request begin_stream() override;
    void on_partial() override;
    bool on_event(SseEvent event) override;
    void on_drained() override {}
    void on_notice(const std::string& notice) override;
    bool is_finished() const override { return refusal_.has_value(); }

    const std::string prefix_;
    const bool with_ephemeral_;
    const Descriptor stop_{::eventfd(0, EFD_CLOEXEC)};
    const Descriptor has_news_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};

    // Only the thread uses these.
    WatchStream stream_;
    std::optional<EventId> position_{};  // Without one, the events are those of a snapshot.
    // These wait for the end of their revision or snapshot. A deletion has no value.
    std::vector<std::pair<std::string, std::optional<std::string>>> changes_{};
    std::optional<Failure> refusal_{};

    std::mutex mutex_;  // It guards the next four.
    Tree tree_{};
    bool has_changed_ = false;
    std::optional<Failure> failure_{};
    std::vector<std::string> notices_{};

    std::thread thread_;
};

}  // namespace gavel::cli
