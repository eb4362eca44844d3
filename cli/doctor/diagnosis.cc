#include "cli/doctor/diagnosis.h"

#include <algorithm>
#include <set>

#include "alarms/queries.h"
#include "cli/client/endpoint.h"
#include "cli/common/duration.h"
#include "cli/doctor/procedure_diagnosis.h"

namespace gavel::cli {

namespace {

using std::chrono::milliseconds;
using Level = Finding::Level;

// People read logs of several machines side by side.
constexpr milliseconds clock_limit{1'000};

std::string called(const KnownMember& member) {
    return doctor::display_name(member.name, member.id);
}
std::string called(const Asked& asked) {
    return asked.answered() ? doctor::display_name(asked.status.name, asked.status.id) : asked.url;
}

// It waits to found a cluster that has removed it. A member of today may have its name.
bool is_left_over(const Asked& asked, const Asked& best) {
    return asked.answered() && asked.status.is_bootstrapping &&
           asked.status.cluster == best.status.cluster &&
           std::ranges::find(best.members, asked.status.id, &KnownMember::id) == best.members.end();
}

// The list tells it sooner. The alarm comes with the member's id, so no balancer can mix it up.
bool misses(const Asked& asked, std::uint64_t member) {
    if (has_alarm(asked.status.alarms, AlarmCode::snapshot_installing)) return false;
    if (reports_unreachable(asked.status.alarms, member)) return true;
    const auto known = std::ranges::find(asked.members, member, &KnownMember::id);
    return !asked.status.is_bootstrapping && !asked.lacks_state && known != asked.members.end() &&
           !known->is_heard();
}

doctor::ClusterView picture_of(const Survey& survey) {
    const Asked* best = survey.best();
    if (best == nullptr) return {};
    doctor::ClusterView picture{.reference = &best->status,
                                .members = best->members,
                                .has_pending = best->has_pending,
                                .partitioned = survey.apart,
                                .reported_alive = survey.alive_told,
                                .is_partial = survey.is_partial()};
    for (const Asked& asked : survey.asked) {
        // A member that was asked at two addresses is looked at once.
        if (!asked.answered() || survey.find(asked.status.id) != &asked) continue;
        if (is_left_over(asked, *best)) continue;
        picture.statuses.push_back(asked.status.id == best->status.id ? picture.reference
                                                                      : &asked.status);
    }
    for (const MemberStatus* one : picture.statuses) {
        for (const MemberStatus* other : picture.statuses) {
            if (one->id < other->id && misses(*survey.find(one->id), other->id) &&
                misses(*survey.find(other->id), one->id))
                picture.partitioned.emplace(one->id, other->id);
        }
    }
    picture.has_tried_all = std::ranges::all_of(best->members, [&](const KnownMember& member) {
        const bool was_tried = !member.client_address.empty() && !survey.is_hidden(member);
        return !member.voter || was_tried || survey.find(member.id) != nullptr;
    });
    for (const KnownMember& member : best->members) {
        if (survey.cannot_ask(member)) picture.unqueryable.insert(member.id);
    }
    return picture;
}

// Adds what only somebody outside the cluster can find.
class Doctor {
public:
    explicit Doctor(const Survey& survey)
        : survey_(survey), best_(survey.best()), health_check_(picture_of(survey)) {}

    std::vector<Finding> examine() {
        clusters();
        if (health_check_.check_bootstrap()) {
            for (Finding& each : diagnose_tls(survey_)) health_check_.add(std::move(each));
            return health_check_.take();
        }
        health_check_.check_quorum();
        reachability();
        health_check_.check_contact();
        unknown_addresses();
        hidden_members();
        health_check_.check_members();
        for (Finding& each : diagnose_tls(survey_)) health_check_.add(std::move(each));
        for (Finding& each : diagnose_restarts(survey_)) health_check_.add(std::move(each));
        clocks();
        endpoints();
        health_check_.check_pending_changes();
        return health_check_.take();
    }

private:
    void add(Level level, const std::string& code, const std::string& who, const std::string& what,
             const std::string& advice) {
        health_check_.add({level, code, who, what, advice});
    }

    void clusters() {
        for (const auto& asked : survey_.asked) {
            if (is_left_over(asked, *best_)) {
                add(Level::problem, "member-removed", asked.url,
                    "member " + std::to_string(asked.status.id) +
                        " is running at this address but has been removed from the cluster",
                    "Stop it. Empty its data directory before it joins again, or remove it from "
                    "your endpoints.");
            }
            if (!asked.answered() || asked.status.cluster == best_->status.cluster) continue;
            add(Level::problem, "different-clusters", called(asked),
                asked.url + " belongs to cluster " + asked.status.cluster + ", " + best_->url +
                    " to cluster " + best_->status.cluster,
                std::string(
                    whose(asked.url) != nullptr
                        ? "A member of this cluster should be at that address. If it lost its data "
                          "directory and bootstrapped a new cluster, stop it, remove that member, "
                          "and join it again with an empty data directory. Otherwise, query "
                        : "Query ") +
                    "one cluster at a time: correct --endpoint or GAVEL_ENDPOINTS. If one cluster "
                    "was created from the other with gaveld recover, shut the old one down "
                    "permanently.");
        }
    }

    void reachability() {
        for (const auto& asked : survey_.asked) {
            if (asked.answered()) continue;
            const auto* member = whose(asked.url);
            const bool answers = member != nullptr && survey_.find(member->id) != nullptr;
            if (survey_.lacks_files_for(asked)) {
                if (answers) continue;
                add(Level::note, "not-asked", member != nullptr ? called(*member) : asked.url,
                    asked.refuses_caller ? "not queried: permission to read the members was denied"
                                         : "not queried: the Unix socket reaches only the local "
                                           "member, and this member requires TLS",
                    asked.refuses_caller
                        ? "To query it, pass the --token-file or --cert of an identity with that "
                          "permission."
                        : "To query it, pass --ca and --cert together with --endpoint " +
                              survey_.asked.front().url);
                continue;
            }
            if (is_mismatched(asked)) {
                add(answers ? Level::warning : Level::problem, "tls-mismatch",
                    member != nullptr ? called(*member) : asked.url, asked.error,
                    advice_on_mismatch);
                continue;
            }
            if (answers) {
                add(Level::warning, "address-unreachable", called(*member),
                    "the member is running but unreachable at its advertised address: " +
                        asked.error,
                    "Set its --advertise to an address that clients can reach.");
                continue;
            }
            const std::string who = member != nullptr ? called(*member) : asked.url;
            add(Level::problem, member != nullptr ? "member-unreachable" : "endpoint-unreachable",
                who, asked.error,
                member != nullptr ? doctor::advice_on_unreachable(*member)
                                  : "Start the member that should be at this address, or remove "
                                    "the address from --endpoint or GAVEL_ENDPOINTS.");
        }
    }

    // Of several that tell it, one that is known to run.
    const KnownMember* whose(const std::string& url) const {
        const KnownMember* found = nullptr;
        for (const auto& member : best_->members) {
            if (!same_place(member.client_address, url)) continue;
            if (found == nullptr || survey_.find(member.id) != nullptr) found = &member;
        }
        return found;
    }

    void unknown_addresses() {
        for (const auto& member : best_->members) {
            if (survey_.find(member.id) != nullptr || !member.last_contact ||
                !member.client_address.empty())
                continue;
            add(Level::problem, "member-unreachable", called(member),
                "last contact was " + format_duration(*member.last_contact) +
                    " ago, and its client address is unknown",
                "Start the member, or check the network to it.");
        }
    }

    void hidden_members() {
        for (const auto& member : best_->members) {
            if (!survey_.is_hidden(member)) continue;
            add(Level::note, "not-asked", called(member),
                "not queried: it advertises the same address as another member, " +
                    member.client_address,
                "To query it, pass its own address with --endpoint, or give it a unique "
                "--advertise.");
            if (member.is_heard() || !member.last_contact) continue;
            add(Level::problem, "member-unreachable", called(member),
                called(*best_) + " cannot reach this member",
                doctor::advice_on_unreachable(member));
        }
    }

    void clocks() {
        const Asked* earliest = nullptr;
        const Asked* latest = nullptr;
        for (const auto& asked : survey_.asked) {
            if (!asked.answered() || !asked.clock_ahead) continue;
            if (earliest == nullptr || *asked.clock_ahead < *earliest->clock_ahead)
                earliest = &asked;
            if (latest == nullptr || *asked.clock_ahead > *latest->clock_ahead) latest = &asked;
        }
        if (earliest == nullptr) return;
        const auto apart = *latest->clock_ahead - *earliest->clock_ahead;
        const auto surely = apart - latest->clock_error - earliest->clock_error;
        if (surely <= clock_limit) return;
        add(Level::warning, "clocks-differ", called(*latest),
            "its clock is " + format_duration(apart) + " ahead of " + called(*earliest) + "'s",
            "Run NTP on all members. Timestamps follow the majority's clocks, and clock skew makes "
            "logs hard to compare.");
    }

    void endpoints() {
        const bool elsewhere = std::ranges::any_of(survey_.asked, [](const Asked& asked) {
            const auto endpoint = parse_endpoint(asked.url);
            return asked.given && endpoint && !is_loopback(endpoint->address());
        });
        bool is_shared = false;
        std::string missing;
        std::string all;
        for (const auto& member : best_->members) {
            const auto endpoint = parse_endpoint(member.client_address);
            if (member.client_address.empty() || !endpoint) continue;
            if (elsewhere && is_loopback(endpoint->address())) {
                add(Level::warning, "advertises-loopback", called(member),
                    "it advertises the loopback address " + member.client_address,
                    "Set its --advertise to an address that clients on other hosts can reach.");
            }
            // No list can be made of addresses that members share.
            is_shared =
                is_shared || survey_.is_hidden(member) || whose(member.client_address) != &member;
            const auto secure = std::ranges::find_if(survey_.asked, [&](const Asked& asked) {
                return asked.answered() && asked.url.starts_with("https://") &&
                       same_place(asked.url, member.client_address);
            });
            all += (all.empty() ? "" : ",") +
                   (secure != survey_.asked.end() ? secure->url : member.client_address);
            const bool is_given = std::ranges::any_of(survey_.asked, [&](const Asked& asked) {
                const bool here = asked.answered() && asked.status.id == member.id &&
                                  asked.status.cluster == best_->status.cluster;
                return asked.given && (here || same_place(asked.url, member.client_address));
            });
            if (!is_given) missing += (missing.empty() ? "" : ", ") + called(member);
        }
        // The advised list would lead to another cluster.
        const bool has_strangers = std::ranges::any_of(survey_.asked, [&](const Asked& asked) {
            return asked.answered() && asked.status.cluster != best_->status.cluster &&
                   whose(asked.url) != nullptr;
        });
        if (missing.empty() || is_shared || has_strangers ||
            std::ranges::any_of(survey_.asked, is_mismatched))
            return;
        add(Level::note, "endpoints-incomplete", missing,
            "missing from your endpoints, so the client cannot fail over to every member",
            survey_.cluster.empty() ? "export GAVEL_ENDPOINTS=" + all
                                    : "Under [clusters." + survey_.cluster +
                                          "] in config.toml, set: endpoints = \"" + all + '"');
    }

    const Survey& survey_;
    const Asked* best_;
    doctor::HealthCheck health_check_;
};

}  // namespace

Margin margin_of(const Survey& survey) {
    return survey.best() != nullptr ? doctor::margin_of(picture_of(survey)) : Margin{};
}

std::vector<Finding> diagnose(const Survey& survey) { return Doctor(survey).examine(); }

bool is_passing(const std::vector<Finding>& findings) {
    const std::set<std::string> passing{"no-leader", "no-leader-known", "leaders-differ",
                                        "members-apart"};
    return std::ranges::any_of(findings,
                               [&](const Finding& each) { return passing.contains(each.code); });
}

bool may_have_ended(const Survey& survey) {
    const Asked* best = survey.best();
    return best != nullptr && std::ranges::any_of(best->members, [&](const KnownMember& member) {
               const bool is_asked =
                   member.id == best->status.id || survey.find(member.id) != nullptr;
               return !is_asked && member.is_heard();
           });
}

bool is_healthy(const std::vector<Finding>& findings) {
    return std::ranges::none_of(findings,
                                [](const Finding& each) { return each.level == Level::problem; });
}

}  // namespace gavel::cli
