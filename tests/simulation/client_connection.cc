#include "tests/simulation/client_connection.h"

#include <memory>
#include <utility>

#include "tests/simulation/world.h"

namespace gavel::simulation {

void ClientConnection::send(Member::Ask ask, Respond respond, const Action& unknown, Time limit) {
    auto settled = std::make_shared<bool>(false);
    const auto settle = [settled](const Action& then) {
        if (!std::exchange(*settled, true)) then();
    };
    const bool faulty = !world_.is_healed();
    const bool loses_request = faulty && prng_.chance(world_.settings().lost_percent / 2);
    const bool loses_response = faulty && prng_.chance(world_.settings().lost_percent / 2);
    // Most requests go to the same member as the last one.
    if (prng_.chance(25)) switch_member();
    Member& member = world_.member(member_);

    world_.schedule().after(limit, [settle, unknown] { settle(unknown); });
    if (loses_request) return;
    Member::Answered answered = [this, settle, loses_response, unknown,
                                 respond = std::move(respond)](const core::Core* core,
                                                               const core::Turn::Answer* answer) {
        const Action then = core == nullptr ? unknown : respond(*core, *answer);
        if (loses_response) return;
        world_.schedule().after(world_.network().delay(), [settle, then] { settle(then); });
    };
    world_.schedule().after(world_.network().delay(),
                            [&member, ask = std::move(ask), answered = std::move(answered)] {
                                member.call(ask, answered);
                            });
}

}  // namespace gavel::simulation
