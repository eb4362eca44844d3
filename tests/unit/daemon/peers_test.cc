#include "daemon/peers/peers.h"

#include <gmock/gmock.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "daemon/peers/frame.h"
#include "daemon/startup/listening.h"
#include "proto/codec.h"
#include "tests/support/frames.h"
#include "tests/unit/daemon/peer_pair.h"

namespace gavel::daemon {
namespace {

using boost::asio::ip::tcp;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(PeersTest, TellWhoIsThereOnBothSides) {
    start_pair();

    ASSERT_TRUE(until_connected());

    EXPECT_THAT(first->connected, ElementsAre(hello_of(m2)));
    EXPECT_THAT(second->connected, ElementsAre(hello_of(m1)));
}

// What a message rests on is known before it.
TEST_F(PeersTest, SayHowMuchTheyMadeDurable) {
    std::uint64_t durable = 5;
    start_pair([&](PeerOptions& options) { options.writes = [&] { return durable; }; });
    ASSERT_TRUE(until_connected());
    durable = 6;
    first->peers->send(m2, heartbeat(1));
    first->peers->flush();
    ASSERT_TRUE(until([&] { return second->messages.size() == 1; }));
    durable = 9;
    first->peers->send(m2, heartbeat(2));
    first->peers->flush();
    ASSERT_TRUE(until([&] { return second->messages.size() == 2; }));

    EXPECT_THAT(second->connected, ElementsAre(testing::Field(&Hello::writes, 5U)));
    EXPECT_THAT(second->writes, ElementsAre(std::tuple(1, 6U, 0U), std::tuple(1, 9U, 1U)));
}

TEST_F(PeersTest, DeliverMessagesInTheOrderOfTheirSending) {
    start_pair();
    ASSERT_TRUE(until_connected());

    for (std::uint64_t i = 1; i <= 1'000; ++i) {
        first->peers->send(m2, accept(i, std::string(i, 'v')));
        if (i % 7 == 0) first->peers->flush();
    }
    first->peers->flush();

    ASSERT_TRUE(until([&] { return second->messages.size() == 1'000; }));
    for (std::uint64_t i = 1; i <= 1'000; ++i) {
        ASSERT_EQ(second->messages[i - 1].first, m1);
        ASSERT_EQ(second->messages[i - 1].second, accept(i, std::string(i, 'v')));
    }
    EXPECT_GT(second->reads, 0);
}

TEST_F(PeersTest, SendNothingBeforeTheEndOfTheTurn) {
    start_pair();
    ASSERT_TRUE(until_connected());
    first->peers->send(m2, accept(1));
    first->peers->send(m2, heartbeat(9));

    first->peers->flush();

    ASSERT_TRUE(until([&] { return second->messages.size() == 2; }));
    EXPECT_EQ(second->messages[0].second, heartbeat(9)) << "the urgent one leaves first";
    EXPECT_EQ(second->messages[1].second, accept(1));
}

TEST_F(PeersTest, FinishAFrameThatTheKernelTookInPart) {
    start_pair();
    ASSERT_TRUE(until_connected());
    std::string value;
    while (value.size() < 200'000) value += std::to_string(value.size());

    for (std::uint64_t slot = 1; slot <= 100; ++slot) {  // Nobody reads meanwhile.
        first->peers->send(m2, accept(slot, value));
        first->peers->flush();
    }

    ASSERT_TRUE(until([&] { return second->messages.size() == 100; }, 30s));
    for (std::uint64_t slot = 1; slot <= 100; ++slot)
        ASSERT_TRUE(second->messages[slot - 1].second == accept(slot, value));
}

TEST_F(PeersTest, KeepSeveralMembersApart) {
    start_pair([&](PeerOptions& options) { options.others[m3] = at(free_port()); },
               [&](PeerOptions& options) { options.others[m3] = at(1); });
    Peer third(io, m3, {{m1, at(port1)}, {m2, at(port2)}});
    third.peers->start();
    ASSERT_TRUE(until([&] { return third.connected.size() == 2 && first->peers->connected(m2); }));

    third.peers->send(m1, heartbeat(3));
    third.peers->send(m2, heartbeat(3));
    third.peers->flush();
    first->peers->send(m2, heartbeat(1));
    first->peers->flush();

    ASSERT_TRUE(until([&] { return first->messages.size() == 1 && second->messages.size() == 2; }));
    EXPECT_THAT(first->messages, ElementsAre(std::pair(m3, heartbeat(3))));
    EXPECT_THAT(second->messages, testing::UnorderedElementsAre(std::pair(m3, heartbeat(3)),
                                                                std::pair(m1, heartbeat(1))));
}

TEST_F(PeersTest, TakeARepeatedSlotWithAnotherValueForWhatItIs) {
    start_pair();
    ASSERT_TRUE(until_connected());

    first->peers->send(m2, accept(1, "one"));
    first->peers->send(m2, accept(1, "other"));
    first->peers->flush();

    ASSERT_TRUE(until([&] { return second->messages.size() == 2; }));
    EXPECT_EQ(second->messages[0].second, accept(1, "one"));
    EXPECT_EQ(second->messages[1].second, accept(1, "other"));
}

TEST_F(PeersTest, LeaveOutACopyOfAMessageThatIsUnderWay) {
    start_pair();
    ASSERT_TRUE(until_connected());
    // The other does not read meanwhile, and its kernel has no room for this.
    const PeerMessage large = accept(1, std::string(1 << 20, 'v'));

    for (int copy = 0; copy < 3; ++copy) {
        EXPECT_EQ(first->peers->send(m2, large), copy == 0);
        first->peers->flush();
    }
    first->peers->send(m2, accept(2));
    first->peers->flush();

    ASSERT_TRUE(until([&] { return second->messages.size() >= 2; }));
    EXPECT_TRUE(second->messages[1].second == accept(2));
}

TEST_F(PeersTest, ForwardACommandAgainToALeaderThatWasElectedAgain) {
    start_pair();
    ASSERT_TRUE(until_connected());
    const PeerMessage forward = proto::Forward{"command"};
    ASSERT_TRUE(first->peers->send(m2, forward));
    ASSERT_FALSE(first->peers->send(m2, forward));

    first->peers->on_leader({2, m2});

    EXPECT_TRUE(first->peers->send(m2, forward));
}

// The other may have had no room for the first.
TEST_F(PeersTest, CarryACopyOfWhatHasArrived) {
    start_pair();
    ASSERT_TRUE(until_connected());

    EXPECT_TRUE(until([&] {
        first->peers->send(m2, accept(1, std::string(1 << 20, 'v')));
        first->peers->flush();
        return second->messages.size() >= 2;
    }));
}

TEST_F(PeersTest, CarryACopyOfWhatWentWithAConnection) {
    start_pair();
    ASSERT_TRUE(until_connected());
    const PeerMessage large = accept(1, std::string(1 << 20, 'v'));
    first->peers->send(m2, large);
    first->peers->flush();
    second.reset();
    ASSERT_TRUE(until([&] { return !first->downs.empty(); }));
    start_second();
    ASSERT_TRUE(until_connected());

    first->peers->send(m2, large);
    first->peers->flush();

    EXPECT_TRUE(until([&] { return second->messages.size() == 1; }));
}

TEST_F(PeersTest, ReconnectWhenTheOtherComesBack) {
    start_pair();
    ASSERT_TRUE(until_connected());
    second.reset();
    ASSERT_TRUE(until([&] { return first->downs.size() == 2; }));

    start_second();

    ASSERT_TRUE(until_connected());
    first->peers->send(m2, heartbeat(5));
    first->peers->flush();
    EXPECT_TRUE(until([&] { return second->messages.size() == 1; }));
}

TEST_F(PeersTest, TellADeadProcessFromASlowOneAtOnce) {
    // Only the attempt that follows at once can come within the test's patience.
    start_pair([](PeerOptions& options) { options.backoff_min = options.backoff_max = 1h; });
    ASSERT_TRUE(until_connected());

    second.reset();

    ASSERT_TRUE(until([&] { return first->downs.size() == 2; }));
    EXPECT_THAT(first->downs, ElementsAre(false, true));
}

TEST_F(PeersTest, CallNobodyDeadWhoseConnectionOnlyBroke) {
    start_pair();
    ASSERT_TRUE(until_connected());
    second.reset();  // As if the process lived on, for its port still answers:
    tcp::acceptor still_there(io, tcp::endpoint(boost::asio::ip::address_v4::loopback(), port2));

    ASSERT_TRUE(until([&] { return !first->downs.empty(); }));

    EXPECT_FALSE(until([&] { return first->downs.size() > 1; }, 200ms));
    EXPECT_THAT(first->downs, ElementsAre(false));
}

struct BadHello {
    std::string name;
    std::function<void(PeerOptions&)> adjust;
};
class RefusedHello : public PeersTest, public testing::WithParamInterface<BadHello> {};

TEST_P(RefusedHello, IsAnsweredWithTheReasonAndConnectsNobody) {
    testing::internal::CaptureStderr();
    start_pair({}, GetParam().adjust);

    const bool connected =
        until([&] { return !first->connected.empty() || !second->connected.empty(); }, 300ms);
    const std::string log = testing::internal::GetCapturedStderr();

    EXPECT_FALSE(connected);
    EXPECT_THAT(log, HasSubstr(GetParam().name)) << "said on the side that refuses";
    EXPECT_THAT(log, HasSubstr("event=rejected-by-peer")) << "told to the other side";
    std::size_t lines = 0;
    for (const char c : log) lines += c == '\n';
    EXPECT_LE(lines, 6U) << "said once, not at each retry:\n" << log;
}

INSTANTIATE_TEST_SUITE_P(
    Of, RefusedHello,
    testing::Values(
        BadHello{"its cluster is", [](PeerOptions& o) { o.self.cluster_id = "badcafe"; }},
        BadHello{"its alpha is", [](PeerOptions& o) { o.self.alpha = 8; }},
        BadHello{"its format level is",
                 [](PeerOptions& o) { o.self.format_level = statemachine::newest_level + 1; }},
        BadHello{"supports format levels only up to 7",
                 [](PeerOptions& o) { o.self.version = "0.2.0 (levels 1-7)"; }},
        BadHello{"claims to be member 1", [](PeerOptions& o) { o.self.member = 1; }}),
    [](const auto& refusal) { return "Reason" + std::to_string(refusal.index); });

TEST_F(PeersTest, WarnOfTheirOwnAddressOnlyWhereAMemberIsExpected) {
    for (const bool is_removed : {true, false}) {
        const Address own = at(free_port());
        Peer alone(io, m1, {});
        ASSERT_TRUE(alone.peers->listen({own}));
        alone.peers->start();
        testing::internal::CaptureStderr();

        is_removed ? alone.peers->call_on(m2, own) : alone.peers->set_others({{m2, own}});
        const bool connected = until([&] { return !alone.connected.empty(); }, 300ms);
        const std::string log = testing::internal::GetCapturedStderr();

        EXPECT_FALSE(connected);
        EXPECT_THAT(log, testing::Not(HasSubstr("claims to be")));
        EXPECT_EQ(log.find("this member itself listens there") == std::string::npos, is_removed);
    }
}

TEST_F(PeersTest, AskTheirOwnerWhomToAdmit) {
    testing::internal::CaptureStderr();
    start_pair();
    first->refusal = {"its incarnation is not the recorded one"};

    const bool connected = until([&] { return !second->connected.empty(); }, 300ms);
    const std::string log = testing::internal::GetCapturedStderr();

    EXPECT_FALSE(connected);
    EXPECT_THAT(first->connected, IsEmpty());
    EXPECT_THAT(log, HasSubstr("its incarnation is not the recorded one"));
}

TEST_F(PeersTest, TellAMemberThatMustNotGoOnThatItIsSo) {
    for (const auto why : {proto::Farewell::Why::removed, proto::Farewell::Why::set_back}) {
        start_pair();
        first->refusal = {.reason = "member 2 must not", .farewell = why};

        ASSERT_TRUE(until([&] { return !second->farewells.empty(); }));

        EXPECT_EQ(second->farewells.front(),
                  (proto::Farewell{hello_of(m1), why, "member 2 must not"}));
        EXPECT_THAT(first->farewells, IsEmpty());
    }
}

TEST_F(PeersTest, DialANewMember) {
    start_pair();
    Peer third(io, m3, {});
    const std::uint16_t port3 = free_port();
    ASSERT_TRUE(third.peers->listen({at(port3)}));
    third.peers->start();
    ASSERT_TRUE(until_connected());

    first->peers->set_others({{m1, at(port1)}, {m2, at(port2)}, {m3, at(port3)}});

    EXPECT_TRUE(until([&] { return first->peers->connected(m3); }));
    EXPECT_TRUE(first->peers->connected(m2));
}

TEST_F(PeersTest, DialWhomTheyDidNotKnowWhereItSaysThatItIs) {
    const std::uint16_t port3 = free_port();
    start_pair();
    Peer third(io, m3, {{m1, at(port1)}},
               [&](PeerOptions& options) { options.self.peer_address = to_string(at(port3)); });
    ASSERT_TRUE(third.peers->listen({at(port3)}));
    third.peers->start();

    EXPECT_TRUE(until([&] { return first->peers->connected(m3); }));
}

TEST_F(PeersTest, KeepAConnectionWhileTheyLookForAnotherMemberAtItsAddress) {
    start_pair();
    ASSERT_TRUE(until_connected());
    const int before = second->hellos;

    first->peers->set_others({{m2, at(port2)}, {m3, {"0.0.0.0", port2}}});  // Loopback, too.

    ASSERT_TRUE(until([&] { return second->hellos >= before + 3; }));
    EXPECT_THAT(first->downs, IsEmpty());
}

TEST_F(PeersTest, LeaveAMemberThatIsGoneAloneOnceItsConnectionBreaks) {
    start_pair();
    ASSERT_TRUE(until_connected());

    first->peers->set_others({{m1, at(port1)}});
    EXPECT_TRUE(first->peers->connected(m2)) << "it may have something to hand on";
    second.reset();
    ASSERT_TRUE(until([&] { return !first->peers->connected(m2); }));
    start_second();

    EXPECT_FALSE(until([&] { return first->peers->connected(m2); }, 300ms));
}

// Somebody on the other end who speaks bytes of the test's choosing.
class Stranger {
public:
    Stranger(boost::asio::io_context& io, std::uint16_t port) : socket_(io) {
        socket_.connect({boost::asio::ip::address_v4::loopback(), port});
    }
    void say(const std::string& bytes) { boost::asio::write(socket_, boost::asio::buffer(bytes)); }
    void hang_up() { socket_.shutdown(tcp::socket::shutdown_send); }
    void listen() {
        boost::asio::async_read(socket_, boost::asio::dynamic_buffer(heard_),
                                [this](boost::system::error_code, std::size_t) { ended_ = true; });
    }
    bool ended() const { return ended_; }
    const std::string& heard() const { return heard_; }

private:
    tcp::socket socket_;
    std::string heard_{};
    bool ended_ = false;
};

class PeersBegunAnew : public PeersTest {
protected:
    void begin_anew(std::uint16_t port_of_first) {
        Hello anew = hello_of(m2);
        anew.boot = 2;
        second->peers->begin_anew(anew, {{m1, at(port_of_first)}});
    }
};

TEST_F(PeersBegunAnew, ShakeHandsAgain) {
    start_pair();
    ASSERT_TRUE(until_connected());
    first->peers->send(m2, heartbeat(1));
    first->peers->flush();  // Under way when the connection ends.
    first->connected.clear();
    second->connected.clear();

    begin_anew(port1);

    ASSERT_TRUE(until([&] { return !first->connected.empty() && !second->connected.empty(); }));
    EXPECT_EQ(first->connected.back().boot, 2U);
    ASSERT_TRUE(until_connected());
    first->peers->send(m2, heartbeat(2));
    second->peers->send(m1, heartbeat(3));
    first->peers->flush();
    second->peers->flush();
    ASSERT_TRUE(until([&] { return !first->messages.empty() && !second->messages.empty(); }));
    EXPECT_THAT(first->messages, ElementsAre(std::pair(m2, heartbeat(3))));
    EXPECT_THAT(second->messages, ElementsAre(std::pair(m1, heartbeat(2))));
}

// Else somebody could take it meanwhile, and this member would have to end.
TEST_F(PeersBegunAnew, DoNotLetGoOfTheirPort) {
    start_pair();
    ASSERT_TRUE(until_connected());
    Stranger waiting(io, port2);  // In the kernel's queue: nobody has accepted it.

    begin_anew(port1);
    waiting.say(encode_frame(FrameKind::hello, proto::encode(hello_of(m3))));
    waiting.hang_up();
    waiting.listen();

    ASSERT_TRUE(until([&] { return waiting.ended(); }));
    EXPECT_THAT(waiting.heard(), HasSubstr("c0ffee")) << "a hello in return";
}

TEST_F(PeersBegunAnew, KeepCountOfWhatTheyDropped) {
    start_pair({}, [](PeerOptions& options) { options.budget.bulk_bytes = 1; });
    ASSERT_TRUE(until_connected());
    EXPECT_FALSE(second->peers->send(m1, accept(1)));

    begin_anew(port1);

    EXPECT_EQ(second->peers->dropped(), 1U);
}

class StrangersBytes : public PeersTest {
protected:
    // What the stranger hears before the connection ends.
    std::string answer_to(const std::string& bytes) {
        start_pair();
        EXPECT_TRUE(until_connected());
        Stranger stranger(io, port1);
        stranger.say(bytes);
        stranger.listen();
        EXPECT_TRUE(until([&] { return stranger.ended(); }));
        EXPECT_THAT(first->messages, IsEmpty());
        EXPECT_TRUE(first->peers->connected(m2)) << "others are not disturbed";
        return stranger.heard();
    }
};

TEST_F(StrangersBytes, AreRefusedWhenTheyAreGarbage) {
    answer_to("GET / HTTP/1.1\r\nHost: gavel\r\n\r\n");
}
TEST_F(StrangersBytes, AreRefusedWhenTheFrameIsTooLargeForAHello) {
    EXPECT_EQ(answer_to(encode_frame(FrameKind::hello, std::string(hello_payload_max + 1, 'x'))),
              "")
        << "it is not even decoded";
}
TEST_F(StrangersBytes, AreRefusedWhenTheHelloIsMalformed) {
    EXPECT_THAT(answer_to(encode_frame(FrameKind::hello, std::string(hello_payload_max, '\xFF'))),
                HasSubstr("malformed handshake message"));
}
TEST_F(StrangersBytes, AreRefusedWhenABatchComesFirst) {
    std::string batch = batch_head(1);
    append_message(batch, proto::encode(heartbeat(1)));
    EXPECT_THAT(answer_to(encode_frame(FrameKind::batch, batch)),
                HasSubstr("message batch before the handshake"));
}
TEST_F(StrangersBytes, AreRefusedWhenAMessageIsMalformed) {
    std::string batch = batch_head(1);
    append_message(batch, "\xFF\xFF\xFF");
    EXPECT_THAT(answer_to(encode_frame(FrameKind::hello, proto::encode(hello_of(m2))) +
                          encode_frame(FrameKind::batch, batch)),
                HasSubstr("malformed message"));
}
TEST_F(StrangersBytes, AreNotReadBehindTheirOwnRefusal) {
    EXPECT_EQ(answer_to(encode_frame(FrameKind::refusal, "") +
                        encode_frame(FrameKind::hello, proto::encode(hello_of(m2)))),
              "");
}
TEST_F(StrangersBytes, AreNotWaitedForWithoutEnd) {
    EXPECT_THAT(answer_to("\x01"), HasSubstr("the peer handshake timed out"));
}

TEST_F(PeersTest, QueueNoMoreThanTheBudgetForAPeerThatDoesNotRead) {
    // A peer that shakes hands and then reads nothing more.
    tcp::acceptor acceptor(io, tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0));
    Peer member(io, m1, {{m2, at(acceptor.local_endpoint().port())}},
                [](PeerOptions& options) { options.budget.bulk_bytes = 1 << 20; });
    member.peers->start();
    tcp::socket peer(io);
    acceptor.async_accept(peer, [&](boost::system::error_code) {
        boost::asio::write(
            peer, boost::asio::buffer(encode_frame(FrameKind::hello, proto::encode(hello_of(m2)))));
    });
    ASSERT_TRUE(until([&] { return member.peers->connected(m2); }));

    const std::string value(64 << 10, 'x');
    for (std::uint64_t i = 1; i <= 1'000; ++i) {
        member.peers->send(m2, accept(i, value));
        member.peers->flush();
        io.poll();
    }

    EXPECT_GT(member.peers->dropped(), 0U);
    EXPECT_LT(member.peers->dropped(), 1'000U);
}

TEST_F(PeersTest, SayInOneLineThatAPortIsTaken) {
    tcp::acceptor taken(io, tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0));
    const std::uint16_t port = taken.local_endpoint().port();
    Peer member(io, m1, {});

    const auto listening = member.peers->listen({at(port)});

    ASSERT_TRUE(listening.has_error());
    EXPECT_EQ(listening.error().what,
              "cannot listen on 127.0.0.1:" + std::to_string(port) + ": Address already in use");
}

TEST_F(PeersTest, FindOutBeforehandWhetherAPortIsTaken) {
    std::optional<tcp::acceptor> taken(std::in_place, io,
                                       tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0));
    const std::vector address{at(taken->local_endpoint().port())};

    EXPECT_THAT(can_listen({address}).error().what, HasSubstr("Address already in use"));
    taken.reset();
    EXPECT_TRUE(can_listen({address}).has_value());
    EXPECT_TRUE(can_listen({address}).has_value()) << "and it is let go again";
    EXPECT_FALSE(can_listen({address, address}).has_value()) << "but not to two listeners";
}

// It may have waited in the backlog of a frozen member, which has met a later start since.
TEST_F(PeersTest, CallNobodySetBackByTheHelloOfOneThatHasHungUp) {
    const std::uint16_t port = free_port();
    Peer member(io, m1, {});
    member.refusal = {.reason = "set back in time", .farewell = proto::Farewell::Why::set_back};
    ASSERT_TRUE(member.peers->listen({at(port)}));
    member.peers->start();
    const auto log_of_a_hello = [&](bool hangs_up) {
        tcp::socket caller(io);
        caller.connect({boost::asio::ip::address_v4::loopback(), port});
        boost::asio::write(caller, boost::asio::buffer(encode_frame(FrameKind::hello,
                                                                    proto::encode(hello_of(m2)))));
        if (hangs_up) caller.close();
        testing::internal::CaptureStderr();
        const int before = member.hellos;
        EXPECT_TRUE(until([&] { return member.hellos > before; }));
        return testing::internal::GetCapturedStderr();
    };

    EXPECT_THAT(log_of_a_hello(true), IsEmpty());
    EXPECT_THAT(log_of_a_hello(false), HasSubstr("set back in time"));
}

TEST_F(PeersTest, AreSilentOnceStopped) {
    start_pair();
    ASSERT_TRUE(until_connected());

    first->peers->stop();
    first->peers->send(m2, heartbeat(1));
    first->peers->flush();

    ASSERT_TRUE(until([&] { return !second->downs.empty(); }));
    EXPECT_THAT(first->downs, IsEmpty());
    EXPECT_THAT(second->messages, IsEmpty());
}

// Who was away for long, and reaches this member, is not kept waiting for a pause that has grown.
TEST_F(PeersTest, DialsAtOnceWhoeverReachesIt) {
    start_pair([](PeerOptions& options) {
        options.backoff_min = options.backoff_max = std::chrono::hours(1);
        options.stable_after = std::chrono::hours(1);
    });
    ASSERT_TRUE(until_connected()) << "the second reached the first, which dialled too early";

    second.reset();
    ASSERT_TRUE(until([&] { return !first->peers->connected(m2); }));
    start_second();

    EXPECT_TRUE(until_connected());
}

}  // namespace
}  // namespace gavel::daemon
