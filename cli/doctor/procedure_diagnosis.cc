#include "cli/doctor/procedure_diagnosis.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "cli/common/duration.h"
#include "cli/common/text.h"
#include "cli/survey/stop_safety.h"

namespace gavel::cli {
namespace {

using Names = std::set<std::string>;

constexpr std::chrono::minutes client_history{10};  // A member remembers its clients for this long.

// Holds what differs between the peer port and the client port.
struct PortTexts {
    PortStatus MemberStatus::* port;
    std::string party;
    std::string mode_option;
    std::string first_options;
    std::string authority_option;
    std::string require_advice;    // This advice is added to the step that switches to `require`.
    std::string plaintext_advice;  // This advice is given while plaintext connections are in use.
};

// Diagnoses the TLS state of one port from the reports of all members.
class PortDiagnosis {
public:
    PortDiagnosis(const Survey& survey, PortTexts texts) : texts_(std::move(texts)) {
        for (const KnownMember& member : survey.best()->members) {
            const Asked* asked = survey.find(member.id);
            if (asked == nullptr) {
                not_queried_.insert(member.name);
            } else {
                add_member(member.name, asked->status.*texts_.port);
            }
        }
    }

    void examine(std::vector<Finding>& found) {
        if (with_tls_.empty()) return;
        if (!by_mode_["off"].empty() || !by_mode_["prefer"].empty()) found.push_back(next_step());
        if (!strict_.empty() && !lenient_.empty()) {
            found.push_back(
                {Finding::Level::problem, "certificates-differ", join_list(lenient_),
                 "it accepts clients without a certificate, unlike " + join_list(strict_),
                 "Use the same --tls-client-ca and --tls-client on all members."});
        }
        if (authorities_.size() < 2) return;
        for (const auto& [sha256, authority] : authorities_)
            found.push_back(authority_finding(authority));
    }

private:
    struct Authority {
        std::string label{};
        Names trusted_by{};
        Names used_by{};
    };

    void add_member(const std::string& member, const PortStatus& port) {
        by_mode_[port.mode].insert(member);
        if (port.mode != "off") {
            with_tls_.insert(member);
            watched_ = std::min(watched_, port.watched);
            (port.needs_certificate ? strict_ : lenient_).insert(member);
        }
        if (!port.authorities.empty()) with_authorities_.insert(member);
        plain_.insert(port.plain.begin(), port.plain.end());
        for (const PortStatus::Authority& reported : port.authorities) {
            Authority& authority = authorities_[reported.sha256];
            // An old and a new CA may have the same name.
            authority.label = reported.subject + " (" + reported.sha256.substr(0, 8) +
                              ", valid from " + reported.begins.substr(0, 10) + ')';
            authority.trusted_by.insert(member);
            authority.used_by.insert(reported.used_by.begin(), reported.used_by.end());
        }
    }

    Finding next_step() {
        const auto step = [](const Names& who, const std::string& what, const std::string& advice) {
            return Finding{Finding::Level::warning, "tls-next", join_list(who), what, advice};
        };
        const std::string require = texts_.mode_option + " require";
        if (!by_mode_["off"].empty()) {
            return step(by_mode_["off"], "TLS is disabled for connections with " + texts_.party,
                        "Restart the members one at a time with " + texts_.first_options + " and " +
                            texts_.mode_option + " prefer.");
        }
        const std::string what = "plaintext connections are still accepted from " + texts_.party;
        if (!plain_.empty()) {
            return step(by_mode_["prefer"],
                        what + "; " + require + " would disconnect " + join_list(plain_),
                        texts_.plaintext_advice);
        }
        if (!not_queried_.empty()) {
            return step(
                by_mode_["prefer"], what,
                "Run gavel doctor again when it can also query " + join_list(not_queried_) + ".");
        }
        const std::string caution =
            texts_.port == &MemberStatus::clients ? rare_clients_caution() : "";
        return step(by_mode_["prefer"], what + ", but none is in use",
                    caution + "Restart the members one at a time with " + require + '.' +
                        texts_.require_advice);
    }

    // A member forgets its recent clients when it restarts.
    std::string rare_clients_caution() const {
        if (watched_ >= client_history) return {};
        return "A member has been tracking clients for only " + format_duration(watched_) +
               ", so wait if some clients connect less often. ";
    }

    Finding authority_finding(const Authority& authority) const {
        Names lacking = with_authorities_;
        for (const std::string& member : authority.trusted_by) lacking.erase(member);
        const std::string& option = texts_.authority_option;
        const std::string users = join_list(authority.used_by);
        if (!lacking.empty()) {
            const std::string what =
                "its " + option + " does not contain the CA " + authority.label;
            if (users.empty()) {
                return {Finding::Level::warning, "ca-next", join_list(lacking), what,
                        "If this is the new CA, add it to that file. Otherwise, remove it from the "
                        "other members."};
            }
            return {Finding::Level::warning, "ca-next", join_list(lacking),
                    what + ", so it rejects " + users,
                    "Add the CA to that file. If this is the old CA, remove it everywhere once it "
                    "is no longer in use."};
        }
        const std::string what = "removing the CA " + authority.label + " from " + option;
        if (!users.empty()) {
            return {Finding::Level::note, "ca-next", "", what + " would disconnect " + users,
                    "If this is the old CA, first issue them certificates from the new CA. A "
                    "client stays listed until ten minutes after its connection closes."};
        }
        if (!not_queried_.empty()) {
            return {
                Finding::Level::note, "ca-next", "", what + " may disconnect a client or member",
                "Run gavel doctor again when it can also query " + join_list(not_queried_) + "."};
        }
        return {Finding::Level::note, "ca-next", "",
                what + " would not disconnect any client or member",
                rare_clients_caution() + "If this is the old CA, remove it."};
    }

    PortTexts texts_;
    std::map<std::string, Names> by_mode_{};
    Names with_tls_{};
    Names with_authorities_{};
    Names strict_{};  // These members require client certificates.
    Names lenient_{};
    std::chrono::milliseconds watched_ = client_history;
    Names not_queried_{};
    Names plain_{};
    std::map<std::string, Authority> authorities_{};
};

// Adds the steps that remain between the migrations of the two ports, and after them.
void add_remaining_tls_steps(const Survey& survey, std::vector<Finding>& found) {
    bool has_only_peers = true;
    for (const KnownMember& member : survey.best()->members) {
        const Asked* asked = survey.find(member.id);
        has_only_peers = has_only_peers && asked != nullptr &&
                         asked->status.peers.mode == "require" &&
                         asked->status.clients.mode == "off";
        if (asked != nullptr && asked->status.clients.mode == "require" &&
            lower(member.client_address).starts_with("http://")) {
            found.push_back({Finding::Level::warning, "tls-next", member.name,
                             "it requires TLS but advertises " + member.client_address,
                             "Change its --advertise to an https:// URL."});
        }
    }
    if (!has_only_peers) return;
    found.push_back({Finding::Level::note, "tls-next", "",
                     "peer connections use TLS, but client connections use plaintext",
                     "Restart the members one at a time with --tls-cert, --tls-key, "
                     "--tls-client-ca and --tls prefer."});
}

constexpr const char* advice_on_restart =
    "On that host, check journalctl -u gaveld -u gaveld-restart. Then roll back with "
    "gaveld-restart --previous, or retry with gaveld-restart --installed.";

Finding restart_holder_finding(const Survey& survey, const KnownMember& member) {
    const RestartQueue& queue = survey.turns;
    if (const auto why = queue.overdue()) {
        return {Finding::Level::warning, "restart-ended", "",
                *why + "; the other members keep their current version", advice_on_restart};
    }
    if (queue.restart)
        return {Finding::Level::note, "restarting", member.name, "the member is restarting",
                "Wait."};
    // Only the member itself knows with which voters its state was compared.
    const Asked* own = survey.find(member.id);
    const auto blockers = own != nullptr ? find_stop_blockers(*own, member.id, queue.token)
                                         : find_stop_blockers(*survey.best(), member.id, 0);
    return {Finding::Level::note, "restart-waits", member.name,
            blockers.empty() ? "the member is next to restart"
                             : "its restart is waiting because " + join_list(blockers),
            "The restart continues when all other voters are healthy. If the member's host has "
            "failed, run: gavel session end --immediately " +
                queue.holder->session};
}

}  // namespace

std::vector<Finding> diagnose_tls(const Survey& survey) {
    std::vector<Finding> found;
    PortDiagnosis(
        survey, {.port = &MemberStatus::peers,
                 .party = "other members",
                 .mode_option = "--peer-tls",
                 .first_options = "--peer-cert, --peer-key, --peer-ca",
                 .authority_option = "--peer-ca",
                 .require_advice = "",
                 .plaintext_advice = "Check their logs for the cause of the failed TLS handshake."})
        .examine(found);
    PortDiagnosis(
        survey,
        {.port = &MemberStatus::clients,
         .party = "clients",
         .mode_option = "--tls",
         .first_options = "--tls-cert, --tls-key, --tls-client-ca",
         .authority_option = "--tls-client-ca",
         .require_advice =
             " Also change --advertise to an https:// URL, and remove --insecure-listen.",
         .plaintext_advice = "Switch these clients to https://. A client stays listed for ten "
                             "minutes after it was last seen."})
        .examine(found);
    add_remaining_tls_steps(survey, found);
    return found;
}

std::vector<Finding> diagnose_restarts(const Survey& survey) {
    constexpr std::size_t why_columns_max = 300;
    const RestartQueue& queue = survey.turns;
    std::vector<Finding> found;
    // The next restart releases an abandoned lock by itself.
    const bool is_taken = queue.holder && !is_restart_lock_abandoned(*survey.best(), queue);
    for (const KnownMember& member : survey.best()->members) {
        if (const auto note = queue.notes.find(member.name); note != queue.notes.end()) {
            found.push_back({Finding::Level::warning, "restart-ended", member.name,
                             shorten(note->second.why, why_columns_max), advice_on_restart});
        }
        if (!is_taken || member.name.empty()) continue;
        if (queue.holder->member() == member.name) {
            found.push_back(restart_holder_finding(survey, member));
        } else if (std::ranges::count(queue.waiters, member.name, &RestartQueue::Entry::member) >
                   0) {
            found.push_back(
                {Finding::Level::note, "restart-waits", member.name,
                 "its restart is waiting for " + queue.holder->label(),
                 std::string("Wait. To see the queue, run: gavel locks show ") + restart_lock});
        }
    }
    return found;
}

}  // namespace gavel::cli
