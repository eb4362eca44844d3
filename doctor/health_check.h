#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "doctor/member_status.h"

namespace gavel::doctor {

// What is wrong with a cluster, and what to do about it.
struct Finding {
    enum class Level {
        problem,  // Something is broken, or the next fault breaks it.
        warning,  // It works, and there is a better way.
        note,     // To know.
    };
    Level level = Level::note;
    std::string code{};  // For programs; never changes its meaning.
    std::string who{};   // A member or an endpoint; empty: the cluster.
    std::string what{};
    std::string advice{};
    std::optional<AlarmCode> alarm{};  // Set if the finding reports an alarm.

    friend bool operator==(const Finding&, const Finding&) = default;
};

const char* to_string(Finding::Level level);

// Voters, by who may be lost.
struct Margin {
    std::size_t voters = 0;
    std::size_t alive = 0;  // The most that can vote now and hear each other, as far as is known.
    std::size_t quorum = 0;
    std::size_t running = 0;  // Whether or not they are of use.
    // More that only answer a handshake, as one does that has lost its directory.
    std::size_t unsure = 0;
    // Those that run and cannot write to their disks, so they vote for nothing.
    std::vector<std::string> unwritable{};
    // Those that run and have yet to catch up. Until then a write that needs their vote waits.
    std::vector<std::string> behind{};

    // Voters that may be lost now; less than nothing: as many are missing.
    long tolerated() const { return static_cast<long>(alive) - static_cast<long>(quorum); }
    bool lacks_quorum() const { return alive + unsure < quorum; }
};

// What is known of one cluster. It points into what the caller keeps.
struct Picture {
    const MemberStatus* best{};  // Of the member whose list `members` is.
    std::vector<KnownMember> members{};
    bool has_pending{};
    std::vector<const MemberStatus*> told{};  // Of each member that has told of itself, once.
    std::set<std::uint64_t> out_of_reach{};   // They may be well, but cannot be asked.
    // Two that both answer, and neither hears the other; the lower id first.
    std::set<std::pair<std::uint64_t, std::uint64_t>> apart{};
    std::optional<std::size_t> alive_told{};  // By a member, which may know worse.
    bool is_partial{};                        // Such a one may lead.
    bool has_tried_all{};                     // Each voter was asked directly, if in vain.
    bool knows_callers = true;                // Of every member that has told.

    const MemberStatus* find(std::uint64_t member) const;
};
Margin margin_of(const Picture& picture);

std::string called(const std::string& name, std::uint64_t id);
std::string advice_on_unreachable(const KnownMember& member);

// The findings that need no more than a picture, so `gavel doctor` and a member word them alike.
// Pure. Each caller puts its own findings between the steps.
class Examination {
public:
    explicit Examination(Picture picture);

    // True: the cluster has never formed. The other steps would advise what only a cluster can do.
    bool founding();
    void majority();
    void contact();
    void members();
    void pending_changes();
    void add(Finding finding);
    std::vector<Finding> take();  // The worst first.

private:
    void add(Finding::Level level, const std::string& code, const std::string& who,
             const std::string& what, const std::string& advice);
    std::string advice_on_lost_majority() const;
    std::string advice_on_no_leader() const;
    void leader();
    void links();
    void margin();
    void lag();
    void one_member(const MemberStatus& status);
    std::string advice_on_lost_directory(const MemberStatus& status) const;
    void alarms();
    void anonymous();
    void versions();
    void levels();

    Picture picture_;
    std::vector<Finding> found_;
};

}  // namespace gavel::doctor
