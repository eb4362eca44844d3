#include "api/access_alarms.h"

#include "base/address.h"
#include "statemachine/access/access_state.h"

namespace gavel::api {

std::string first_unprotected_member(const core::Status& status, bool peers_need_tls) {
    if (peers_need_tls) return {};
    for (const core::MemberView& view : status.members) {
        const auto address = parse_address(view.member.peer_address);
        if (!address || !is_loopback(*address)) return view.member.name;
    }
    return {};
}

std::vector<Alarm> access_alarms(const statemachine::Ptr<statemachine::AccessState>& access_state,
                                 const core::Status& status, bool peers_need_tls) {
    std::vector<Alarm> alarms;
    if (!access_state->is_on() || access_state == statemachine::closed_access_state())
        return alarms;
    if (!access_state->is_narrowed())
        alarms.push_back(make_alarm(AlarmCode::anonymous_unrestricted));
    if (!first_unprotected_member(status, peers_need_tls).empty())
        alarms.push_back(make_alarm(AlarmCode::peer_port_unprotected));
    return alarms;
}

}  // namespace gavel::api
