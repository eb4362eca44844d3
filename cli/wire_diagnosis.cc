#include "cli/wire_diagnosis.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "cli/duration.h"

namespace gavel::cli {
namespace {

using Names = std::set<std::string>;

constexpr std::chrono::minutes callers_memory{10};  // Of a member.

// What differs between the two ports.
struct PortWords {
    PortStatus MemberStatus::*port;
    std::string with_whom;
    std::string mode_option;
    std::string first_options;
    std::string authority_option;
    std::string with_require;  // What else is to be done then.
    std::string for_plain;     // The advice while somebody speaks plain.
};

std::string listed(const Names& names) {
    std::string text;
    for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
    return text;
}

// One port, as all members tell of it.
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
                             "it serves clients without a certificate, unlike " + listed(strict_),
                             "Give all members the same --tls-client-ca and --tls-client."});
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
            // An old and a new CA may have one name.
            authority.called = told.subject + " (" + told.sha256.substr(0, 8) + ", of " +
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
            return step(by_mode_["off"], "it speaks no TLS with " + words_.with_whom,
                        "Restart one at a time with " + words_.first_options + " and " +
                            words_.mode_option + " prefer.");
        }
        const std::string what = "it still serves plain connections of " + words_.with_whom;
        if (!plain_.empty()) {
            return step(by_mode_["prefer"],
                        what + "; " + require + " would cut off " + listed(plain_),
                        words_.for_plain);
        }
        if (!unasked_.empty()) {
            return step(by_mode_["prefer"], what,
                        "Ask again when " + listed(unasked_) + " answers, too.");
        }
        const std::string caution = words_.port == &MemberStatus::clients ? of_rare_clients() : "";
        return step(by_mode_["prefer"], what + ", and nobody uses one",
                    caution + "Restart one at a time with " + require + '.' + words_.with_require);
    }

    // A restart makes a member forget whom it has seen.
    std::string of_rare_clients() const {
        if (watched_ >= callers_memory) return {};
        return "A member has seen clients for only " + format_duration(watched_) +
               ", so wait if some call more rarely. ";
    }

    Finding of(const Authority& authority) const {
        Names lacking = with_authorities_;
        for (const std::string& member : authority.trusted_by) lacking.erase(member);
        const std::string& option = words_.authority_option;
        const std::string users = listed(authority.used_by);
        if (!lacking.empty()) {
            const std::string what = "its " + option + " lacks the CA " + authority.called;
            if (users.empty()) {
                return {Finding::Level::warning, "ca-next", listed(lacking), what,
                        "If that CA is the new one, add it there. Else take it out at the others."};
            }
            return {Finding::Level::warning, "ca-next", listed(lacking),
                    what + ", so it refuses " + users,
                    "Add that CA there. If it is the old one, take it out when nobody uses it."};
        }
        const std::string what = "taking the CA " + authority.called + " out of " + option;
        if (!users.empty()) {
            return {Finding::Level::note, "ca-next", "", what + " would cut off " + users,
                    "If it is the old one, give them certificates of the new one first. A client "
                    "is named while its connection lasts, and for ten minutes more."};
        }
        if (!unasked_.empty()) {
            return {Finding::Level::note, "ca-next", "", what + " may cut off somebody",
                    "Ask again when " + listed(unasked_) + " answers, too."};
        }
        return {Finding::Level::note, "ca-next", "", what + " would cut off nobody",
                of_rare_clients() + "If it is the old one, take it out."};
    }

    PortWords words_;
    std::map<std::string, Names> by_mode_{};
    Names with_tls_{};
    Names with_authorities_{};
    Names strict_{};  // They need a certificate of each client.
    Names lenient_{};
    std::chrono::milliseconds watched_ = callers_memory;
    Names unasked_{};
    Names plain_{};
    std::map<std::string, Authority> authorities_{};
};

// What is left between the two ports' ways, and after them.
void add_loose_ends(const Survey& survey, std::vector<Finding>& found) {
    bool has_only_peers = true;
    for (const KnownMember& member : survey.best()->members) {
        const Asked* asked = survey.find(member.id);
        has_only_peers = has_only_peers && asked != nullptr &&
                         asked->status.peers.mode == "require" &&
                         asked->status.clients.mode == "off";
        if (asked != nullptr && asked->status.clients.mode == "require" &&
            member.client_address.starts_with("http://")) {
            found.push_back({Finding::Level::warning, "tls-next", member.name,
                             "it requires TLS, and tells clients " + member.client_address,
                             "Let its --advertise begin with https://."});
        }
    }
    if (!has_only_peers) return;
    found.push_back(
        {Finding::Level::note, "tls-next", "", "members speak TLS, and clients plain",
         "Restart one at a time with --tls-cert, --tls-key, --tls-client-ca and --tls prefer."});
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
                        .for_plain = "Their logs tell why the handshake of TLS fails."})
        .examine(found);
    PortDoctor(survey, {.port = &MemberStatus::clients,
                        .with_whom = "clients",
                        .mode_option = "--tls",
                        .first_options = "--tls-cert, --tls-key, --tls-client-ca",
                        .authority_option = "--tls-client-ca",
                        .with_require =
                            " Let its --advertise begin with https://, and drop --insecure-listen.",
                        .for_plain = "Move these clients to https://. Each is named for ten "
                                     "minutes after it was last seen."})
        .examine(found);
    add_loose_ends(survey, found);
    return found;
}

}  // namespace gavel::cli
