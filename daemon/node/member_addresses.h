#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/membership/address_book.h"
#include "core/status.h"
#include "daemon/node/disk.h"
#include "daemon/node/local_member.h"
#include "daemon/node/node_options.h"
#include "daemon/peers/peers.h"

namespace gavel::daemon {

// Keeps the address book up to date with the state and with handshakes, points the transport to the
// addresses in it, and saves it. Owned by PeerNetwork and used only on the core thread.
class MemberAddresses {
public:
    // Returns whether a Hello comes from the data directory that its member is known to have.
    using IsVerified = std::function<bool(const proto::Hello&)>;

    MemberAddresses(const NodeOptions& options, const LocalMember& member, Disk& disk,
                    IsVerified is_verified);

    const Address& own() const { return book_.own(); }
    std::map<paxos::MemberId, Address> to_dial() const;
    std::vector<Address> candidates(paxos::MemberId peer) const;
    // Returns the names of which a member's certificate needs one.
    MemberNames names_of(paxos::MemberId peer) const;
    void add_to(core::Status& status) const;

    void on_admitted(const proto::Hello& hello, const Peers& peers);
    void on_connected(const proto::Hello& hello, const Peers& peers);
    void on_report(paxos::MemberId from, const proto::MemberReport& report);
    void on_state_replaced() { followed_epochs_ = {}; }

    // These three need a running member. The first is cheap enough for each turn.
    void follow_members(Peers& peers);
    void refresh(Peers& peers);
    void notify_removed_members(Peers& peers);

    // Writes the book if it has changed. Neither waits for disk space.
    void save_in_background();
    void save_now();

private:
    using Clock = std::chrono::steady_clock;

    const NodeOptions& options_;
    const LocalMember& member_;
    Disk& disk_;
    IsVerified is_verified_;
    std::string saved_;
    bool is_saving_ = false;
    core::AddressBook book_;
    std::pair<std::uint64_t, std::uint64_t> followed_epochs_{1, 1};
    std::map<paxos::MemberId, Address> recorded_;  // The state had these at the last refresh().
    // These members are not in the state yet. Their addresses count once they are.
    std::map<std::uint16_t, proto::Hello> unverified_;
    std::set<std::uint16_t> unaware_;  // These had not acknowledged their removal last time.
    Clock::time_point notify_at_{};
};

}  // namespace gavel::daemon
