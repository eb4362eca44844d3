#pragma once

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/core.h"
#include "core/membership/acquaintances.h"
#include "core/membership/bootstrap.h"
#include "core/snapshot/snapshot_source.h"
#include "daemon/node/backup.h"
#include "daemon/node/clients.h"
#include "daemon/node/peer_conditions.h"
#include "daemon/node/event_logger.h"
#include "daemon/node/disk.h"
#include "daemon/node/peer_start_recorder.h"
#include "daemon/node/startup_queue.h"
#include "daemon/node/memory_monitor.h"
#include "daemon/node/node.h"
#include "daemon/node/state_rhythm.h"
#include "daemon/peers/haste.h"
#include "daemon/peers/peers.h"

namespace gavel::daemon {

// What a node has and does on the core thread. Its doors and its loop are in node.cc, the other
// members in node_peers.cc, where they are in node_addresses.cc, its beginning, the one anew and
// the end in node_life.cc, its room on the disk in node_room.cc, and who is let in in
// node_access.cc.
class Node::Impl {
public:
    Impl(Options options, persistence::LogStore log, persistence::StateStore state,
         statemachine::Machine machine, paxos::Durable durable, core::Replayed replayed);

    Result<std::uint16_t, ConfigError> listen() { return peers_->listen(options_.peer_listen); }
    void note_first_state() { note_access(*machine_); }
    void start(std::uint16_t port);
    void hand_over(std::chrono::milliseconds patience);
    void announce_stop();
    void stop();

    // From any thread: runs on the core thread, together with whatever else came meanwhile.
    void enter(std::function<void()> call) { clients_.enter(std::move(call)); }

    void submit(core::Submission&& submission, std::function<void(core::SubmitResult)> done);
    void read(const core::ReadOptions& options, core::Query query);
    void keep_alive(statemachine::SessionId session, statemachine::Caller caller,
                    std::chrono::milliseconds timeout,
                    std::function<void(core::KeepAliveResult)> done);
    void leases(std::vector<statemachine::SessionId> sessions, std::chrono::milliseconds patience,
                std::function<void(core::Leases)> done);
    void hand_over(core::HandOverWish wish, std::chrono::milliseconds timeout,
                   std::function<void(core::HandOverResult)> done);
    void begin_rise();
    core::Status status() const;
    void backup(statemachine::Revision least, std::chrono::milliseconds timeout,
                std::function<void(core::BackupResult)> done);
    void subscribe(std::weak_ptr<Clients::Sink> sink) { clients_.subscribe(std::move(sink)); }

    // From any thread.
    core::Gateway::Schemas schemas() const;
    statemachine::Ptr<statemachine::AccessBook> access() const;
    std::uint64_t applied() const { return applied_.load(std::memory_order_relaxed); }
    bool waits_for_founders() const { return identity_.contacts.empty() && applied() == 0; }
    statemachine::FormatLevel level() const { return level_.load(std::memory_order_relaxed); }
    statemachine::TimeMs time() const;
    std::uint16_t leader() const { return leader_.load(std::memory_order_relaxed); }
    core::HistoryId history_id() const { return history_id_.load(std::memory_order_relaxed); }

    std::uint16_t peer_port = 0;

private:
    using Clock = std::chrono::steady_clock;
    static constexpr std::chrono::milliseconds tick_interval{10};

    const statemachine::Globals& globals() const {
        return core_ ? core_->machine().globals() : machine_->globals();
    }
    core::Failure::Kind unavailable() const;

    // Requests that come before it has a state with a leader's start in it wait for one.
    bool is_beginning() const {
        return !leaving_ && !cannot_write() &&
               (!core_ || globals().leader_start == 0 || lacks_state());
    }
    // It has joined, and its state is older than that: nothing in it is worth telling.
    bool lacks_state() const { return identity_.member >= globals().next_member; }
    bool awaits_first_rise() const {
        return core_ && !leaving_ && !cannot_write() && core_->awaits_first_rise();
    }
    bool holds_requests(std::chrono::milliseconds timeout) const;
    std::string why_beginning() const;

    void note_history();
    void note_schemas(const statemachine::Machine& machine);

    // Access.
    void note_access(const statemachine::Machine& machine);
    bool is_closed() const;
    bool is_unused() const;
    void tend_first_access();
    void enable_first_access();
    void add_access_to(core::Status& status) const;

    // The loop.
    void tick();
    void tell_diary(core::Status own);
    void tell_time();
    void tell_time_after_a_pause();
    statemachine::FormatLevel wanted_level() const;
    void tend_mark();
    void follow_level();
    void schedule_turn();
    void turn();
    void release(std::vector<core::Outgoing> messages);
    void hand_state_over(bool now);
    bool writer_may_rest();

    // Disk space and memory.
    enum class VolumeIs : std::uint8_t {
        roomy,
        filling,
        short_of_room,
        full_for_the_state,
        full,
        without_a_file
    };
    static std::optional<Alarm> alarm_of(VolumeIs volume);
    VolumeIs judge_volume() const;
    bool goes_on_in_its_log() const;
    void watch_volume();
    std::uint64_t growth_to_commit() const;  // Of the state's file, in bytes, about.
    bool cannot_write() const { return volume_ >= VolumeIs::full; }
    // Nobody should count on its vote. With a disk that only stalls it still serves what the others
    // choose, and beside a snapshot it votes until its log is full.
    bool stands_still() const {
        return cannot_write() || stalls() || snapshot_lacks_room() || misses_a_snapshot();
    }
    bool stalls() const;
    bool is_jammed() const;
    bool is_left_behind() const;
    bool holds_a_snapshot() const;
    bool snapshot_lacks_room() const;
    // Neither a newer snapshot nor the log has made up for one that was given up.
    bool misses_a_snapshot() const;
    std::uint64_t unwritten_weight() const;
    bool lacks_room() const;
    bool room_is_tight() const;
    void tell_room();
    void add_room_to(core::Status& status) const;
    Room expected_room() const;  // Once the unwritten rows are committed.
    bool needs_state_size() const;

    // The other members.
    proto::Hello hello() const;
    void make_peers();
    std::optional<proto::Refusal> admit(const proto::Hello& hello);
    std::optional<proto::Acquaintance> unwritten_start_in(const proto::Hello& hello) const;
    void make_way_for(paxos::MemberId guest);
    bool puts_off(const proto::Hello& hello, Peers::Verdict then);
    void write_start(std::uint16_t member, const proto::Acquaintance& start);
    void take_back(std::uint16_t member, const proto::Acquaintance& start);
    void note_other(std::uint16_t member, const proto::Acquaintance& known);
    bool left_before_it_joined(std::uint16_t member) const;
    void on_connected(const proto::Hello& hello);
    void on_down(paxos::MemberId member, bool refused);
    void on_farewell(const proto::Farewell& farewell);
    void receive(paxos::MemberId from, proto::PeerMessage&& message);
    void send(const std::vector<core::Outgoing>& messages);
    bool may_vote() const;
    void follow_members();
    void note_others();
    MemberNames recorded_names(paxos::MemberId member) const;
    void tend_wires();

    // Where they are.
    std::map<paxos::MemberId, Address> addresses() const;
    bool has_proved(const proto::Hello& hello) const;
    void note_address(const proto::Hello& hello);
    void follow_moves();
    void call_on_the_removed();
    void tend_addresses();
    void add_addresses_to(core::Status& status) const;

    void tell_condition(const core::Status& own);

    // Backups.
    class OpenBackup;
    struct WaitingBackup {
        statemachine::Revision least{};   // The disk has to hold so much.
        statemachine::Revision wished{};  // And so much, unless that takes long.
        Clock::time_point wished_until{};
        Clock::time_point deadline{};
        std::function<void(core::BackupResult)> done{};
    };
    void serve_backups();
    void close_backups();
    void end_backups();
    void bound_snapshots();

    // Beginning and end.
    void begin();
    void go_on_founding();
    void on_bootstrap_base(paxos::MemberId from, const proto::BootstrapBase& message);
    void check_bootstrap_against(const proto::MemberReport& report);
    void tell_founder(paxos::MemberId to, proto::BootstrapBase message);
    void make_core();
    bool may_take(const statemachine::Machine& snapshot) const;
    void begin_anew_from(statemachine::Machine snapshot);
    void begin_anew(Disk::Fresh fresh);
    void retire(const std::string& reason);
    [[noreturn]] void end_diverged(paxos::Slot slot);
    [[noreturn]] void end_undecodable(std::set<paxos::Slot> slots);
    [[noreturn]] void end_set_back(const proto::Farewell& farewell);
    void wait_until_followed(const std::shared_ptr<std::promise<void>>& done,
                             Clock::time_point deadline);
    void finish();
    void keep_last_notes();
    void end_loop();
    void once_disk_is_idle(std::function<void()> then);

    Options options_;
    std::uint64_t boot_;
    persistence::Identity identity_;
    std::string kept_addresses_;  // As they stand on the disk.
    AddressBook book_;
    std::optional<statemachine::Machine> machine_;  // Until the core has it.
    paxos::Durable durable_;
    core::Replayed replayed_;
    boost::asio::io_context io_{1};
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{
        io_.get_executor()};
    std::unique_ptr<Peers> peers_;
    Haste haste_{{identity_.member}, options_.protocol.learner_mode};
    std::optional<core::Bootstrap> founding_;  // Before the first core of a founder.
    std::optional<core::Core> core_;
    Lobby lobby_;
    Clients clients_;
    Disk disk_;
    MemoryMonitor memory_{std::bind_front(&Disk::run_aside, &disk_)};
    StateRhythm rhythm_{identity_.member, Clock::now()};
    statemachine::Revision state_wanted_ = 0;  // Somebody waits for that slot to be on the disk.
    // What the core found executed beyond the state on the disk when it began.
    struct {
        statemachine::Revision through{};
        std::uint64_t weight{};
    } inherited_;
    core::SnapshotSource source_;
    std::vector<WaitingBackup> waiting_backups_{};
    std::vector<std::weak_ptr<BackupWriter>> open_backups_{};
    core::Acquaintances others_;
    GuestBook guests_{std::bind_front(&Impl::write_start, this)};
    Conditions conditions_{};
    boost::asio::steady_timer timer_;

    // Of members that the state does not know yet, to be noted once it does.
    std::map<std::uint16_t, proto::Hello> unproved_{};
    std::set<std::uint16_t> disbelieved_{};  // Whose farewell was logged.
    std::set<std::uint16_t> unaware_{};      // Of their dismissal, at the last call.
    std::set<paxos::Slot> undecodable_{};    // In the log, when the core began.
    std::pair<std::uint64_t, std::uint64_t> followed_epochs_{1, 1};
    VolumeIs volume_ = VolumeIs::roomy;
    bool was_told_directories_ = false;  // When it joined, in this run.
    bool spares_room_ = false;
    bool was_left_behind_ = false;
    bool keeps_addresses_ = false;  // They are on their way to the disk.
    bool enables_access_ = false;
    bool is_known_unused_ = false;  // By a confirmed read.
    bool has_left_ = false;
    std::atomic<bool> retired_ = false;
    std::uint64_t messages_refused_ = 0;  // While the disk could not keep up.
    bool turn_scheduled_ = false;
    Diary diary_{};
    bool is_draining_ = false;
    bool leaving_ = false;  // Takes no new commands, and makes no core that would.
    bool stopping_ = false;
    bool installing_ = false;  // The core has ended; `machine_` is on its way to the disk.
    std::uint64_t installed_ = 0;
    std::chrono::seconds room_awaited_{};  // By the latest snapshot.
    std::uint64_t slot_without_room_ = 0;  // Of the latest one that was given up.
    std::uint64_t received_bytes_ = 0;     // By cores that have ended.
    std::uint64_t refused_ = 0;            // By them, too.
    Clock::time_point told_time_at_{};
    Clock::time_point alive_at_{};
    Clock::time_point looked_at_{};
    std::uint64_t growth_committing_ = 0;  // What growth_to_commit() gave for the last commit.
    std::uint64_t weight_committing_ = 0;  // Of the commands in the last commit.
    Clock::time_point filling_until_{};
    std::optional<Clock::time_point> lacks_room_since_{};
    Clock::time_point tend_at_{};
    Clock::time_point call_at_{};
    Clock::time_point mark_at_{};
    std::map<paxos::MemberId, Address> recorded_;  // At the last follow_moves().
    Clock::time_point wished_at_{};
    Clock::time_point began_at_ = Clock::now();  // Its start, founding or latest installation.
    Clock::time_point full_until_{};  // After a Hello that found no room; its sender dials again.
    Clock::time_point noted_at_ = Clock::now();

    // No atomic shared_ptr: in libstdc++ 12 its load() is not ordered before the next store.
    mutable std::mutex schemas_mutex_;
    core::Gateway::Schemas schemas_;
    mutable std::mutex access_mutex_;
    statemachine::Ptr<statemachine::AccessBook> access_;  // Only the core thread changes it.
    std::atomic<std::uint64_t> applied_{0};
    std::atomic<statemachine::FormatLevel> level_{0};
    // The agreed time when the monotonic clock showed 0.
    std::atomic<statemachine::TimeMs> time_at_zero_{0};
    std::atomic<std::uint16_t> leader_{0};
    std::atomic<core::HistoryId> history_id_{0};
    std::thread thread_;
};

}  // namespace gavel::daemon
