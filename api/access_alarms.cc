#include "api/access_alarms.h"

#include "base/address.h"
#include "statemachine/access/book.h"

namespace gavel::api {

std::string plain_member_elsewhere(const Status& status, bool peers_need_tls) {
    if (peers_need_tls) return {};
    for (const MemberView& view : status.members) {
        const auto address = parse_address(view.member.peer_address);
        if (!address || !is_loopback(*address)) return view.member.name;
    }
    return {};
}

std::vector<std::string> access_alarms(const statemachine::Ptr<statemachine::AccessBook>& book,
                                       const Status& status, bool peers_need_tls) {
    std::vector<std::string> alarms;
    if (!book->is_on() || book == statemachine::closed_book()) return alarms;
    if (!book->is_narrowed()) {
        alarms.emplace_back(
            "anonymous may still do everything: gavel access status tells who comes without an "
            "identity");
    }
    if (!plain_member_elsewhere(status, peers_need_tls).empty()) {
        alarms.emplace_back(
            "whoever reaches the peers' port can get around access control: it needs --peer-tls "
            "require");
    }
    return alarms;
}

}  // namespace gavel::api
