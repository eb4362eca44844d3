#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/prng.h"
#include "core/core.h"
#include "tests/simulation/reached.h"
#include "tests/simulation/schedule.h"
#include "tests/simulation/settings.h"

namespace gavel::simulation {

// What comes with the messages of a connection: which run of its sender it belongs to, and how much
// that had made durable.
struct Stamp {
    std::uint64_t run{};
    std::uint64_t writes{};
};

// Carries encoded messages between members: loses, repeats, delays and reorders them, and cuts
// single directions between members.
class Network {
public:
    // Hands the bytes over at the receiver.
    using Deliver =
        std::function<void(paxos::MemberId from, paxos::MemberId to, std::string, Stamp)>;

    Network(const Settings& settings, Schedule& schedule, Reached& reached, Deliver deliver)
        : settings_(settings),
          schedule_(schedule),
          reached_(reached),
          deliver_(std::move(deliver)),
          prng_(settings.seed ^ 0x6E65'7477ULL) {}

    void send(paxos::MemberId from, paxos::MemberId to, std::string bytes, Stamp stamp);

    void cut(paxos::MemberId from, paxos::MemberId to) { cuts_.insert({from, to}); }
    void mend(paxos::MemberId from, paxos::MemberId to) { cuts_.erase({from, to}); }
    bool is_cut(paxos::MemberId from, paxos::MemberId to) const {
        return cuts_.contains({from, to});
    }
    // No more faults, from now on.
    void heal();
    // What was sent before may arrive until then.
    Time troubled_until() const { return troubled_until_; }
    Time delay();

private:
    using Way = std::pair<paxos::MemberId, paxos::MemberId>;

    struct Traffic {
        Time free_at{};
        std::uint64_t sent{};
        std::uint64_t newest_arrived{};
    };

    Time time_on_the_way(Traffic& traffic, std::size_t bytes);
    void arrive_after(Time delay, std::function<void()> arrive);

    const Settings& settings_;
    Schedule& schedule_;
    Reached& reached_;
    Deliver deliver_;
    Prng prng_;
    bool healed_ = false;
    Time troubled_until_ = 0;
    std::set<Way> cuts_;
    std::map<Way, Traffic> traffic_;  // Messages under way point at theirs.
};

}  // namespace gavel::simulation
