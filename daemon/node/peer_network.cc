#include "daemon/node/peer_network.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "alarms/queries.h"
#include "base/text_format.h"
#include "base/utf8.h"
#include "core/membership/member_plan.h"
#include "daemon/logging/log.h"
#include "daemon/node/fatal_exit.h"
#include "daemon/peers/frame.h"
#include "daemon/startup/bootstrap.h"
#include "proto/levels.h"

namespace gavel::daemon {
namespace {

constexpr std::chrono::seconds condition_interval{1};
constexpr std::chrono::seconds condition_lasts{3};
// After a start or an election, a member needs a moment to hear the leader and to say so.
constexpr std::chrono::seconds miss_counts_after{2};

bool misses_leader(const core::Status& own, const core::MemberView& view) {
    if (view.member.id != own.member_id)
        return own.leader_id != 0 && view.condition && view.condition->leader_id == 0;
    return own.leader_id == 0 &&
           std::ranges::any_of(own.members, [](const core::MemberView& other) {
               return other.condition && other.condition->leader_id != 0;
           });
}

// Messages arrive only on the connection that their sender has dialled.
bool receives_from(const core::Status& own, const core::MemberView& view) {
    return view.member.id == own.member_id ||
           (view.has_dialled && view.last_contact && *view.last_contact <= core::reachable_within);
}

bool misses_member(const core::Status& own, const core::MemberView& one,
                   const core::MemberView& other) {
    if (!other.is_connected || !other.last_contact || *other.last_contact > core::reachable_within)
        return false;
    if (one.member.id == own.member_id) return !receives_from(own, other);
    return one.condition && std::ranges::count(one.condition->missed, other.member.id) > 0;
}

// A value may name a file, whose name can be any bytes.
void make_values_printable(Alarm& alarm) {
    constexpr std::size_t character_bytes_max = 4;
    for (auto& [name, value] : alarm.values) {
        auto* text = std::get_if<std::string>(&value);
        if (text == nullptr) continue;
        if (!valid_utf8(*text)) *text = "(not UTF-8)";
        if (text->size() > proto::alarm_bytes_max)
            *text = shorten(*text, proto::alarm_bytes_max / character_bytes_max);
    }
}

}  // namespace

proto::Condition condition_of(const core::Status& own, const std::vector<Alarm>& other_alarms) {
    proto::Condition condition{.ready = own.ready,
                               .leader = own.leader_id,
                               .level = own.format_level,
                               .compared = own.compared,
                               .log_bytes = own.log_bytes,
                               .log_bytes_max = own.log_bytes_max,
                               .state_bytes = own.state_bytes,
                               .state_bytes_max = own.state_bytes_max};
    // The last alarms are kept: those of quotas come early, and every member has them anyway.
    std::vector<Alarm>& alarms = condition.alarms = own.alarms;
    alarms.insert(alarms.end(), other_alarms.begin(), other_alarms.end());
    for (const core::MemberView& view : own.members) {
        const bool is_unreachable =
            !receives_from(own, view) || reports_unreachable(alarms, view.member.id);
        if (is_unreachable && condition.unreachable.size() < proto::marked_too_max)
            condition.unreachable.push_back(view.member.id);
    }
    if (alarms.size() > proto::told_alarms_max) {
        alarms.erase(alarms.begin(), alarms.end() - proto::told_alarms_max);
        alarms.front() = make_alarm(AlarmCode::more_alarms);
    }
    std::ranges::for_each(alarms, make_values_printable);
    return condition;
}

void PeerConditions::record(std::uint16_t member, proto::Condition condition, Time now) {
    std::erase_if(received_,
                  [now](const auto& one) { return now - one.second.at > condition_lasts; });
    std::ranges::for_each(condition.alarms, make_values_printable);
    received_[member] = {std::move(condition), now};
}

void PeerConditions::add_to(core::Status& status, Time now) const {
    for (core::MemberView& view : status.members) {
        const auto found = received_.find(view.member.id);
        if (found == received_.end() || !view.is_connected ||
            now - found->second.at > condition_lasts)
            continue;
        const proto::Condition& reported = found->second.condition;
        view.condition = {.ready = reported.ready,
                          .leader_id = reported.leader,
                          .format_level = reported.level,
                          .compared = reported.compared,
                          .log_bytes = reported.log_bytes,
                          .log_bytes_max = reported.log_bytes_max,
                          .state_bytes = reported.state_bytes,
                          .state_bytes_max = reported.state_bytes_max,
                          .alarms = reported.alarms,
                          .missed = reported.unreachable};
    }
    for (core::MemberView& view : status.members) {
        const auto since = leaderless_since_.find(view.member.id);
        view.is_cut_off = since != leaderless_since_.end() &&
                          now - since->second >= miss_counts_after && misses_leader(status, view);
        for (const core::MemberView& other : status.members) {
            if (misses_member(status, other, view)) view.unheard_by.push_back(other.member.id);
        }
    }
}

void PeerConditions::observe(const core::Status& own, Time now) {
    auto before = std::exchange(leaderless_since_, {});
    for (const core::MemberView& view : own.members) {
        if (misses_leader(own, view))
            leaderless_since_.insert(*before.try_emplace(view.member.id, now).first);
    }
}

bool PeerConditions::is_due(const core::Status& own, Time now) {
    std::vector<std::uint16_t> missed;
    for (const core::MemberView& view : own.members) {
        if (!receives_from(own, view)) missed.push_back(view.member.id);
    }
    const std::tuple news{own.ready, own.leader_id, std::move(missed)};
    if (std::exchange(sent_, news) == news && now - sent_at_ < condition_interval) return false;
    sent_at_ = now;
    return true;
}

PeerNetwork::PeerNetwork(boost::asio::io_context& io, const NodeOptions& options,
                         LocalMember& member, const core::Lifecycle& lifecycle, Disk& disk,
                         DiskMonitor& monitor, Callbacks callbacks)
    : options_(options),
      member_(member),
      lifecycle_(lifecycle),
      disk_(disk),
      monitor_(monitor),
      callbacks_(std::move(callbacks)),
      addresses_(options, member, disk,
                 [this](const proto::Hello& hello) { return admission_.is_verified(hello); }),
      peers_(io, transport_options(), transport_callbacks()),
      admission_(options, member, lifecycle, disk, monitor.policy(), peers_, addresses_),
      priority_({member.id()}, options.protocol.learner_mode) {}

proto::Hello PeerNetwork::hello() const {
    const persistence::Identity& identity = member_.identity();
    return {.format_level = member_.globals().level,
            .cluster_id = identity.cluster_id,
            .member = identity.member,
            .incarnation = identity.incarnation,
            .boot = member_.boot(),
            .alpha = identity.alpha,
            .version = proto::with_levels(options_.version, statemachine::newest_level),
            .peer_address = to_string(own_address()),
            .runs = disk_.log().runs()};
}

PeerOptions PeerNetwork::transport_options() {
    PeerOptions options{
        .self = hello(),
        .writes = [this] { return disk_.log().writes(); },
        .others = addresses_.to_dial(),
        .candidates = [this](paxos::MemberId peer) { return addresses_.candidates(peer); },
        .tls = options_.peer_tls,
        .names_of = [this](paxos::MemberId peer) { return addresses_.names_of(peer); },
        .initial_cluster = member_.identity().initial_cluster,
        .seed = random_number()};
    options.budget.bulk_bytes = options_.peer_queue_bytes;
    options.pace = options_.pace.value_or(options.pace);
    options.redial = std::chrono::milliseconds(
        std::min<std::uint64_t>(options_.protocol.election_timeout_ms / 5, 1'000));
    return options;
}

PeerCallbacks PeerNetwork::transport_callbacks() {
    return {
        .admit = std::bind_front(&PeerAdmission::admit, &admission_),
        .defer = std::bind_front(&PeerAdmission::defer, &admission_),
        .on_connected = [this](paxos::MemberId, const proto::Hello& hello) { on_connected(hello); },
        .on_message = std::bind_front(&PeerNetwork::receive, this),
        .on_writes = std::bind_front(&PeerAdmission::on_writes, &admission_),
        .on_read = callbacks_.on_input,
        .on_down = std::bind_front(&PeerNetwork::on_down, this),
        .on_farewell = std::bind_front(&PeerNetwork::on_farewell, this)};
}

void PeerNetwork::start() {
    const std::string& first = member_.identity().peer_address;
    if (const auto address = parse_address(first); address && *address != own_address())
        log::write(log::own_address_changed, {{"from", first}, {"to", to_string(own_address())}});
    peers_.start();
}

void PeerNetwork::reconnect() {
    peers_.begin_anew(hello(), addresses_.to_dial());
    addresses_.on_state_replaced();
}

void PeerNetwork::on_connected(const proto::Hello& hello) {
    log::write(log::peer_connected, {{"member", hello.member}, {"boot", hello.boot}});
    conditions_.send_soon();
    admission_.on_connected(hello);
    addresses_.on_connected(hello, peers_);
    review_at_ = {};
    if (core::Core* running = member_.core()) {
        running->connected({hello.member});
        // The peer may have just started, and needs a report to validate membership changes.
        running->report_soon();
        callbacks_.on_input();
    }
    callbacks_.on_connected();
}

void PeerNetwork::on_down(paxos::MemberId peer, bool refused) {
    log::write(refused ? log::peer_down : log::peer_disconnected, {{"member", peer.number}});
    conditions_.forget(peer.number);
    if (member_.core() == nullptr || !refused) return;
    member_.core()->peer_died(peer);
    callbacks_.on_input();
}

void PeerNetwork::on_farewell(const proto::Farewell& farewell) {
    if (!admission_.believes(farewell)) return;
    if (farewell.why == proto::Farewell::Why::set_back) exit_stale_directory(disk_.log(), farewell);
    callbacks_.on_removed(farewell.reason);
}

void PeerNetwork::receive(paxos::MemberId from, proto::PeerMessage&& message) {
    if (auto* condition = std::get_if<proto::Condition>(&message)) {
        if (member_.core() != nullptr) member_.core()->on_readiness(from, condition->ready);
        return conditions_.record(from.number, std::move(*condition), Clock::now());
    }
    if (const auto* base = std::get_if<proto::BootstrapBase>(&message))
        return callbacks_.on_bootstrap_base(from, *base);
    core::Core* running = member_.core();
    if (running == nullptr) return;
    if (const auto* report = std::get_if<proto::MemberReport>(&message))
        addresses_.on_report(from, *report);
    if (monitor_.policy().drops(message, monitor_.observe(), running->replica().chosen_prefix())) {
        ++dropped_for_disk_;
        return;
    }
    priority_.on_message(from, message);
    running->receive(from, std::move(message));
}

void PeerNetwork::send(const std::vector<core::Outgoing>& messages) {
    if (messages.empty()) return;
    const paxos::Replica& replica = member_.core()->replica();
    const paxos::Membership& members = replica.membership();
    priority_.follow(replica.ballot(), members.epoch_of(members.executed().next()).voters);
    for (const auto& [to, message] : messages) {
        if (monitor_.policy().withholds(message)) continue;
        peers_.send(to, message, priority_.is_awaited(to, message));
    }
}

void PeerNetwork::send_durable(std::vector<core::Outgoing> messages) {
    if (member_.core() == nullptr) return;  // The Core that sent them has ended.
    for (core::Outgoing& outgoing : messages) {
        if (outgoing.to.number == member_.id()) {
            priority_.on_message(outgoing.to, outgoing.message);
            member_.core()->receive(outgoing.to, std::move(outgoing.message));
            callbacks_.on_input();
        } else {
            peers_.send(outgoing.to, outgoing.message);
        }
    }
    peers_.flush();
}

bool PeerNetwork::send_now(paxos::MemberId to, const proto::PeerMessage& message) {
    const bool is_queued = peers_.send(to, message);
    peers_.flush();
    return is_queued;
}

void PeerNetwork::send_condition(const core::Status& own) {
    if (member_.core() == nullptr || own.members.size() < 2 ||
        !conditions_.is_due(own, Clock::now())) {
        return;
    }
    const proto::PeerMessage message =
        condition_of(own, options_.other_alarms ? options_.other_alarms() : std::vector<Alarm>());
    for (const core::MemberView& view : own.members) peers_.send({view.member.id}, message);
    peers_.flush();
}

void PeerNetwork::begin_tick() {
    // The queue of a stalled peer fills up, so it has to fit this member's memory. A queue that is
    // smaller than a frame would never take the largest messages.
    const std::uint64_t affordable = monitor_.policy().memory().for_open_values();
    peers_.set_bulk_budget(std::min(options_.peer_queue_bytes,
                                    std::max<std::uint64_t>(affordable, frame_payload_max)));
    priority_.tick();
    admission_.expire_handshakes();
}

void PeerNetwork::end_tick() {
    constexpr std::chrono::milliseconds review_interval{250};
    admission_.save_progress();
    if (Clock::now() < review_at_) return;
    review_at_ = Clock::now() + review_interval;
    const bool is_member = !lifecycle_.has_executed_last_slot();
    // This does not wait for a Core or a state, because an unreachable member gets neither.
    if (is_member) peers_.complain_of_one_way_links();
    review_tls();
    if (member_.core() == nullptr) return;
    addresses_.refresh(peers_);
    if (is_member) addresses_.notify_removed_members(peers_);
    if (!monitor_.policy().cannot_write()) addresses_.save_in_background();
}

void PeerNetwork::review_tls() {
    if (!options_.peer_tls.keyring) return;
    peers_.review_wires();
    std::vector<std::string> plain;
    for (const paxos::MemberId peer : peers_.plain_members()) {
        const std::string name = addresses_.names_of(peer).name;
        plain.push_back(name.empty() ? "member " + std::to_string(peer.number) : name);
    }
    options_.on_peer_encryption(std::move(plain), addresses_.names_of({member_.id()}));
}

void PeerNetwork::add_to(core::Status& status) const {
    for (core::MemberView& view : status.members) {
        view.is_connected = view.member.id == member_.id() || peers_.connected({view.member.id});
        view.has_dialled = peers_.has_dialled({view.member.id});
        // A disconnected member cannot have come further than it last reported.
        if (!view.is_connected && view.applied)
            view.lag = status.applied - std::min(status.applied, *view.applied);
    }
    addresses_.add_to(status);
    conditions_.add_to(status, Clock::now());
    status.messages_dropped = peers_.dropped() + dropped_for_disk_;
}

void PeerNetwork::save_now() {
    // The members may move next, and then this one needs their latest addresses.
    if (!monitor_.policy().cannot_write()) addresses_.save_now();
    admission_.save_now();
}

}  // namespace gavel::daemon
