#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "alarms/alarm.h"

namespace gavel::doctor {

// The TLS status that a member reports for one of its ports.
struct PortStatus {
    struct Authority {
        std::string subject{};
        std::string sha256{};
        std::string begins{};
        std::vector<std::string> used_by{};
    };
    std::string mode = "off";
    std::vector<std::string> plain{};
    std::vector<Authority> authorities{};
    bool needs_certificate = false;
    std::chrono::milliseconds watched{};  // The lists of clients cover this period.
};

struct AccessStatus {
    bool is_on = false;
    bool is_narrowed = false;
    std::uint64_t refusals = 0;
    std::vector<std::string> anonymous_addresses{};
};

// The status that a member reports (GET /v1/status). A number that it omits is 0.
struct MemberStatus {
    std::uint64_t id = 0;
    std::string name{};
    std::string role{};
    std::uint64_t leader = 0;  // This is 0 if the member knows no leader.
    std::uint64_t ballot = 0;
    std::uint64_t applied = 0;
    std::uint64_t chosen = 0;
    std::uint64_t epoch = 0;
    std::uint64_t alpha = 0;
    std::string cluster{};
    std::string version{};
    bool ready = true;
    bool is_bootstrapping = false;  // The member waits for the other initial members.
    std::uint64_t sessions = 0;
    std::uint64_t keys = 0;
    std::uint64_t key_bytes = 0;
    std::uint64_t waiting = 0;
    std::uint64_t watches = 0;
    std::uint64_t log_bytes = 0;
    std::uint64_t log_bytes_max = 0;
    std::uint64_t state_bytes = 0;
    std::uint64_t state_bytes_max = 0;
    std::uint64_t elections = 0;
    std::uint64_t commits = 0;
    std::uint64_t proposals = 0;
    std::uint64_t reads = 0;
    std::vector<Alarm> alarms{};
    // A version that reports no format level supports only level 1.
    std::uint64_t level = 1;
    std::uint64_t newest_level = 1;
    std::uint64_t marked_level = 1;
    std::uint64_t compared = 0;
    std::uint64_t boot = 0;
    PortStatus clients{};
    PortStatus peers{};
    AccessStatus access{};
    std::string url{};  // The member responds at this URL.
};

// One entry of a member's list of members (GET /v1/members).
struct KnownMember {
    // Members use the same limit to validate a membership change.
    static constexpr std::uint64_t lag_limit = 4'096;

    std::uint64_t id = 0;
    std::string name{};
    bool voter = false;
    bool wants_vote = false;
    std::string client_address{};  // This is empty if the address is unknown.
    std::optional<std::uint64_t> lag{};
    // This is unset if there has been no contact.
    std::optional<std::chrono::milliseconds> last_contact{};
    std::uint64_t newest_level = 0;
    // This is unset if the queried member does not report it.
    std::optional<std::uint64_t> compared{};
    bool is_connected = true;
    bool is_ready = true;  // This is the member's latest report. Older versions do not send one.
    std::vector<std::uint64_t> unheard_by{};

    // Each member sends a message at least once a second.
    bool is_heard() const {
        return last_contact && *last_contact <= std::chrono::milliseconds(2'400);
    }
};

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
