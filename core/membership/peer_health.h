#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/context.h"

namespace gavel::core {

// Remembers when each other member was last heard and what it reported, and draws conclusions from
// that. Owned by Core and used only on its thread.
class PeerHealth {
public:
    static constexpr std::uint64_t report_every_ms = 1'000;
    static constexpr std::uint64_t overdue_ms = 2'400;  // By then two reports are missing.

    struct Report {
        proto::MemberReport report{};
        paxos::Tick at{};
        std::uint64_t lag{};  // The sender was so many commands behind this member at that time.
    };

    explicit PeerHealth(const Context& context) : context_(context) {}

    void record_contact(paxos::MemberId peer) { contact_[peer] = context_.now; }
    void record_report(paxos::MemberId peer, proto::MemberReport report);
    // The first incarnation counts, because a peer that comes with another one is rejected.
    void record_incarnation(paxos::MemberId peer, std::uint64_t incarnation) {
        incarnations_.emplace(peer, incarnation);
    }
    void set_ready(paxos::MemberId peer, bool ready);
    void on_log_cut(paxos::Slot oldest) { log_oldest_ = oldest; }
    // Starts to expect reports from these members, which are sorted, and forgets former ones.
    void expect(const std::vector<paxos::MemberId>& members);

    const std::map<paxos::MemberId, Report>& reports() const { return reports_; }
    const Report* report_of(paxos::MemberId peer) const;  // Null if the peer has not reported.
    std::optional<paxos::Tick> last_contact(paxos::MemberId peer) const;
    std::optional<paxos::Tick> expected_since(paxos::MemberId peer) const;
    std::optional<std::uint64_t> incarnation_of(paxos::MemberId peer) const;
    bool is_ready(paxos::MemberId peer) const { return !unready_.contains(peer); }
    bool is_in_touch(paxos::MemberId peer) const;
    bool needs_snapshot(paxos::MemberId peer) const;

    // This member hears no leader, and too few voters for an election.
    bool lacks_majority() const;
    // Some member, perhaps this one, has no space for a larger state.
    bool any_spares_room() const;
    // Returns the highest slot that a majority of the governing voters has in its stored state.
    Slot settled() const;

    // Core has methods of the same names, and explains them.
    bool others_can_go_on(VolumeState worst, paxos::MemberId returning) const;
    bool is_dismissed(statemachine::MemberNumber member) const;
    paxos::Slot cut_point(std::uint64_t keep,
                          const std::map<paxos::MemberId, paxos::Slot>& fetched) const;

private:
    bool is_behind_the_log(const proto::MemberReport& report) const;
    Slot durable_at(paxos::MemberId peer) const;
    std::uint64_t report_age(paxos::MemberId peer) const;

    const Context& context_;
    std::map<paxos::MemberId, Report> reports_;
    std::map<paxos::MemberId, paxos::Tick> contact_;
    std::map<paxos::MemberId, paxos::Tick> expected_since_;
    std::map<paxos::MemberId, std::uint64_t> incarnations_;
    std::set<paxos::MemberId> unready_;  // These are dead, or said that they are not ready.
    paxos::Slot log_oldest_{};
};

}  // namespace gavel::core
