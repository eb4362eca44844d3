// Tests the parts of a node on real files. The test's thread is the core thread, and the transport
// is never started.

#include <gmock/gmock.h>
#include <sys/prctl.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "daemon/node/access_setup.h"
#include "daemon/node/bootstrap_agreement.h"
#include "daemon/node/checkpointer.h"
#include "daemon/node/clock.h"
#include "daemon/node/peer_network.h"
#include "daemon/startup/bootstrap.h"
#include "proto/levels.h"
#include "statemachine/access/access_state.h"
#include "tests/unit/persistence/scratch.h"

namespace gavel::daemon {
namespace {

// Member 1 of a new cluster.
class NodeParts : public testing::Test {
protected:
    using Phase = core::Lifecycle::Phase;

    explicit NodeParts(std::string initial_cluster = "n1=127.0.0.1:7501")
        : identity{.cluster_id = "00c0ffee",
                   .name = "n1",
                   .member = 1,
                   .incarnation = 11,
                   .alpha = 64,
                   .format_level = 1,
                   .initial_cluster = std::move(initial_cluster),
                   .peer_address = "127.0.0.1:7501"} {
        disk.released = std::bind_front(&PeerNetwork::send_durable, &network);
    }

    void start_core() {
        lifecycle.start_core();
        member.start_core(disk);
    }

    bool run_until(const std::function<bool()>& condition) {
        const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(30);
        while (!condition()) {
            if (std::chrono::steady_clock::now() > end) return false;
            io.run_for(std::chrono::milliseconds(1));
            if (member.core() != nullptr) run_turn(*member.core());
        }
        return true;
    }

    void start_serving() {
        start_core();
        ASSERT_TRUE(
            run_until([this] { return requests.startup_wait() == core::Lifecycle::Wait::none; }));
        requests.begin_upgrade();
        ASSERT_TRUE(
            run_until([this] { return member.globals().level == statemachine::newest_level; }));
    }

    void submit_put() {
        submitted.reset();
        requests.submit(
            {.command = statemachine::PutKey{.key = "k"}, .timeout = std::chrono::seconds(30)},
            [this](core::SubmitResult result) { submitted = std::move(result); });
    }

    std::shared_ptr<core::Backup> open_backup() {
        checkpointer.request_commit();
        snapshots.request_backup(member.globals().slot.number, 0, std::chrono::seconds(30),
                                 [this](core::BackupResult result) { opened = std::move(result); });
        EXPECT_TRUE(run_until([this] { return opened.has_value(); }));
        return std::get<std::shared_ptr<core::Backup>>(std::exchange(opened, {}).value());
    }

    bool can_read(core::Backup& backup) {
        const auto has_bytes = std::make_shared<std::optional<bool>>();
        backup.read(
            [has_bytes](const core::Backup::Piece& piece) { *has_bytes = piece.bytes != nullptr; });
        return run_until([&] { return has_bytes->has_value(); }) && **has_bytes;
    }

    persistence::LogStore open_log() const {
        return persistence::LogStore::open(
                   {.folder = folder.path(), .map_bytes = persistence::small_map}, identity)
            .value();
    }
    persistence::StateStore open_state() const {
        return persistence::StateStore::open({.folder = folder.path(),
                                              .owner = identity,
                                              .map_bytes = persistence::small_map})
            .value();
    }
    std::function<void(std::function<void()>)> poster() {
        return [this](std::function<void()> job) { boost::asio::post(io, std::move(job)); };
    }

    persistence::ScratchFolder folder;
    persistence::Identity identity;
    NodeOptions options{.initial_members = founders_of(identity),
                        .given = {.listen = {"127.0.0.1", 7501}},
                        .version = "0.2.0",
                        .begins_by_clock = false};
    persistence::LogStore log_store = open_log();
    persistence::StateStore state_store = open_state();
    core::Lifecycle lifecycle{monotonic_now()};
    LocalMember member{options, log_store, recover_state(options, log_store, state_store).value()};
    boost::asio::io_context io{1};
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{
        io.get_executor()};
    Clients clients{Clients::Callbacks{.post = poster(), .on_entered = [] {}}};
    Disk disk{std::move(log_store), std::move(state_store), Slot{}, poster()};
    DiskMonitor monitor{member, lifecycle, disk};
    RequestDispatcher requests{member, lifecycle, monitor, clients};
    PeerNetwork network{io, options, member, lifecycle, disk, monitor, {.on_input = [] {}}};
    SnapshotServer snapshots{
        identity, disk, clients, {.rejection = [] { return std::optional<core::Failure>(); }}};
    Checkpointer checkpointer{options.log_retain, member, lifecycle, disk, monitor, snapshots};
    std::optional<core::SubmitResult> submitted;
    std::optional<core::BackupResult> opened;

private:
    void run_turn(core::Core& running) {
        requests.release_queued();
        running.tick(monotonic_now(), wall_now());
        core::Turn turn = running.end_turn();
        network.send(turn.at_once);
        disk.append(std::move(turn.records), std::move(turn.once_durable));
        clients.deliver(std::move(turn.answers), running.machine(), std::chrono::seconds(1));
        checkpointer.mark_level();
        checkpointer.tick();
        snapshots.tick();
    }
};

class NodePartsOfTwo : public NodeParts {
protected:
    NodePartsOfTwo() : NodeParts("n1=127.0.0.1:7501,n2=127.0.0.1:7502") {}

    proto::Hello hello{.member = 2,
                       .incarnation = 22,
                       .boot = 1,
                       .version = proto::with_levels("0.2.0", statemachine::newest_level),
                       .peer_address = "127.0.0.1:7602",
                       .runs = {{.id = 5}}};
};

using AccessSetupTest = NodeParts;
using BootstrapAgreementTest = NodePartsOfTwo;
using CheckpointerTest = NodeParts;
using DiskMonitorTest = NodeParts;
using LocalMemberTest = NodeParts;
using MemberAddressesTest = NodePartsOfTwo;
using PeerAdmissionTest = NodePartsOfTwo;
using PeerNetworkTest = NodePartsOfTwo;
using RequestDispatcherTest = NodeParts;
using SnapshotServerTest = NodeParts;

TEST_F(LocalMemberTest, FindsItsDirectoryMarkedAndItsLevelUnchanged) {
    EXPECT_EQ(disk.marked(), statemachine::oldest_served_level);
    EXPECT_EQ(disk.state().marked(), statemachine::oldest_served_level);
    EXPECT_EQ(member.globals().level, statemachine::first_level);
}

TEST_F(LocalMemberTest, HasAStateBeforeDuringAndAfterACore) {
    EXPECT_TRUE(member.needs_bootstrap());
    member.begin_at(1'000, disk);
    EXPECT_FALSE(member.needs_bootstrap());
    EXPECT_EQ(disk.durable_slot().number, 1'000U);

    start_core();
    EXPECT_EQ(member.globals().slot.number, 1'000U);

    member.end_core(core::begun_at(member.blank_machine(), 2'000));
    EXPECT_TRUE(member.core() == nullptr);
    EXPECT_EQ(member.globals().slot.number, 2'000U);
}

TEST_F(BootstrapAgreementTest, EndsOnceEveryMemberHasProposedAndTheStateIsDurable) {
    options.begins_by_clock = true;
    std::vector<proto::BootstrapBase> sent;
    std::optional<statemachine::Revision> durable_at_the_end;
    const auto send = [&](paxos::MemberId, const proto::PeerMessage& message) {
        sent.push_back(std::get<proto::BootstrapBase>(message));
    };
    const auto on_agreed = [&] { durable_at_the_end = disk.durable_slot().number; };
    BootstrapAgreement agreement(options, member, lifecycle, disk, {send, on_agreed});

    agreement.begin();
    ASSERT_EQ(sent.size(), 1U);
    EXPECT_EQ(lifecycle.phase(), Phase::agreeing);
    EXPECT_FALSE(durable_at_the_end.has_value());

    const proto::BootstrapBase proposal = sent.front();
    agreement.on_base({2}, proposal);

    EXPECT_TRUE(sent.back().is_decided);
    EXPECT_EQ(durable_at_the_end.value_or(0), proposal.base);
    EXPECT_EQ(sent.back().marked, statemachine::newest_level);
    EXPECT_EQ(member.globals().level, statemachine::first_level);
}

TEST_F(PeerAdmissionTest, RefusesAnInitialMemberThatLacksTheNewestLevel) {
    hello.version = proto::with_levels("0.3.0", statemachine::newest_level - 1);

    EXPECT_TRUE(network.admission().admit(hello).has_value());
}

TEST_F(DiskMonitorTest, ObservesACoreOnlyWhileThereIsOne) {
    EXPECT_FALSE(monitor.observe().core.has_value());
    start_core();
    EXPECT_TRUE(monitor.observe().core.has_value());

    lifecycle.begin_install(monotonic_now());
    member.end_core(member.blank_machine());

    EXPECT_FALSE(monitor.observe().core.has_value());
    EXPECT_TRUE(monitor.observe().is_installing);
}

TEST_F(RequestDispatcherTest, QueuesAWriteUntilTheMemberHasAState) {
    start_core();

    submit_put();
    EXPECT_FALSE(submitted.has_value());

    ASSERT_TRUE(run_until([this] { return submitted.has_value(); }));
    EXPECT_TRUE(std::holds_alternative<core::Executed>(*submitted));
}

TEST_F(RequestDispatcherTest, RejectsAWriteAtOnceWhenTheDiskIsFull) {
    start_core();
    monitor.policy().on_peer_start_written(false, monotonic_now() + 60'000);
    monitor.tick();

    submit_put();

    EXPECT_EQ(std::get<core::Failure>(submitted.value()).kind, core::Failure::Kind::overloaded);
}

TEST_F(CheckpointerTest, MarksTheDirectoryAndCommitsOnDemand) {
    start_serving();
    EXPECT_EQ(disk.marked(), statemachine::newest_level);
    submit_put();
    ASSERT_TRUE(run_until([this] { return submitted.has_value() && disk.state_is_idle(); }));

    checkpointer.commit_now();

    EXPECT_EQ(member.core()->dirty_rows(), 0U);
    EXPECT_FALSE(checkpointer.leave_to_next_start());
}

TEST_F(SnapshotServerTest, OpensABackupOnceTheStateOnDiskHasTheRevision) {
    start_serving();
    const statemachine::Revision applied = member.globals().slot.number;

    const auto backup = open_backup();

    EXPECT_GE(backup->applied(), applied);
    EXPECT_TRUE(can_read(*backup));
}

TEST_F(SnapshotServerTest, GivesNothingMoreOfAnAbortedBackup) {
    start_serving();
    const auto backup = open_backup();

    snapshots.abort_all();

    EXPECT_FALSE(can_read(*backup));
}

TEST_F(AccessSetupTest, KeepsAClusterThatHasHadClientsClosedAndRaisesAnAlarm) {
    options.requires_access = true;
    PublishedState published;
    start_serving();
    submit_put();
    ASSERT_TRUE(run_until([this] { return submitted.has_value(); }));
    AccessSetup setup(options, member, requests, clients, published);

    setup.publish();
    ::prctl(PR_SET_DUMPABLE, 1);  // publish() has cleared this for the whole process.
    core::Status status{.ready = true};
    setup.add_to(status);

    EXPECT_TRUE(published.access.get() == statemachine::closed_access_state());
    EXPECT_FALSE(status.ready);
    ASSERT_EQ(status.alarms.size(), 1U);
    EXPECT_EQ(status.alarms[0].code, AlarmCode::access_control_required);
}

TEST_F(PeerAdmissionTest, AdmitsANewRunOnlyOnceItsStartIsDurable) {
    PeerAdmission& admission = network.admission();
    EXPECT_FALSE(admission.admit(hello).has_value());
    bool has_verdict = false;

    ASSERT_TRUE(
        admission.defer(hello, [&](const std::optional<proto::Refusal>&) { has_verdict = true; }));
    ASSERT_TRUE(run_until([&] { return has_verdict && disk.idle(); }));
    EXPECT_FALSE(admission.is_verified(hello));
    EXPECT_TRUE(disk.log().acquaintances().contains(2));

    EXPECT_FALSE(admission.admit(hello).has_value());
    EXPECT_TRUE(admission.is_verified(hello));
    EXPECT_FALSE(admission.may_vote()) << "the peer has yet to admit this member";
    admission.on_connected(hello);
    EXPECT_TRUE(admission.may_vote());
}

TEST_F(PeerAdmissionTest, DoesNotBelieveTheShutdownNoticeOfAPeerThatItHasNotMet) {
    EXPECT_FALSE(network.admission().believes({.hello = hello}));
}

TEST_F(MemberAddressesTest, TakesAnAdvertisedAddressOnlyFromAVerifiedDirectory) {
    bool is_verified = false;
    MemberAddresses addresses(options, member, disk,
                              [&](const proto::Hello&) { return is_verified; });

    addresses.on_admitted(hello, network.transport());
    EXPECT_EQ(to_string(addresses.to_dial().at({2})), "127.0.0.1:7502");

    is_verified = true;
    addresses.on_admitted(hello, network.transport());
    EXPECT_EQ(to_string(addresses.to_dial().at({2})), hello.peer_address);
}

TEST_F(PeerNetworkTest, ShowsOnlyThisMemberAsConnectedBeforeItStarts) {
    core::Status status = member.status();

    network.add_to(status);

    ASSERT_EQ(status.members.size(), 2U);
    EXPECT_TRUE(status.members[0].is_connected);
    EXPECT_FALSE(status.members[1].is_connected);
}

}  // namespace
}  // namespace gavel::daemon
