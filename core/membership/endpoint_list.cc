#include "core/membership/endpoint_list.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "base/hash.h"
#include "base/hex.h"

namespace gavel::core {

statemachine::Ptr<Endpoints> EndpointList::update(const Status& status, paxos::Tick now) {
    if (status.lacks_state || status.members.empty()) return endpoints_;
    if (first_newcomer_ == 0) first_newcomer_ = status.members.back().member.id + 1;

    std::set<std::string_view> sorted;
    std::map<statemachine::MemberNumber, paxos::Tick> known_at;
    for (const MemberView& view : status.members) {
        const statemachine::MemberNumber id = view.member.id;
        const bool remains =
            std::ranges::count(status.epochs.back().members, id, &statemachine::Member::id) != 0;
        if (!remains || view.client_address.empty()) continue;
        sorted.insert(view.client_address);
        if (id == status.member_id) continue;
        known_at[id] = id < first_newcomer_ ? now : now + learning_ms;
        if (const auto before = known_at_.find(id); before != known_at_.end())
            known_at[id] = before->second;
    }
    known_at_ = std::move(known_at);

    std::string urls;
    for (const std::string_view url : sorted) urls.append(urls.empty() ? "" : " ").append(url);
    if (!urls.empty() && (endpoints_ == nullptr || endpoints_->urls != urls))
        endpoints_ = std::make_shared<const Endpoints>(Endpoints{hex(hash64(urls), 8), urls});
    return endpoints_;
}

bool EndpointList::may_leave(paxos::Tick now) const {
    return known_at_.empty() ||
           std::ranges::any_of(known_at_, [now](const auto& one) { return one.second <= now; });
}

}  // namespace gavel::core
