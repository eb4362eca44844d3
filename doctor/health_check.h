#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "doctor/member_status.h"

namespace gavel::doctor {

// A problem with a cluster, and the advice for it.
struct Finding {
    enum class Level {
        problem,  // Something is broken, or the next failure will break it.
        warning,  // The cluster works, but could be improved.
        note,     // The finding is only informational.
    };
    Level level = Level::note;
    std::string code{};  // Programs match on the code, so its meaning never changes.
    std::string who{};   // This names a member or an endpoint, and is empty for the whole cluster.
    std::string what{};
    std::string advice{};
    std::optional<AlarmCode> alarm{};  // This is set if the finding reports an alarm.

    friend bool operator==(const Finding&, const Finding&) = default;
};

const char* to_string(Finding::Level level);

// Counts the voters, to show how many more failures the cluster tolerates.
struct Margin {
    std::size_t voters = 0;
    // This is the largest known group of voters that can vote now and reach each other.
    std::size_t alive = 0;
    std::size_t quorum = 0;
    std::size_t running = 0;  // This includes the voters that run but cannot vote.
    // These additional voters only accept a handshake, as a member does that has lost its data
    // directory.
    std::size_t unsure = 0;
    // These voters run, but cannot vote because they cannot write to their disks.
    std::vector<std::string> unwritable{};
    // These voters run, but are still catching up. A write that needs their vote waits.
    std::vector<std::string> behind{};

    // Returns how many more voters may fail. A negative result is the number that a quorum lacks.
    long tolerated() const { return static_cast<long>(alive) - static_cast<long>(quorum); }
    bool lacks_quorum() const { return alive + unsure < quorum; }
};

// What is known about one cluster. The caller owns the statuses that it points to.
// This is the status of the member that supplied `members`.
struct ClusterView {
    const MemberStatus* reference{};
    std::vector<KnownMember> members{};
    bool has_pending{};
    // Each member that has reported its status appears once.
    std::vector<const MemberStatus*> statuses{};
    std::set<std::uint64_t> unqueryable{};  // These members may be healthy, but cannot be queried.
    // The members of each pair respond, but cannot reach each other. The lower ID comes first.
    std::set<std::pair<std::uint64_t, std::uint64_t>> partitioned{};
    // A member's own count of live voters may be lower than ours.
    std::optional<std::size_t> reported_alive{};
    bool is_partial{};     // A member without a status may be the leader.
    bool has_tried_all{};  // Each voter was queried directly, even if it did not respond.
    // Each status includes the addresses of anonymous clients.
    bool knows_anonymous_clients = true;

    const MemberStatus* find(std::uint64_t member) const;
};
Margin margin_of(const ClusterView& view);

std::string display_name(const std::string& name, std::uint64_t id);
std::string advice_on_unreachable(const KnownMember& member);

// Derives the findings that need only a ClusterView, so that `gavel doctor` and a member word them
// identically. It is pure. The caller adds its own findings between the checks.
class HealthCheck {
public:
    explicit HealthCheck(ClusterView view);

    // Returns true if the cluster has not been bootstrapped. The caller must then skip the other
    // checks, whose advice needs a running cluster.
    bool check_bootstrap();
    void check_quorum();
    void check_contact();
    void check_members();
    void check_pending_changes();
    void add(Finding finding);
    std::vector<Finding> take();  // The most severe finding comes first.

private:
    void add(Finding::Level level, const std::string& code, const std::string& who,
             const std::string& what, const std::string& advice);
    std::string advice_on_lost_majority() const;
    std::string advice_on_no_leader() const;
    void check_leader();
    void check_links();
    void check_margin();
    void check_lag();
    void check_member(const MemberStatus& status);
    std::string advice_on_lost_directory(const MemberStatus& status) const;
    void check_alarms();
    void check_anonymous();
    void check_versions();
    void check_levels();

    ClusterView view_;
    std::vector<Finding> findings_;
};

}  // namespace gavel::doctor
