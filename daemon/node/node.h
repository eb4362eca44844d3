#pragma once

#include <chrono>
#include <memory>

#include "base/result.h"
#include "core/gateway.h"
#include "daemon/node/node_options.h"
#include "persistence/log/log_store.h"
#include "persistence/state/state_store.h"

namespace gavel::daemon {

// A running member: the core on a thread of its own, driven by clock, disk and peers, and the door
// to it for HTTP. docs/architecture.md has the threads and the order in which a turn is spent.
//
// A fresh member of a cluster of several does not vote, and answers no one, before it has shaken
// hands with every initial member and pinned their incarnations: a directory that was wiped and
// made anew cannot come back as an acceptor that forgot its promises.
class Node : public core::Gateway {
public:
    using Options = NodeOptions;

    // Recovers, verifying what it reads; listens for peers. The error is one line for an operator.
    static Result<std::unique_ptr<Node>, persistence::StorageError> open(
        Options options, persistence::LogStore log, persistence::StateStore state);

    virtual void start() = 0;
    // Call this once all threads of the process run: their stacks count against resource limits.
    virtual void monitor_memory() = 0;
    // It is a founder, and has not taken part in anything yet. From any thread.
    virtual bool waits_for_founders() const = 0;
    // It is not ready any more, and serves all the same. From any thread.
    virtual void announce_stop() = 0;
    // Takes no new commands; hands leadership over if it can within the time. From any thread.
    virtual void hand_over(std::chrono::milliseconds patience) = 0;
    using core::Gateway::hand_over;
    // Makes the log durable, and the state if it lacks few commands. Callbacks still waiting get
    // shutting_down. A commit of the state may go on until the destructor, which also calls this.
    virtual void stop() = 0;

private:
    class Impl;
};

}  // namespace gavel::daemon
