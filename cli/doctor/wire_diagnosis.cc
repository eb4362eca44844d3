#include "cli/doctor/wire_diagnosis.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "cli/arguments/duration.h"
#include "cli/output/text.h"

namespace gavel::cli {
namespace {

using Names = std::set<std::string>;

constexpr std::chrono::minutes callers_memory{10};  // A member remembers its clients for this long.

// Holds what differs between the peer port and the client port.
struct PortWords {
    PortStatus MemberStatus::*port;
    std::string with_whom;
    std::string mode_option;
    std::string first_options;
    std::string authority_option;
    std::string with_require;  // This advice is added to the step that switches to `require`.
    std::string for_plain;  // This advice is given while plaintext connections are in use.
};

std::string listed(const Names& names) {
    std::string text;
    for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
    return text;
}

// Diagnoses the TLS state of one port from the reports of all members.
class PortDoctor {
public:
    PortDoctor(const Survey& survey, PortWords words) : words_(std::move(words)) {
        for (const KnownMember& member : survey.best()->members) {
            const Asked* asked = survey.find(member.id);
            if (asked == nullptr) {
                unasked_.insert(member.name);
            } else {
                note(member.name, asked->status.*words_.port);
            }
        }
    }

    void examine(std::vector<Finding>& found) {
        if (with_tls_.empty()) return;
        if (!by_mode_["off"].empty() || !by_mode_["prefer"].empty()) found.push_back(next_step());
        if (!strict_.empty() && !lenient_.empty()) {
            found.push_back({Finding::Level::problem, "certificates-differ", listed(lenient_),
                             "it accepts clients without a certificate, unlike " + listed(strict_),
                             "Use the same --tls-client-ca and --tls-client on all members."});
        }
        if (authorities_.size() < 2) return;
        for (const auto& [sha256, authority] : authorities_) found.push_back(of(authority));
    }

private:
    struct Authority {
        std::string called{};
        Names trusted_by{};
        Names used_by{};
    };

    void note(const std::string& member, const PortStatus& port) {
        by_mode_[port.mode].insert(member);
        if (port.mode != "off") {
            with_tls_.insert(member);
            watched_ = std::min(watched_, port.watched);
            (port.needs_certificate ? strict_ : lenient_).insert(member);
        }
        if (!port.authorities.empty()) with_authorities_.insert(member);
        plain_.insert(port.plain.begin(), port.plain.end());
        for (const PortStatus::Authority& told : port.authorities) {
            Authority& authority = authorities_[told.sha256];
            // An old and a new CA may have the same name.
            authority.called = told.subject + " (" + told.sha256.substr(0, 8) + ", valid from " +
                               told.begins.substr(0, 10) + ')';
            authority.trusted_by.insert(member);
            authority.used_by.insert(told.used_by.begin(), told.used_by.end());
        }
    }

    Finding next_step() {
        const auto step = [](const Names& who, const std::string& what, const std::string& advice) {
            return Finding{Finding::Level::warning, "tls-next", listed(who), what, advice};
        };
        const std::string require = words_.mode_option + " require";
        if (!by_mode_["off"].empty()) {
            return step(by_mode_["off"], "TLS is disabled for connections with " + words_.with_whom,
                        "Restart the members one at a time with " + words_.first_options + " and " +
                            words_.mode_option + " prefer.");
        }
        const std::string what =
            "plaintext connections are still accepted from " + words_.with_whom;
        if (!plain_.empty()) {
            return step(by_mode_["prefer"],
                        what + "; " + require + " would disconnect " + listed(plain_),
                        words_.for_plain);
        }
        if (!unasked_.empty()) {
            return step(by_mode_["prefer"], what,
                        "Run gavel doctor again when it can also query " + listed(unasked_) + ".");
        }
        const std::string caution = words_.port == &MemberStatus::clients ? of_rare_clients() : "";
        return step(by_mode_["prefer"], what + ", but none is in use",
                    caution + "Restart the members one at a time with " + require + '.' +
                        words_.with_require);
    }

    // A member forgets its recent clients when it restarts.
    std::string of_rare_clients() const {
        if (watched_ >= callers_memory) return {};
        return "A member has been tracking clients for only " + format_duration(watched_) +
               ", so wait if some clients connect less often. ";
    }

    Finding of(const Authority& authority) const {
        Names lacking = with_authorities_;
        for (const std::string& member : authority.trusted_by) lacking.erase(member);
        const std::string& option = words_.authority_option;
        const std::string users = listed(authority.used_by);
        if (!lacking.empty()) {
            const std::string what =
                "its " + option + " does not contain the CA " + authority.called;
            if (users.empty()) {
                return {Finding::Level::warning, "ca-next", listed(lacking), what,
                        "If this is the new CA, add it to that file. Otherwise, remove it from the "
                        "other members."};
            }
            return {Finding::Level::warning, "ca-next", listed(lacking),
                    what + ", so it rejects " + users,
                    "Add the CA to that file. If this is the old CA, remove it everywhere once it "
                    "is no longer in use."};
        }
        const std::string what = "removing the CA " + authority.called + " from " + option;
        if (!users.empty()) {
            return {Finding::Level::note, "ca-next", "", what + " would disconnect " + users,
                    "If this is the old CA, first issue them certificates from the new CA. A "
                    "client stays listed until ten minutes after its connection closes."};
        }
        if (!unasked_.empty()) {
            return {Finding::Level::note, "ca-next", "",
                    what + " may disconnect a client or member",
                    "Run gavel doctor again when it can also query " + listed(unasked_) + "."};
        }
        return {Finding::Level::note, "ca-next", "",
                what + " would not disconnect any client or member",
                of_rare_clients() + "If this is the old CA, remove it."};
    }

    PortWords words_;
    std::map<std::string, Names> by_mode_{};
    Names with_tls_{};
    Names with_authorities_{};
    Names strict_{};  // These members require client certificates.
    Names lenient_{};
    std::chrono::milliseconds watched_ = callers_memory;
    Names unasked_{};
    Names plain_{};
    std::map<std::string, Authority> authorities_{};
};

// Adds the steps that remain between the migrations of the two ports, and after them.
void add_loose_ends(const Survey& survey, std::vector<Finding>& found) {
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

}  // namespace

std::vector<Finding> diagnose_wires(const Survey& survey) {
    std::vector<Finding> found;
    PortDoctor(survey, {.port = &MemberStatus::peers,
                        .with_whom = "other members",
                        .mode_option = "--peer-tls",
                        .first_options = "--peer-cert, --peer-key, --peer-ca",
                        .authority_option = "--peer-ca",
                        .with_require = "",
                        .for_plain = "Check their logs for the cause of the failed TLS handshake."})
        .examine(found);
    PortDoctor(survey,
               {.port = &MemberStatus::clients,
                .with_whom = "clients",
                .mode_option = "--tls",
                .first_options = "--tls-cert, --tls-key, --tls-client-ca",
                .authority_option = "--tls-client-ca",
                .with_require =
                    " Also change --advertise to an https:// URL, and remove --insecure-listen.",
                .for_plain = "Switch these clients to https://. A client stays listed for ten "
                             "minutes after it was last seen."})
        .examine(found);
    add_loose_ends(survey, found);
    return found;
}

}  // namespace gavel::cli
