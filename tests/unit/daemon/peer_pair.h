// Two members' transports on loopback.
#pragma once

#include <gmock/gmock.h>

#include <boost/asio/io_context.hpp>

#include "daemon/peers/peers.h"
#include "tests/support/process.h"

namespace gavel::daemon {

using paxos::MemberId;
using proto::Hello;
using proto::PeerMessage;
using namespace std::chrono_literals;

inline constexpr MemberId m1{1}, m2{2}, m3{3};

inline Hello hello_of(MemberId member) {
    return {.format_level = statemachine::first_level,
            .cluster_id = "c0ffee",
            .member = member.number,
            .incarnation = 100U + member.number,
            .boot = 1,
            .alpha = 64,
            .version = "0.3.0 (levels 1-8)",
            .runs = {{.id = 7U + member.number}}};
}

inline PeerMessage heartbeat(std::uint64_t round) {
    return paxos::Message{paxos::Heartbeat{.ballot = {1, m1}, .round = round}};
}
inline PeerMessage accept(std::uint64_t slot, std::string value = "value") {
    return paxos::Message{
        paxos::Accept{.ballot = {1, m1}, .slot = {slot}, .value = {Bytes(std::move(value))}}};
}

// A member that writes down what its transport tells it.
struct Peer {
    Peer(boost::asio::io_context& io, MemberId own, std::map<MemberId, Address> others,
         std::function<void(PeerOptions&)> adjust = {})
        : id(own) {
        PeerOptions options{.self = hello_of(own), .others = std::move(others)};
        options.stable_after = 0ms;
        options.handshake_timeout = 300ms;
        if (adjust) adjust(options);
        peers = std::make_unique<Peers>(
            io, options,
            PeerCallbacks{
                .admit =
                    [this](const Hello&) {
                        ++hellos;
                        return refusal;
                    },
                .defer =
                    [this](const Hello&, HandshakeResultHandler verdict) {
                        if (puts_off) put_off.push_back(std::move(verdict));
                        return puts_off;
                    },
                .on_connected = [this](MemberId,
                                       const Hello& hello) { connected.push_back(hello); },
                .on_message =
                    [this](MemberId from, PeerMessage message) {
                        messages.emplace_back(from, std::move(message));
                    },
                .on_writes =
                    [this](const Hello& from, std::uint64_t count) {
                        writes.emplace_back(from.member, count, messages.size());
                    },
                .on_read = [this] { ++reads; },
                .on_down = [this](MemberId, bool refused) { downs.push_back(refused); },
                .on_farewell =
                    [this](const proto::Farewell& farewell) { farewells.push_back(farewell); }});
    }

    MemberId id;
    std::optional<proto::Refusal> refusal{};
    bool puts_off = false;
    std::vector<HandshakeResultHandler> put_off{};
    std::vector<Hello> connected{};
    std::vector<std::pair<MemberId, PeerMessage>> messages{};
    std::vector<bool> downs{};
    std::vector<std::tuple<int, std::uint64_t, std::size_t>> writes{};  // After so many messages.
    std::vector<proto::Farewell> farewells{};
    int reads = 0;
    int hellos = 0;
    std::unique_ptr<Peers> peers{};
};

class PeersTest : public testing::Test {
protected:
    static std::uint16_t free_port() { return static_cast<std::uint16_t>(test::free_port()); }
    Address at(std::uint16_t port) { return {"127.0.0.1", port}; }

    template <class Condition>
    bool until(Condition condition, std::chrono::milliseconds limit = 5'000ms) {
        const auto end = std::chrono::steady_clock::now() + limit;
        while (!condition()) {
            if (std::chrono::steady_clock::now() > end) return false;
            io.restart();
            io.run_one_for(20ms);
        }
        return true;
    }

    // Two members that know each other; the second is made by `start_second`.
    void start_pair(std::function<void(PeerOptions&)> adjust_first = {},
                    std::function<void(PeerOptions&)> adjust_second = {}) {
        port1 = free_port();
        port2 = free_port();
        first = std::make_unique<Peer>(io, m1, std::map<MemberId, Address>{{m2, at(port2)}},
                                       adjust_first);
        ASSERT_TRUE(first->peers->listen({at(port1)}));
        first->peers->start();
        start_second(adjust_second);
    }
    void start_second(std::function<void(PeerOptions&)> adjust = {}) {
        second =
            std::make_unique<Peer>(io, m2, std::map<MemberId, Address>{{m1, at(port1)}}, adjust);
        ASSERT_TRUE(second->peers->listen({at(port2)}));
        second->peers->start();
    }
    bool until_connected() {
        return until([&] { return first->peers->connected(m2) && second->peers->connected(m1); });
    }

    boost::asio::io_context io{};
    std::uint16_t port1 = 0;
    std::uint16_t port2 = 0;
    std::unique_ptr<Peer> first{};
    std::unique_ptr<Peer> second{};
};

}  // namespace gavel::daemon
