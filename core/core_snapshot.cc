// Core: what this member lacks was cut from the others' logs, or what they lack from its own.

#include <algorithm>
#include <string>
#include <utility>

#include "core/core.h"
#include "core/membership/roster.h"

namespace gavel::core {
namespace {

using paxos::MemberId;
using paxos::Slot;
using paxos::Tick;
using statemachine::Revision;

// Members that were heard from within this time are waited for when the log is cut, as long as it
// holds no more than so many times what is kept anyway.
constexpr std::uint64_t wait_for_ms = 10'000;
constexpr std::uint64_t wait_for_factor = 8;
// A fetch that makes no headway for so long is not waited for.
constexpr std::uint64_t headway_ms = 1'000;

}  // namespace

void Core::ask_for_snapshot(std::optional<SnapshotSink::Question> question) {
    if (question) send(question->to, std::move(question->ask));
}

void Core::on(MemberId from, proto::SnapshotAsk ask) {
    turn_.snapshot_asks.insert_or_assign(from, std::move(ask));
}

void Core::on(MemberId from, proto::SnapshotChunk chunk) {
    const std::uint64_t before = sink_.bytes();
    ask_for_snapshot(sink_.on_chunk(from, std::move(chunk), replica_.chosen_prefix(), now_));
    if (learns_later_until_ && sink_.bytes() > before) learns_later_until_ = now_ + headway_ms;
}

// A newcomer. What it was met by may well be there and, unlike the leader, has time.
void Core::fetch_rather_than_learn() {
    if (machine_.applied() != 0 || !chosen_.empty() || learns_later_until_) return;
    const Slot prefix = replica_.chosen_prefix();
    if (replica_.known_chosen() <= prefix + config_.limits.replayed) return;
    const MemberId leader = replica_.leader();
    MemberId source = leader;
    for (const MemberId member : replica_.membership().everyone()) {
        if (member != leader && member != config_.self && incarnations_.contains(member)) {
            source = member;
        }
    }
    if (!source || source == config_.self) return;
    learns_later_until_ = now_ + headway_ms;
    ask_for_snapshot(sink_.want(source, prefix, now_));
}

// What it learned meanwhile would have to be executed for nothing.
bool Core::learns_later() const {
    return machine_.applied() == 0 && sink_.source() && learns_later_until_ &&
           now_ < *learns_later_until_;
}

void Core::go_on_fetching() {
    std::vector<MemberId> others = replica_.membership().everyone();
    std::erase(others, config_.self);
    ask_for_snapshot(sink_.tick(others, replica_.chosen_prefix(), now_));
}

bool Core::needs_snapshot(MemberId member) const {
    if (member == config_.self) return needs_snapshot_;
    const auto report = reports_.find(member);
    if (report == reports_.end()) return false;
    // A fresh report was compared with the log of its own moment.
    const auto& last = report->second;
    return last.report.needs_snapshot ||
           (now_ - last.at > overdue_ms && is_behind_the_log(last.report));
}

// Its sender may not know yet, or have a program that does not tell.
bool Core::is_behind_the_log(const proto::MemberReport& report) const {
    return Slot{report.applied}.next() < log_oldest_;
}

// At once: a fetch may end within a tick, and the member is silent while it installs.
void Core::tell_need_of_snapshot() {
    const bool needs = sink_.source() || sink_.is_complete();
    if (std::exchange(needs_snapshot_, needs) == needs) return;
    report_soon();
    report_to_others();
}

// By its last report, a member with a shorter log may take it for one that needs a snapshot.
void Core::tell_once_caught_up() {
    if (machine_.applied() >= replica_.known_chosen().number && std::exchange(catches_up_, false))
        report_soon();
}

// Not before the turn ends: the sink would ask for a newer one meanwhile, and the source would then
// keep its log for that one alone.
void Core::hand_out_a_snapshot() {
    if (are_snapshots_put_off_) return;
    auto whole = sink_.take();
    if (!whole || whole->applied() <= replica_.chosen_prefix().number) return;
    // The state of another founding may stand at a later slot, and holds nothing of this one.
    const auto founded_at = machine_.globals().founded_at;
    if (founded_at != 0 && whole->globals().founded_at != founded_at) return;
    turn_.snapshot = std::move(whole);
}

// As far as is known: 0 of one that was not heard from.
Revision Core::durable_at(MemberId member) const {
    const auto report = reports_.find(member);
    return report == reports_.end() ? 0 : report->second.report.durable;
}

Slot Core::cut_point(std::uint64_t keep, const std::map<MemberId, Slot>& fetched) const {
    const auto behind = [this](std::uint64_t slots) {
        return durable_applied_ > slots ? durable_applied_ - slots : 0;
    };
    const auto was_heard_lately = [this](MemberId member) {
        const auto report = reports_.find(member);
        return now_ - (report == reports_.end() ? started_at_ : report->second.at) <= wait_for_ms;
    };
    const bool bounded = keep <= durable_applied_ / wait_for_factor;
    const Revision bound = bounded ? behind(wait_for_factor * keep) : 0;
    Revision cut = behind(keep);
    for (const MemberId member : replica_.membership().everyone()) {
        if (member == config_.self || !was_heard_lately(member)) continue;
        cut = std::min(cut, std::max(durable_at(member), bound));
    }
    // No number of entries bounds this: a fetch that outlasted it would begin anew, for ever.
    for (const auto& [member, slot] : fetched) {
        if (is_gone(machine_.globals(), member.number)) continue;
        const Revision has = durable_at(member);
        if (has < slot.number || was_heard_lately(member)) {
            cut = std::min(cut, std::max(has, slot.number));
        }
    }
    return {cut};
}

}  // namespace gavel::core
