#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/gateway.h"
#include "core/snapshot/snapshot_source.h"
#include "daemon/node/backup.h"
#include "daemon/node/clients.h"
#include "daemon/node/disk.h"
#include "persistence/identity.h"

namespace gavel::daemon {

// Serves the state on disk: as snapshots to other members, and as backups to clients. An open copy
// keeps disk space from being reused, so copies are aborted when that space is needed. Owned by the
// node and used only on the core thread.
class SnapshotServer {
public:
    struct Callbacks {
        // Returns false if the chunk was dropped.
        std::function<bool(paxos::MemberId, proto::SnapshotChunk)> send{};
        // Returns why the member cannot serve a backup now, or nothing if it can.
        std::function<std::optional<core::Failure>()> rejection{};
    };

    SnapshotServer(const persistence::Identity& identity, Disk& disk, Clients& clients,
                   Callbacks callbacks);

    void on_ask(paxos::MemberId from, const proto::SnapshotAsk& ask);
    std::map<paxos::MemberId, paxos::Slot> fetched() const { return source_.fetched(); }

    // Opens a backup once the state on disk has reached `least`. For the first half of the timeout,
    // it also waits for `preferred`.
    void request_backup(std::uint64_t least, std::uint64_t preferred,
                        std::chrono::milliseconds timeout,
                        std::function<void(core::BackupResult)> done);

    void tick();
    // Aborts copies if they hold so much space that the next commit might not fit.
    void limit_held_space();
    void abort_all();
    // Closes all copies, because the state that replaces this one needs their space.
    void close_for_install();
    // Closes all backups before it returns, because their store is about to close.
    void close_for_exit();

    void add_to(core::Status& status) const;

private:
    using Clock = std::chrono::steady_clock;
    struct BackupRequest {
        std::uint64_t least{};
        std::uint64_t preferred{};
        Clock::time_point preferred_until{};
        Clock::time_point deadline{};
        std::function<void(core::BackupResult)> done{};
    };

    void serve_requests();
    core::BackupResult open_backup();
    bool has_open_backups() const;
    void close_backups_in_background();

    const persistence::Identity& identity_;
    Disk& disk_;
    Clients& clients_;
    std::function<std::optional<core::Failure>()> rejection_;
    core::SnapshotSource source_;
    std::vector<BackupRequest> requests_;
    std::vector<std::weak_ptr<BackupWriter>> open_backups_;
};

}  // namespace gavel::daemon
