#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/gateway.h"
#include "statemachine/machine.h"

namespace gavel::api::testing {

// n1 listens on 127.0.0.1:7500, n2 on port 7501, and so on.
statemachine::Member a_member(std::uint16_t id,
                              statemachine::Role role = statemachine::Role::voter);

// A member of one: a real state machine behind the door that executes at once. Callbacks run under
// its mutex, so that answers and changes reach a mailbox in one order, as from a core thread.
class FakeGateway : public core::Gateway {
public:
    using Entry = statemachine::Entry;

    explicit FakeGateway(statemachine::Limits limits = {},
                         std::vector<statemachine::Member> members = {a_member(1), a_member(2)});

    ~FakeGateway() override;
    FakeGateway(const FakeGateway&) = delete;
    FakeGateway& operator=(const FakeGateway&) = delete;

    void submit(core::Submission submission, std::function<void(core::SubmitResult)> done) override;
    void read(core::ReadOptions options, core::Query query) override;
    void keep_alive(statemachine::SessionId session, statemachine::Caller caller,
                    std::chrono::milliseconds,
                    std::function<void(core::KeepAliveResult)> done) override;
    void leases(std::vector<statemachine::SessionId> sessions, std::chrono::milliseconds,
                std::function<void(core::Leases)> done) override;
    void hand_over(core::HandOverWish wish, std::chrono::milliseconds,
                   std::function<void(core::HandOverResult)> done) override;
    void begin_upgrade() override;
    void status(std::function<void(core::Status)> done) override;
    void backup(Slot least, std::chrono::milliseconds,
                std::function<void(core::BackupResult)> done) override;
    std::shared_ptr<void> subscribe(std::function<void(Changes)> sink) override;
    std::uint64_t applied() const override;
    statemachine::FormatLevel level() const override { return level_; }
    std::uint16_t leader() const override { return status_.leader_id; }
    core::HistoryId history_id() const override { return history; }
    core::HistoryId fingerprint() const override { return history; }
    statemachine::Ptr<core::Endpoints> endpoints() const override { return advertised; }
    bool is_cut_off() const override { return cut_off; }
    statemachine::TimeMs time() const override { return now; }
    statemachine::TimeMs ttl_clock() const override;
    Schemas schemas() const override;
    statemachine::Ptr<statemachine::AccessState> access() const override;

    // What other clients do.
    statemachine::Applied run(statemachine::Command command, statemachine::Caller caller = {});
    statemachine::Revision put(const std::string& key, const std::string& value,
                               const std::string& type = "text/plain");
    void skip_slots(std::size_t count);
    void extend_batch(std::size_t commands);  // Revisions then run ahead of slots.
    // As when this member goes on from the state of another.
    void skip();
    statemachine::SessionId open_session(const std::string& name = "");
    void raise_level();
    // Reads still find the state as it is.
    void lag_at_level(statemachine::FormatLevel level) { level_ = level; }
    // Answers what was held.
    void answer_held(const core::SubmitResult& result);
    // The waits of everybody here end without the lock.
    void end_waits(const statemachine::LockHeld& held = {.holder = 1, .token = 1, .position = 1});
    core::Status& edit_status() { return status_; }

    // Told of everything that was executed.
    std::function<void(const Entry&, const statemachine::Applied&)> on_applied{};
    core::HistoryId history = 0xc1a2b3c4;
    statemachine::Ptr<core::Endpoints> advertised{};
    std::atomic<bool> cut_off{};
    bool lags{};         // In what it knows of schemas, until a read is confirmed.
    Schemas behind{};    // Those that it knows then.
    bool spares_room{};  // As if a member had no room for a larger state.
    std::optional<core::Failure> failure{};  // Of everything that follows.
    bool hold_submits{};                     // Take them and never answer.
    bool is_closed{};                        // It does not know yet who may do what.
    bool refuses_what_the_level_lacks{};     // As the core does; else that fails the test.
    bool fills = true;                       // A leader makes new sets govern, with no-ops.
    std::map<statemachine::MemberNumber, core::MemberView>
        views{};                             // What is known of the members.
    std::optional<std::uint64_t> settled{};  // None: all that is executed.
    std::vector<core::Submission> submissions{};
    std::vector<core::ReadOptions> reads{};
    std::optional<std::chrono::milliseconds> lease{};  // Of every session; none: no leader answers.
    std::vector<std::vector<statemachine::SessionId>> leases_asked{};
    std::vector<core::HandOverWish> hand_overs{};
    int rises_begun{};
    bool rises = true;  // At once, when that is begun.
    statemachine::TimeMs now = 1'700'000'000'123;

    // What a backup consists of; an empty piece cannot be read.
    std::vector<std::string> backup_pieces{"one", "two", "three"};
    std::vector<statemachine::Revision> backups_asked{};
    int backups_open{};
    int pieces_read{};

private:
    class FakeBackup;

    statemachine::Applied execute(const Entry& entry);
    void grant(const std::vector<statemachine::Event>& events);

    mutable std::mutex mutex_{};
    statemachine::Machine machine_;
    std::atomic<statemachine::FormatLevel> level_ = statemachine::first_level;
    // As in a member, access() does not wait for a read, so its callers may hold their own locks.
    mutable std::mutex access_mutex_{};
    statemachine::Ptr<statemachine::AccessState> access_ = machine_.access();
    std::uint64_t number_{};
    struct Waiter {
        std::function<void(core::SubmitResult)> done{};
        bool opened_session{};
    };
    std::map<std::pair<std::string, statemachine::SessionId>, Waiter> waiting_{};
    std::vector<std::function<void(core::SubmitResult)>> held_{};
    std::map<int, std::function<void(Changes)>> sinks_{};
    int sinks_made_{};
    core::Status status_{};
};

}  // namespace gavel::api::testing
