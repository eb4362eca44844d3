#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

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
class Node final : public core::Gateway {
public:
    using Options = NodeOptions;

    // Recovers, verifying what it reads; listens for peers. The error is one line for an operator.
    static Result<std::unique_ptr<Node>, persistence::StorageError> open(
        Options options, persistence::LogStore log, persistence::StateStore state);
    ~Node() override;

    void start();
    // It is a founder, and has not taken part in anything yet. From any thread.
    bool waits_for_founders() const;
    // It is not ready any more, and serves all the same. From any thread.
    void announce_stop();
    // Takes no new commands; hands leadership over if it can within the time. From any thread.
    void hand_over(std::chrono::milliseconds patience);
    // Makes the log durable, and the state if it lacks few commands. Callbacks still waiting get
    // shutting_down. A commit of the state may go on until the node is destroyed.
    void stop();

    void submit(core::Submission submission, std::function<void(core::SubmitResult)> done) override;
    void submit_all(std::vector<Submit> submits) override;
    void read(core::ReadOptions options, core::Query query) override;
    void read_all(std::vector<Read> reads) override;
    void keep_alive(statemachine::SessionId session, statemachine::Caller caller,
                    std::chrono::milliseconds timeout,
                    std::function<void(core::KeepAliveResult)> done) override;
    void leases(std::vector<statemachine::SessionId> sessions, std::chrono::milliseconds patience,
                std::function<void(core::Leases)> done) override;
    void hand_over(core::HandOverWish wish, std::chrono::milliseconds timeout,
                   std::function<void(core::HandOverResult)> done) override;
    void begin_upgrade() override;
    void status(std::function<void(core::Status)> done) override;
    void backup(statemachine::Revision least, std::chrono::milliseconds timeout,
                std::function<void(core::BackupResult)> done) override;
    std::shared_ptr<void> subscribe(std::function<void(Changes)> sink) override;
    Schemas schemas() const override;
    statemachine::Ptr<statemachine::AccessState> access() const override;
    std::uint64_t applied() const override;
    statemachine::FormatLevel level() const override;
    statemachine::TimeMs time() const override;
    std::uint16_t leader() const override;
    core::HistoryId history_id() const override;

private:
    class Impl;
    explicit Node(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace gavel::daemon
