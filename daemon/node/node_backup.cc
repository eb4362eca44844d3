#include <algorithm>

#include "daemon/logging/log.h"
#include "daemon/node/checked_snapshot.h"
#include "daemon/node/node_impl.h"

// The part of a node that copies its state to clients.
namespace gavel::daemon {

// Held by an HTTP thread. The member may end before: then there is nothing more to be read.
class Node::Impl::OpenBackup final : public core::Backup {
public:
    OpenBackup(Impl& node, std::shared_ptr<BackupWriter> writer)
        : node_(node), writer_(std::move(writer)) {}

    std::uint64_t applied() const override { return writer_->applied(); }

    void read(std::function<void(Piece)> done) override {
        node_.enter([&node = node_, writer = writer_, done = std::move(done)] {
            const auto piece = std::make_shared<Piece>();
            node.disk_.run_aside(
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
    Impl& node_;  // HTTP ends before it.
    std::shared_ptr<BackupWriter> writer_;
};

void Node::Impl::backup(statemachine::Revision least, std::chrono::milliseconds timeout,
                        std::function<void(core::BackupResult)> done) {
    if (!core_ || lacks_state()) return done(core::Failure{unavailable()});
    const bool is_full = volume_ == VolumeIs::full || volume_ == VolumeIs::full_for_the_state;
    // Of a state from nothing there is no copy.
    waiting_backups_.push_back({.least = std::max<statemachine::Revision>(least, 1),
                                .wished = is_full ? 0 : globals().applied,
                                .wished_until = Clock::now() + timeout / 2,
                                .deadline = Clock::now() + timeout,
                                .done = std::move(done)});
    state_wanted_ = globals().applied;
    serve_backups();
}

void Node::Impl::serve_backups() {
    for (auto& waiting : std::exchange(waiting_backups_, {})) {
        if (Clock::now() >= waiting.wished_until) waiting.wished = 0;
        if (!core_ || leaving_) {
            waiting.done(core::Failure{unavailable()});
        } else if (disk_.durable_applied() >= std::max(waiting.least, waiting.wished)) {
            auto snapshot = disk_.snapshot();
            if (snapshot == nullptr) {
                waiting.done(core::Failure{core::Failure::Kind::overloaded});
                continue;
            }
            const BackupHeader header{.format_level = snapshot->level(),
                                      .cluster_id = identity_.cluster_id,
                                      .alpha = identity_.alpha,
                                      .member = identity_.member,
                                      .name = identity_.name,
                                      .applied = snapshot->applied()};
            auto writer = std::make_shared<BackupWriter>(
                std::make_unique<CheckedSnapshot>(std::move(snapshot)), header);
            std::erase_if(open_backups_, [](const auto& each) { return each.expired(); });
            open_backups_.push_back(writer);
            log::write(log::backup, {{"slot", header.applied}});
            waiting.done(std::make_shared<OpenBackup>(*this, std::move(writer)));
        } else if (Clock::now() >= waiting.deadline) {
            waiting.done(core::Failure{core::Failure::Kind::timed_out});
        } else {
            waiting_backups_.push_back(std::move(waiting));
        }
    }
}

// What an open snapshot holds is not used again, so the file grows. Before map or volume is full a
// backup is had another time, and a member that fetches the state begins anew. The state may fill
// half of the map, and a commit writes an eighth of it.
void Node::Impl::bound_snapshots() {
    // A fetch may always hold so much, beyond the map if need be, or it would never end in a small
    // one. A backup may only when the state has outgrown its half and leaves it no room.
    constexpr std::uint64_t held_bytes_least = 64ULL << 20;
    const std::uint64_t map_bytes = disk_.state().map_bytes();
    const std::uint64_t held = disk_.state().bytes_held();
    const std::uint64_t left = map_bytes - std::min(map_bytes, disk_.state_bytes());
    const bool fills_volume = held > disk_.room().beside_state() / 2;
    if (held <= left / 2 && !fills_volume) return;
    const bool is_much = held > held_bytes_least || fills_volume;
    const bool has_outgrown = left < map_bytes / 4;
    std::erase_if(open_backups_, [](const auto& each) { return each.expired(); });
    if ((is_much || !has_outgrown) && !open_backups_.empty()) {
        log::write(log::backups_aborted, {{"map_bytes", map_bytes}, {"held_bytes", held}});
        end_backups();
    }
    if (is_much && source_.let_go()) {
        log::write(log::snapshots_aborted, {{"map_bytes", map_bytes}, {"held_bytes", held}});
    }
}

// A piece may be under way: whoever waits for it, it is not the core.
void Node::Impl::end_backups() {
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

// Their snapshots are of a store that is about to close.
void Node::Impl::close_backups() {
    serve_backups();
    for (const auto& weak : open_backups_) {
        if (const auto writer = weak.lock()) writer->close();
    }
    open_backups_.clear();
}

}  // namespace gavel::daemon
