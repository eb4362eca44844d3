#include "daemon/peers/handshake.h"

#include <algorithm>

#include "daemon/logging/log.h"
#include "proto/codec.h"
#include "proto/levels.h"
#include "tls/certificate.h"

namespace gavel::daemon {
namespace {

constexpr std::size_t complaints_max = 256;
constexpr std::string_view founded_from = ", founded from ";

proto::Refusal differs(const std::string& what, const std::string& theirs,
                       const std::string& ours) {
    return {.reason = "its " + what + " is " + theirs + ", but the local one is " + ours};
}

}  // namespace

proto::Hello Handshake::self() const {
    proto::Hello hello = self_;
    hello.writes = writes();
    return hello;
}

proto::Hello Handshake::self_for_any_program() const {
    proto::Hello hello = self();
    hello.format_level = statemachine::first_level;
    return hello;
}

std::optional<proto::Refusal> Handshake::doubt_certificate(paxos::MemberId member,
                                                           Connection& from) const {
    tls::Session* session = from.session();
    if (session == nullptr) return std::nullopt;
    if (!session->is_still_trusted()) return proto::Refusal{session->failure_reason()};
    const MemberNames recorded = recorded_(member);
    const tls::Certificate& shown = *session->certificate();
    if (!recorded.revoked_keys.empty() &&
        std::ranges::count(recorded.revoked_keys, shown.key_sha256()) > 0) {
        return proto::Refusal{"its certificate for " + shown.display_name() +
                              " has the key of a removed member; create one with a new key"};
    }
    // A change of the recorded address must not cut a member off: undoing it needs a majority.
    if (from.named_member == member) return std::nullopt;
    // This member may be the one that is behind. It looks again when its state knows more.
    if (const std::string lack = recorded.describe_mismatch(shown); !lack.empty()) {
        return proto::Refusal{"its certificate for " + shown.display_name() + ' ' + lack};
    }
    if (!recorded.name.empty()) from.named_member = member;
    return std::nullopt;
}

std::optional<proto::Refusal> Handshake::refuse(const proto::Hello& hello, Connection& from) const {
    if (auto doubt = doubt_certificate({hello.member}, from)) return doubt;
    // One that is merely behind is welcome.
    if (hello.format_level > statemachine::newest_level) {
        return proto::Refusal{
            "its format level is " + std::to_string(hello.format_level) + ", but member " +
            std::to_string(self_.member) + " supports levels up to " +
            std::to_string(statemachine::newest_level) + "; upgrade gaveld on that member"};
    }
    // The version decides, because the level of the state is low on a member that is behind.
    if (const auto known = proto::newest_level_in(hello.version);
        known < statemachine::oldest_served_level) {
        return proto::Refusal{"its version supports format levels only up to " +
                              std::to_string(known) +
                              "; stop all members, replace their gaveld, and start them"};
    }
    if (hello.cluster_id != self_.cluster_id) {
        return differs("cluster", hello.cluster_id,
                       self_.cluster_id + std::string(founded_from) + initial_cluster_);
    }
    if (hello.alpha != self_.alpha) {
        return differs("alpha", std::to_string(hello.alpha), std::to_string(self_.alpha));
    }
    if (hello.member == self_.member) {
        return proto::Refusal{"it claims to be member " + std::to_string(hello.member) +
                              ", which is the local member's ID"};
    }
    return admit_ ? admit_(hello) : std::nullopt;
}

void Handshake::judge(const proto::Hello& hello, const std::shared_ptr<Connection>& from,
                      const HandshakeResultHandler& then) const {
    const auto again = [this, hello, from, then](const std::optional<proto::Refusal>& refusal) {
        if (!from->has_ended()) refusal ? then(refusal) : judge(hello, from, then);
    };
    from->has_said_hello = true;
    const auto refusal = refuse(hello, *from);
    if (refusal || !puts_off_(hello, again)) then(refusal);
}

std::string Handshake::explain(std::string_view refusal) const {
    std::string text(refusal);
    const auto at = refusal.find(founded_from);
    if (at == std::string_view::npos) return text;
    const std::string_view theirs = refusal.substr(at + founded_from.size());
    if (theirs == initial_cluster_)
        return text + "; the initial members match, so --alpha or --cluster-token differs";
    text += "; this member's data directory was created with " + initial_cluster_;
    if (!same_host(theirs, initial_cluster_)) return text;
    // Both sides log this, so it must not say "this member".
    return text +
           "; the lists differ only in case, so an older gaveld created the directory with the "
           "upper-case list. If the initial member with the lower-case list has lost its data "
           "directory, remove it and rejoin it with an empty one";
}

void Handshake::say_no(Connection& connection, proto::Refusal refusal) const {
    const std::size_t room = refusal.farewell ? proto::reason_bytes_max : hello_payload_max;
    refusal.reason.resize(std::min(refusal.reason.size(), room));
    if (refusal.farewell) {
        connection.close_with(FrameKind::farewell, proto::encode(proto::Farewell{
                                                       self_for_any_program(), *refusal.farewell,
                                                       std::move(refusal.reason)}));
    } else {
        connection.close_with(FrameKind::refusal, std::move(refusal.reason));
    }
}

void Handshake::complain(const std::string& who, const log::Event& event, const std::string& why) {
    if (complaints_.size() >= complaints_max) complaints_.clear();
    if (complaints_.emplace(who, std::string(event.name) + why).second) {
        log::write(event, {{"peer", who}, {"reason", why}});
    }
}

void Handshake::forget_complaints(const std::string& who) {
    complaints_.erase(complaints_.lower_bound({who, ""}),
                      complaints_.lower_bound({who + '\0', ""}));
}

}  // namespace gavel::daemon
