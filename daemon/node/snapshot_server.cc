#include "daemon/node/snapshot_server.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "daemon/logging/log.h"
#include "daemon/node/clock.h"

namespace gavel::daemon {
namespace {

// An HTTP thread holds this, and ends before the node is destroyed. Once the member has stopped,
// there is nothing more to read.
class OpenBackup final : public core::Backup {
public:
    OpenBackup(Clients& clients, Disk& disk, std::shared_ptr<BackupWriter> writer)
        : clients_(clients), disk_(disk), writer_(std::move(writer)) {}

    std::uint64_t applied() const override { return writer_->applied(); }

    void read(std::function<void(Piece)> done) override {
        clients_.enter([&disk = disk_, writer = writer_, done = std::move(done)] {
            const auto piece = std::make_shared<Piece>();
            disk.run_aside(
                [writer, piece] {
                    auto next = writer->next();
                    if (!next) return;
                    piece->bytes = std::make_shared<const std::string>(std::move(next->bytes));
                    piece->last = next->last;
                },
                [piece, done] { done(*piece); });
        });
    }

private:
    Clients& clients_;
    Disk& disk_;
    std::shared_ptr<BackupWriter> writer_;
};

}  // namespace

SnapshotServer::SnapshotServer(const persistence::Identity& identity, Disk& disk, Clients& clients,
                               Callbacks callbacks)
    : identity_(identity),
      disk_(disk),
      clients_(clients),
      rejection_(std::move(callbacks.rejection)),
      source_({.open = [this] { return disk_.snapshot(); },
               .run = std::bind_front(&Disk::run_aside, &disk),
               .send = std::move(callbacks.send)}) {}

void SnapshotServer::on_ask(paxos::MemberId from, const proto::SnapshotAsk& ask) {
    source_.on_ask(from, ask, monotonic_now());
}

void SnapshotServer::request_backup(std::uint64_t least, std::uint64_t preferred,
                                    std::chrono::milliseconds timeout,
                                    std::function<void(core::BackupResult)> done) {
    // There is no copy of a state that has never been written.
    requests_.push_back({.least = std::max<std::uint64_t>(least, 1),
                         .preferred = preferred,
                         .preferred_until = Clock::now() + timeout / 2,
                         .deadline = Clock::now() + timeout,
                         .done = std::move(done)});
    serve_requests();
}

void SnapshotServer::tick() {
    source_.tick(monotonic_now());
    serve_requests();
}

void SnapshotServer::serve_requests() {
    for (BackupRequest& request : std::exchange(requests_, {})) {
        if (Clock::now() >= request.preferred_until) request.preferred = 0;
        if (const auto failure = rejection_()) {
            request.done(*failure);
        } else if (disk_.durable_slot().number >= std::max(request.least, request.preferred)) {
            request.done(open_backup());
        } else if (Clock::now() >= request.deadline) {
            request.done(core::Failure{core::Failure::Kind::timed_out});
        } else {
            requests_.push_back(std::move(request));
        }
    }
}

core::BackupResult SnapshotServer::open_backup() {
    auto snapshot = disk_.snapshot();
    if (snapshot == nullptr) return core::Failure{core::Failure::Kind::overloaded};
    const BackupHeader header{.format_level = snapshot->level(),
                              .cluster_id = identity_.cluster_id,
                              .alpha = identity_.alpha,
                              .member = identity_.member,
                              .name = identity_.name,
                              .applied = snapshot->revision()};
    const std::uint64_t slot = snapshot->applied();
    auto writer = std::make_shared<BackupWriter>(
        std::make_unique<CheckedSnapshot>(std::move(snapshot)), header);
    std::erase_if(open_backups_, [](const auto& each) { return each.expired(); });
    open_backups_.push_back(writer);
    log::write(log::backup, {{"slot", slot}});
    return std::make_shared<OpenBackup>(clients_, disk_, std::move(writer));
}

bool SnapshotServer::has_open_backups() const {
    return !std::ranges::all_of(open_backups_, [](const auto& each) { return each.expired(); });
}

// The state may fill half of its size limit, and a commit writes an eighth of it. A client can take
// its backup again later, and a member starts its fetch again.
void SnapshotServer::limit_held_space() {
    // A fetch may always hold this much, beyond the limit if need be, or it would never end under a
    // small limit. A backup may do so only if the state has outgrown its half and leaves no space.
    constexpr std::uint64_t held_bytes_least = 64ULL << 20;
    const std::uint64_t map_bytes = disk_.state().map_bytes();
    const std::uint64_t held = disk_.state().bytes_held();
    const std::uint64_t left = map_bytes - std::min(map_bytes, disk_.state_bytes());
    const bool fills_volume = held > disk_.room().beside_state() / 2;
    if (held <= left / 2 && !fills_volume) return;
    const bool is_much = held > held_bytes_least || fills_volume;
    const bool has_outgrown = left < map_bytes / 4;
    const log::Fields fields{{"map_bytes", map_bytes}, {"held_bytes", held}};
    if ((is_much || !has_outgrown) && has_open_backups()) {
        log::write(log::backups_aborted, fields);
        close_backups_in_background();
    }
    if (is_much && source_.let_go()) log::write(log::snapshots_aborted, fields);
}

void SnapshotServer::abort_all() {
    if (has_open_backups()) {
        log::write(log::backups_aborted);
        close_backups_in_background();
    }
    if (source_.let_go()) log::write(log::snapshots_aborted);
}

void SnapshotServer::close_for_install() {
    source_.close();
    close_backups_in_background();
}

// Closing waits for a piece that is being read, which the core thread must not do.
void SnapshotServer::close_backups_in_background() {
    std::vector<std::shared_ptr<BackupWriter>> writers;
    for (const auto& weak : std::exchange(open_backups_, {})) {
        if (auto writer = weak.lock()) writers.push_back(std::move(writer));
    }
    disk_.run_aside(
        [writers = std::move(writers)] {
            for (const auto& writer : writers) writer->close();
        },
        [] {});
}

void SnapshotServer::close_for_exit() {
    serve_requests();
    for (const auto& weak : std::exchange(open_backups_, {})) {
        if (const auto writer = weak.lock()) writer->close();
    }
}

void SnapshotServer::add_to(core::Status& status) const {
    status.snapshots_sent = source_.snapshots_sent();
    status.snapshot_bytes_sent = source_.bytes_sent();
}

}  // namespace gavel::daemon
