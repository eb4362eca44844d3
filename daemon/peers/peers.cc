#include "daemon/peers/peers.h"

#include <algorithm>
#include <utility>

#include "daemon/logging/log.h"
#include "proto/codec.h"

namespace gavel::daemon {

using boost::asio::ip::tcp;

namespace {

constexpr std::size_t strangers_max = 64;  // Connections that have not said hello yet.
constexpr std::chrono::milliseconds accept_pause{100};
constexpr std::size_t dialled_max = 256;  // Members, and some that are unknown here yet.

}  // namespace

Peers::Peers(boost::asio::io_context& io, PeerOptions options, PeerCallbacks callbacks)
    : io_(io),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      handshake_(options_.self, options_.writes, callbacks_.admit, callbacks_.defer,
                 options_.names_of, options_.initial_cluster) {}

Result<std::uint16_t, ConfigError> Peers::listen(const std::vector<Address>& numeric) {
    auto bound = net::listen_on(io_, numeric);
    if (!bound) return bound.error();
    for (auto& acceptor : bound->acceptors)
        listeners_.push_back({std::move(acceptor), boost::asio::steady_timer(io_)});
    return bound->port;
}

void Peers::start() {
    for (Listener& listener : listeners_) accept(listener);
    dial_others();
}

void Peers::dial_others() {
    for (const auto& [member, address] : options_.others) dial(member, address);
}

void Peers::begin_anew(proto::Hello self, std::map<paxos::MemberId, Address> others) {
    close_connections();
    handshake_.set_self(std::move(self));
    options_.others = std::move(others);
    dial_others();
}

std::shared_ptr<DialledPeer> Peers::way_to(paxos::MemberId member, const Address& address) {
    return std::make_shared<DialledPeer>(io_, options_, member, address, handshake_, callbacks_);
}

void Peers::dial(paxos::MemberId member, const Address& address) {
    auto& peer = dialled_[member];
    if (peer && !peer->gone()) return;
    peer = way_to(member, address);
    peer->dial();
}

void Peers::set_others(const std::map<paxos::MemberId, Address>& others) {
    for (const auto& [member, address] : others) {
        if (member.number != handshake_.self().member) dial(member, address);
    }
    for (const auto& [member, peer] : dialled_) {
        peer->set_retired(!others.contains(member));
    }
    std::erase_if(dialled_, [](const auto& entry) { return entry.second->gone(); });
}

void Peers::set_level(statemachine::FormatLevel level) {
    handshake_.set_level(level);
    // Copies, for a connection that ends leaves its map.
    for (const auto& [member, peer] : std::map(dialled_)) peer->demand(level);
    for (const auto& peers : {accepted_, successors_}) {
        for (const auto& [member, peer] : peers) peer->demand(level);
    }
}

void Peers::redirect(paxos::MemberId member, const Address& address) {
    const auto found = dialled_.find(member);
    if (found == dialled_.end()) return;
    found->second->is_at(address, {});
    found->second->hurry();
}

void Peers::accept(Listener& listener) {
    listener.acceptor.async_accept(
        [alive = alive_, &listener](boost::system::error_code error, tcp::socket socket) {
            if (*alive == nullptr) return;
            Peers& self = **alive;
            if (!error) {
                self.take(std::move(socket));
                return self.accept(listener);
            }
            // Out of descriptors, most likely: others may close some.
            self.handshake_.complain("listener", log::peer_accept_failed, error.message());
            listener.pause.expires_after(accept_pause);
            listener.pause.async_wait([alive, &listener](boost::system::error_code) {
                if (*alive != nullptr) (*alive)->accept(listener);
            });
        });
}

void Peers::take(tcp::socket socket) {
    if (strangers_.size() >= strangers_max) {
        return handshake_.complain("listener", log::peer_connection_rejected,
                                   "too many connections are waiting for their handshake");
    }
    const auto peer = std::make_shared<AcceptedPeer>(
        io_, options_, handshake_, callbacks_,
        AcceptedPeer::Events{
            .on_welcome = [this](AcceptedPeer& it,
                                 const proto::Hello& hello) { on_welcome(it, hello); },
            .on_in_use = [this](AcceptedPeer& it) { on_in_use(it); },
            .on_gone = [this](AcceptedPeer& it) { on_gone(it); }});
    strangers_.insert(peer);
    peer->start(std::move(socket));
}

void Peers::on_welcome(AcceptedPeer& peer, const proto::Hello& hello) {
    strangers_.erase(peer.shared_from_this());
    // The newest wins: an older connection is one whose end has not been noticed yet. But within
    // one run only once it is used: its owner may look for another member that had this address.
    const auto present = accepted_.find(peer.member());
    const bool is_same_run = present != accepted_.end() && present->second->run() == peer.run();
    if (const auto waiting = successors_.extract(peer.member())) waiting.mapped()->close();
    auto& place = (is_same_run ? successors_ : accepted_)[peer.member()];
    if (place) place->close();
    place = peer.shared_from_this();

    // A member that this one, having been away, does not know yet: it has to be asked, too.
    const auto address = parse_address(hello.peer_address);
    if (address && dialled_.size() < dialled_max) dial(peer.member(), *address);
    const auto known = dialled_.find(peer.member());
    if (known == dialled_.end()) return;
    if (address) known->second->is_at(*address, peer.host());
    known->second->hurry();
}

void Peers::on_in_use(AcceptedPeer& peer) {
    const auto waiting = successors_.find(peer.member());
    if (waiting == successors_.end() || waiting->second.get() != &peer) return;
    if (const auto older = std::exchange(accepted_[peer.member()], waiting->second)) older->close();
    successors_.erase(waiting);
}

void Peers::on_gone(AcceptedPeer& peer) {
    strangers_.erase(peer.shared_from_this());
    for (auto* peers : {&accepted_, &successors_}) {
        std::erase_if(*peers, [&](const auto& one) { return one.second.get() == &peer; });
    }
}

void Peers::call_on(paxos::MemberId member, const Address& address) {
    auto& peer = dialled_[member];
    if (peer && !peer->gone()) return;
    // A call goes to whoever accepts first, and that may be a stranger. So the addresses take
    // turns.
    std::vector<Address> addresses = options_.candidates(member);
    addresses.insert(addresses.begin(), address);
    peer = way_to(member, addresses[calls_[member]++ % addresses.size()]);
    peer->dial_once();
}

void Peers::hang_up_on(paxos::MemberId member) {
    if (const auto peer = accepted_.extract(member)) peer.mapped()->close();
}

void Peers::complain_of_one_way_links() {
    const auto long_ago = std::chrono::steady_clock::now() - 2 * options_.handshake_timeout;
    for (const auto& [member, peer] : dialled_) {
        if (!peer->connected() || peer->up_since() > long_ago || accepted_.contains(member) ||
            successors_.contains(member))
            continue;
        handshake_.complain(peer->who(), log::peer_one_way,
                            "this member advertises " + handshake_.self().peer_address +
                                "; if that address is wrong, set --peer-advertise");
    }
}

void Peers::review_wires() {
    if (!options_.tls.keyring) return;
    // Copies, for a connection that ends leaves its map.
    for (const auto& peers : {accepted_, successors_}) {
        for (const auto& [member, peer] : peers) peer->review();
    }
    for (const auto& [member, peer] : std::map(dialled_)) {
        const auto back = accepted_.find(member);
        peer->review(back == accepted_.end() ? std::nullopt : back->second->secure_since());
    }
}

std::set<paxos::MemberId> Peers::plain_members() const {
    std::set<paxos::MemberId> plain;
    for (const auto& [member, peer] : dialled_) {
        if (peer->speaks_plain()) plain.insert(member);
    }
    for (const auto& [member, peer] : accepted_) {
        if (!peer->secure_since()) plain.insert(member);
    }
    return plain;
}

void Peers::stop() {
    *alive_ = nullptr;
    listeners_.clear();
    close_connections();
}

void Peers::close_connections() {
    dropped_before_ = dropped();
    for (const auto& [member, peer] : dialled_) peer->close();
    for (const auto& [member, peer] : accepted_) peer->close();
    for (const auto& [member, peer] : std::exchange(successors_, {})) peer->close();
    for (const auto& peer : strangers_) peer->close();
    dialled_.clear();
    strangers_.clear();
    accepted_.clear();
}

void Peers::turn_to(const proto::PeerMessage& message) {
    const auto* accept = std::get_if<paxos::Accept>(std::get_if<paxos::Message>(&message));
    if (accept != nullptr && last_accept_ == *accept) return;
    last_accept_ = accept != nullptr ? std::optional(*accept) : std::nullopt;
    payload_ = payload_id_of(message, leading_);
    encoded_.clear();
}

bool Peers::send(paxos::MemberId to, const proto::PeerMessage& message, bool is_awaited) {
    const auto found = dialled_.find(to);
    if (found == dialled_.end() || !found->second->connected()) return false;
    turn_to(message);
    if (payload_ && found->second->is_in_flight(*payload_)) return false;
    // Only an Accept keeps its encoding for the next receiver.
    if (encoded_.empty()) encoded_ = proto::encode(message);
    return found->second->send(urgency(message), encoded_, payload_, is_awaited);
}

void Peers::flush() {
    last_accept_.reset();
    const auto now = std::chrono::steady_clock::now();
    auto due = SendScheduler::Time::max();
    for (const auto& [member, peer] : dialled_) due = std::min(due, peer->flush(now));
    flush_at(due);
}

// Most held messages leave with an awaited one. The timer stays set then, for to change it is dear.
void Peers::flush_at(SendScheduler::Time due) {
    if (due >= flush_due_) return;
    flush_due_ = due;
    flush_timer_.expires_at(due);
    flush_timer_.async_wait([this, alive = alive_](boost::system::error_code error) {
        if (error || *alive == nullptr) return;
        flush_due_ = SendScheduler::Time::max();
        flush();
    });
}

void Peers::await_all() {
    for (const auto& [member, peer] : dialled_) peer->await_all();
}

void Peers::set_bulk_budget(std::size_t bytes) {
    for (const auto& [member, peer] : dialled_) peer->set_bulk_budget(bytes);
}

bool Peers::connected(paxos::MemberId member) const {
    const auto found = dialled_.find(member);
    return found != dialled_.end() && found->second->connected();
}

std::uint64_t Peers::dropped() const {
    std::uint64_t count = dropped_before_;
    for (const auto& [member, peer] : dialled_) count += peer->dropped();
    return count;
}

}  // namespace gavel::daemon
