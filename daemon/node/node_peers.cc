// Node: what lies between this member and the others.

#include <variant>

#include "core/membership/admission.h"
#include "core/membership/roster.h"
#include "daemon/startup/bootstrap.h"
#include "daemon/logging/log.h"
#include "daemon/node/node_impl.h"
#include "proto/levels.h"

namespace gavel::daemon {
namespace {

// What another member made durable meanwhile is forgotten with this process.
constexpr std::chrono::seconds note_interval{5};

// Values, to be recorded as accepted or as learned: nearly all that goes to a member's log.
bool brings_records(const proto::PeerMessage& message) {
    const auto* inner = std::get_if<paxos::Message>(&message);
    return inner != nullptr && (std::holds_alternative<paxos::Accept>(*inner) ||
                                std::holds_alternative<paxos::LearnAnswer>(*inner));
}

// It would make the member promise or stand. A promise that never becomes durable deposes a
// healthy leader, and its answers pile up.
bool leads_to_a_promise(const proto::PeerMessage& message) {
    const auto* inner = std::get_if<paxos::Message>(&message);
    return inner != nullptr && (std::holds_alternative<paxos::Prepare>(*inner) ||
                                std::holds_alternative<paxos::CanvassAnswer>(*inner) ||
                                std::holds_alternative<paxos::HandOver>(*inner));
}

// The member cannot execute such a value, nor cut it from its log, before it has caught up. The
// value of the next slot is enough for progress, for the leader sends the others again.
bool is_beyond_next(const proto::PeerMessage& message, const paxos::Replica& replica) {
    const auto* accept = std::get_if<paxos::Accept>(std::get_if<paxos::Message>(&message));
    return accept != nullptr && accept->slot > replica.chosen_prefix() + 1;
}

bool asks_for_values(const core::Outgoing& outgoing) {
    return std::get_if<paxos::Learn>(std::get_if<paxos::Message>(&outgoing.message)) != nullptr;
}

}  // namespace

proto::Hello Node::Impl::hello() const {
    return {.format_level = globals().level,
            .cluster_id = identity_.cluster_id,
            .member = identity_.member,
            .incarnation = identity_.incarnation,
            .boot = boot_,
            .alpha = identity_.alpha,
            .version = proto::with_levels(options_.version, statemachine::newest_level),
            .peer_address = to_string(book_.own()),
            .runs = disk_.log().runs()};
}

void Node::Impl::make_peers() {
    Peers::Options options{
        .self = hello(),
        .writes = [this] { return disk_.log().writes(); },
        .others = addresses(),
        .candidates =
            [this](paxos::MemberId member) { return book_.candidates(member.number, globals()); },
        .tls = options_.peer_tls,
        .recorded = [this](paxos::MemberId member) { return recorded_names(member); },
        .initial_cluster = identity_.initial_cluster,
        .seed = random_number()};
    options.budget.bulk_bytes = options_.peer_queue_bytes;
    options.pace = options_.pace.value_or(options.pace);
    options.redial = std::chrono::milliseconds(
        std::min<std::uint64_t>(options_.protocol.election_timeout_ms / 5, 1'000));
    Peers::Callbacks callbacks{
        .admit = [this](const proto::Hello& hello) { return admit(hello); },
        .puts_off = std::bind_front(&Impl::puts_off, this),
        .on_connected = [this](paxos::MemberId, const proto::Hello& hello) { on_connected(hello); },
        .on_message = [this](paxos::MemberId from,
                             proto::PeerMessage&& message) { receive(from, std::move(message)); },
        .on_writes =
            [this](const proto::Hello& from, std::uint64_t writes) {
                others_.heard(from.member, from.runs.back().id, writes);
            },
        .on_read = [this] { schedule_turn(); },
        .on_down = [this](paxos::MemberId member, bool refused) { on_down(member, refused); },
        .on_farewell = [this](const proto::Farewell& farewell) { on_farewell(farewell); }};
    peers_ = std::make_unique<Peers>(io_, std::move(options), std::move(callbacks));
}

// Without a state a newcomer takes the founders for members. One that was removed may have founded
// a cluster anew, from the same list.
bool Node::Impl::left_before_it_joined(std::uint16_t member) const {
    if (identity_.contacts.empty() || identity_.member < globals().next_member) return false;
    const auto contacts = core::parse_contacts(identity_.contacts);
    return member <= options_.initial_members.size() && contacts && !contacts->contains({member});
}

std::optional<proto::Refusal> Node::Impl::admit(const proto::Hello& hello) {
    if (left_before_it_joined(hello.member)) {
        return proto::Refusal{"it was no longer a member when this member joined"};
    }
    // Until the welcome, the earlier run stays the known one. It may still vote, and a copy of its
    // directory would lack those votes.
    if (unwritten_start_in(hello)) return std::nullopt;
    const bool dismissed = core_ && core_->is_dismissed(hello.member);
    if (auto refusal = core::admit(hello, globals(), dismissed, others_)) return refusal;
    note_address(hello);
    if (core_ && hello.member < globals().next_member)
        core_->met({hello.member}, hello.incarnation);
    return std::nullopt;
}

std::optional<proto::Acquaintance> Node::Impl::unwritten_start_in(const proto::Hello& hello) const {
    const bool dismissed = core_ && core_->is_dismissed(hello.member);
    const auto start = core::new_start_in(hello, globals(), dismissed, others_);
    return start && !guests_.has(hello.member, *start) ? start : std::nullopt;
}

// That member lives, and could follow a leader that can note its start.
// A leader that is out of disk space, or has been writing the record for too long, therefore
// transfers leadership, provided that the other voters, including the waiting one, are a majority.
void Node::Impl::make_way_for(paxos::MemberId guest) {
    using std::chrono::milliseconds;
    // A note takes several syncs, and may wait behind as many.
    const auto too_long =
        std::max<Clock::duration>(GuestBook::patience,
                                  milliseconds(options_.protocol.election_timeout_ms)) +
        2 * milliseconds(core_->replica().disk_grace_ms());
    if (!cannot_write() && !guests_.is_writing_since(Clock::now() - too_long)) return;
    // A successor would wait for this member's promise.
    if (core_->others_can_go_on(core::VolumeState::short_of_room, guest)) core_->leave_leading();
}

bool Node::Impl::puts_off(const proto::Hello& hello, Peers::Verdict then) {
    using Word = GuestBook::Word;
    const auto start = unwritten_start_in(hello);
    if (!start) return false;
    if (core_) make_way_for({hello.member});
    guests_.await(hello.member, *start, Clock::now(), [this, then = std::move(then)](Word word) {
        // The peer's earlier run may have voted during the write, so the handshake is validated
        // again.
        if (word == Word::look_again) return then(std::nullopt);
        const char* cause =
            word == Word::too_late ? " is waiting for its disk" : " has no disk space";
        then(proto::Refusal{"member " + std::to_string(identity_.member) + cause +
                            Peers::refused_for_a_note});
    });
    return true;
}

void Node::Impl::write_start(std::uint16_t member, const proto::Acquaintance& start) {
    disk_.write_note(
        [member, start](persistence::LogStore& log) { return log.try_to_remember(member, start); },
        [this, member, start](bool found_room) {
            full_until_ = Clock::now() + std::chrono::seconds(found_room ? 0 : 5);
            guests_.on_written(found_room);
            if (guests_.has(member, start)) take_back(member, start);
        });
}

// The start is on the disk, and was not admitted. If the known run has gone on, that start is a
// copy's. Else it stays for this run's next try, or a slow disk would admit nobody.
// A member that exits before this second write rejects the earlier run from then on.
void Node::Impl::take_back(std::uint16_t member, const proto::Acquaintance& start) {
    const auto known = others_.known().find(member);
    if (known == others_.known().end() || known->second.incarnation != start.incarnation) return;
    if (!stopping_ && !peers_->connected({member}) && known->second.writes <= start.writes) return;
    note_other(member, known->second);
    disk_.write_note(&persistence::LogStore::try_to_keep_notes, [](bool) {});
}

// Durable with the next write to the log's tables, which each promise is.
void Node::Impl::note_other(std::uint16_t member, const proto::Acquaintance& known) {
    disk_.log().note(member, known);
    guests_.forget(member);
}

// The other one has admitted this member, durably, before it answered.
void Node::Impl::on_connected(const proto::Hello& hello) {
    log::write(log::peer_connected, {{"member", hello.member}, {"boot", hello.boot}});
    conditions_.tell_soon();
    const bool was_mutual = others_.is_mutual(hello.member);
    others_.on_mutual(hello);
    if (others_.is_mutual(hello.member) && !was_mutual)
        disk_.write_note(&persistence::LogStore::try_to_keep_notes, [](bool) {});
    if (has_proved(hello)) book_.on_reached(hello.member, peers_->reached_at({hello.member}));
    tend_at_ = {};
    if (core_) {
        core_->connected({hello.member});
        core_->report_soon();  // It may have just started, and judges plans by our reports.
        schedule_turn();
    }
    if (core_ || founding_ || leaving_ || installing_ || !may_vote()) return;
    log::write(log::bootstrap_connected);
    begin();
    schedule_turn();
}

void Node::Impl::on_down(paxos::MemberId member, bool refused) {
    log::write(refused ? log::peer_down : log::peer_disconnected, {{"member", member.number}});
    conditions_.forget(member.number);
    if (!core_ || !refused) return;
    core_->peer_died(member);
    schedule_turn();
}

void Node::Impl::on_farewell(const proto::Farewell& farewell) {
    // A newcomer without a state has nothing to tell foundings apart by, and nothing to lose.
    const bool has_nothing =
        lacks_state() && globals().founded_at == 0 && farewell.why == proto::Farewell::Why::removed;
    if (!has_nothing && !core::is_believed(farewell, globals(), others_)) {
        if (!disbelieved_.insert(farewell.hello.member).second) return;
        log::write(log::untrusted_shutdown_notice,
                   {{"member", farewell.hello.member}, {"reason", farewell.reason}});
    } else if (farewell.why == proto::Farewell::Why::set_back) {
        end_set_back(farewell);
    } else {
        retire(farewell.reason);
    }
}

void Node::Impl::receive(paxos::MemberId from, proto::PeerMessage&& message) {
    if (auto* condition = std::get_if<proto::Condition>(&message)) {
        if (core_) core_->on_readiness(from, condition->ready);
        return conditions_.hear(from.number, std::move(*condition), Clock::now());
    }
    if (const auto* base = std::get_if<proto::BootstrapBase>(&message))
        return on_bootstrap_base(from, *base);
    const auto* report = std::get_if<proto::MemberReport>(&message);
    if (report != nullptr) check_bootstrap_against(*report);
    if (!core_) return;
    const auto* removal = report != nullptr ? core::find_removed(globals(), from.number) : nullptr;
    if (removal != nullptr && report->durable + 1 >= removal->first_slot)
        book_.on_removal_acknowledged(from.number);
    // Any message may be lost, and these are sent again; what was taken could not be.
    const bool must_wait = ((disk_.is_overloaded() || lacks_room()) && brings_records(message)) ||
                           (cannot_write() && leads_to_a_promise(message));
    if (must_wait || (is_beyond_next(message, core_->replica()) && disk_.log_is_nearly_full())) {
        ++messages_refused_;
        return;
    }
    haste_.on_message(from, message);
    core_->receive(from, std::move(message));
}

void Node::Impl::send(const std::vector<core::Outgoing>& messages) {
    if (messages.empty()) return;
    const paxos::Membership& members = core_->replica().membership();
    haste_.follow(core_->replica().ballot(), members.epoch_of(members.executed().next()).voters);
    for (const auto& outgoing : messages) {
        if (cannot_write() && asks_for_values(outgoing)) continue;
        const auto& [to, message] = outgoing;
        peers_->send(to, message, haste_.is_awaited(to, message));
    }
}

void Node::Impl::tell_condition(const core::Status& own) {
    if (!core_ || own.members.size() < 2 || !conditions_.is_due(own, Clock::now())) return;
    const proto::PeerMessage message =
        condition_of(own, options_.other_alarms ? options_.other_alarms() : std::vector<Alarm>());
    for (const core::MemberView& view : own.members) peers_->send({view.member.id}, message);
    peers_->flush();
}

// The number of one that joined was never used before, so nobody can have forgotten anything
// under it.
bool Node::Impl::may_vote() const {
    return !identity_.contacts.empty() ||
           core::founder_may_vote(identity_.member, globals(), others_);
}

// Who is dialled follows the state.
void Node::Impl::follow_members() {
    const auto& epochs = globals().epochs;
    const std::pair window{epochs.front().number, epochs.back().number};
    if (std::exchange(followed_epochs_, window) == window) return;
    book_.follow(globals(), core_->time());
    peers_->set_others(addresses());
}

MemberNames Node::Impl::recorded_names(paxos::MemberId member) const {
    MemberNames names;
    const auto add_recorded = [&](const auto& known) {
        // At level 1 a removal leaves no address. That member still has to be told of it.
        const auto address = parse_address(known.peer_address);
        if (address) names = {known.name, {address->host}};
    };
    if (const auto* known = core::find_member(globals(), member.number)) {
        add_recorded(*known);
    } else if (const auto* removed = core::find_removed(globals(), member.number)) {
        add_recorded(*removed);
    }
    const auto add_from = [&](const auto& addresses, const auto& key) {
        const auto found = addresses.find(key);
        if (found != addresses.end()) names.hosts.push_back(found->second.host);
    };
    // The state may be older than a move.
    add_from(options_.given.by_name, names.name);
    if (lacks_state()) {
        if (const auto contacts = core::parse_contacts(identity_.contacts))
            add_from(*contacts, member);
    }
    return names;
}

void Node::Impl::tend_wires() {
    if (!options_.peer_tls.keyring) return;
    peers_->review_wires();
    std::vector<std::string> plain;
    for (const paxos::MemberId member : peers_->plain_members()) {
        const std::string name = recorded_names(member).name;
        plain.push_back(name.empty() ? "member " + std::to_string(member.number) : name);
    }
    options_.on_wires(std::move(plain), recorded_names({identity_.member}));
}

void Node::Impl::note_others() {
    if (installing_ || guests_.is_writing() || Clock::now() - noted_at_ < note_interval) return;
    noted_at_ = Clock::now();
    bool any = false;
    others_.note_writes([&](std::uint16_t member, const proto::Acquaintance& known) {
        note_other(member, known);
        any = true;
    });
    if (any) disk_.keep_notes();
}

}  // namespace gavel::daemon
