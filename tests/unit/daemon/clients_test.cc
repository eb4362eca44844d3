#include "daemon/node/clients.h"

#include <gmock/gmock.h>

#include <deque>
#include <string>

namespace gavel::daemon {
namespace {

using core::Failure;
using statemachine::Change;
using statemachine::Machine;
using statemachine::Ptr;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class ClientsTest : public testing::Test {
protected:
    using TimePoint = std::chrono::steady_clock::time_point;
    static constexpr TimePoint later = TimePoint::max();

    void run_posted() {
        for (; !posted.empty(); posted.pop_front()) posted.front()();
    }
    std::uint64_t submit(const std::string& name) {
        return clients.await(std::function([this, name](core::SubmitResult result) {
            const auto* failure = std::get_if<Failure>(&result);
            told.push_back(name + (failure == nullptr ? " done" : text(failure->kind)));
        }));
    }
    core::Query query(const std::string& name) {
        return [this, name](const Machine* state, std::optional<Failure> failure) {
            EXPECT_EQ(state == nullptr, failure.has_value());
            told.push_back(name + (failure ? text(failure->kind)
                                           : " at " + std::to_string(state->revision())));
        };
    }
    std::uint64_t read(const std::string& name) { return clients.await(query(name)); }
    std::uint64_t large_read(const std::string& name, TimePoint deadline) {
        return clients.await(Clients::LargeRead{query(name), deadline});
    }
    std::uint64_t keep_alive(const std::string& name) {
        return clients.await(std::function([this, name](core::KeepAliveResult result) {
            const auto* failure = std::get_if<Failure>(&result);
            told.push_back(name + (failure == nullptr ? " kept" : text(failure->kind)));
        }));
    }
    std::uint64_t ask_for_leases(const std::string& name) {
        return clients.await(std::function([this, name](core::Leases leases) {
            told.push_back(name + " " + std::to_string(leases.size()) + " leases");
        }));
    }
    std::uint64_t hand_over(const std::string& name) {
        return clients.await(std::function([this, name](core::HandOverResult result) {
            const auto* failure = std::get_if<Failure>(&result);
            told.push_back(name + (failure == nullptr ? " led" : text(failure->kind)));
        }));
    }
    static std::string text(Failure::Kind kind) {
        switch (kind) {
            case Failure::Kind::outcome_unknown:
                return " unknown";
            case Failure::Kind::shutting_down:
                return " shutting down";
            default:
                return " failed";
        }
    }

    std::deque<Clients::Call> posted{};
    int entered = 0;
    TimePoint now{};
    std::vector<std::string> told{};
    Machine machine{{}, 8, {{.id = 1}}};
    Clients clients{{.post = [this](Clients::Call call) { posted.push_back(std::move(call)); },
                     .on_entered = [this] { ++entered; },
                     .now = [this] { return now; }}};
};

TEST_F(ClientsTest, WakeTheCoreOnceForAllThatCameMeanwhile) {
    for (const char* name : {"a", "b", "c"}) {
        clients.enter([this, name] { told.emplace_back(name); });
    }
    EXPECT_THAT(posted, SizeIs(1));
    EXPECT_THAT(told, IsEmpty());

    run_posted();

    EXPECT_THAT(told, ElementsAre("a", "b", "c"));
    EXPECT_EQ(entered, 1);
    clients.enter([this] {
        told.emplace_back("d");
        clients.enter([this] { told.emplace_back("e"); });
    });
    run_posted();
    EXPECT_THAT(told, ElementsAre("a", "b", "c", "d", "e"));
    EXPECT_EQ(entered, 3);
}

TEST_F(ClientsTest, AreToldWhatTheyWaitForAndOnce) {
    const auto first = submit("first"), second = submit("second"), reader = read("reader"),
               failed = read("failed"), session = keep_alive("session"),
               leases = ask_for_leases("asker"), operator_ = hand_over("operator");
    machine.apply_noop(Slot{1});

    clients.deliver(core::Turn::Submitted{second, core::Executed{}}, machine);
    clients.deliver(core::Turn::ReadReady{reader, {}}, machine);
    clients.deliver(core::Turn::ReadReady{failed, Failure{Failure::Kind::timed_out}}, machine);
    clients.deliver(core::Turn::KeptAlive{session, core::KeptAlive{}}, machine);
    clients.deliver(core::Turn::Leases{leases, {{7, std::chrono::milliseconds(5)}}}, machine);
    clients.deliver(core::Turn::HandedOver{operator_, core::Led{}}, machine);
    clients.deliver(core::Turn::Submitted{first, core::Executed{}}, machine);
    clients.deliver(core::Turn::Submitted{first, core::Executed{}}, machine);
    clients.deliver(core::Turn::Submitted{operator_ + 1, core::Executed{}}, machine);

    EXPECT_THAT(told, ElementsAre("second done", "reader at 1", "failed failed", "session kept",
                                  "asker 1 leases", "operator led", "first done"));
}

TEST_F(ClientsTest, AreServedTheirReadsOverSeveralTurnsWhenThoseTakeLong) {
    using std::chrono::milliseconds;
    const auto first = read("first"), second = read("second"), third = read("third"),
               writer = submit("writer");

    const bool at_once =
        clients.deliver({core::Turn::ReadReady{first, {}}, core::Turn::ReadReady{second, {}},
                         core::Turn::Submitted{writer, core::Executed{}}},
                        machine, milliseconds(0));
    EXPECT_FALSE(at_once);
    EXPECT_THAT(told, ElementsAre("writer done", "first at 0"));

    machine.apply_noop(Slot{1});
    EXPECT_FALSE(clients.deliver({core::Turn::ReadReady{third, {}}}, machine, milliseconds(0)));
    EXPECT_TRUE(clients.deliver({}, machine, milliseconds(0)));
    EXPECT_THAT(told, ElementsAre("writer done", "first at 0", "second at 1", "third at 1"));
}

TEST_F(ClientsTest, AreNotHeldUpByLargeReadsOfOthers) {
    using std::chrono::milliseconds;
    const auto first = large_read("first large", later), second = large_read("second large", later),
               reader = read("reader"), next = read("next");

    EXPECT_FALSE(
        clients.deliver({core::Turn::ReadReady{first, {}}, core::Turn::ReadReady{second, {}},
                         core::Turn::ReadReady{reader, {}}},
                        machine, milliseconds(0)));
    EXPECT_THAT(told, ElementsAre("reader at 0", "first large at 0"));

    EXPECT_TRUE(clients.deliver({core::Turn::ReadReady{next, {}}}, machine, milliseconds(0)));
    EXPECT_THAT(told,
                ElementsAre("reader at 0", "first large at 0", "next at 0", "second large at 0"));
}

TEST_F(ClientsTest, LeaveTheCoreTwoThirdsOfItsTimeBesideLargeReads) {
    using std::chrono::milliseconds;
    const auto slow = clients.await(Clients::LargeRead{
        [this](const Machine*, std::optional<Failure>) { now += milliseconds(20); }, later});
    const auto next = large_read("next", later);
    clients.deliver({core::Turn::ReadReady{slow, {}}, core::Turn::ReadReady{next, {}}}, machine,
                    milliseconds(10));

    now += milliseconds(39);
    EXPECT_TRUE(
        clients.deliver({core::Turn::ReadReady{read("reader"), {}}}, machine, milliseconds(10)));
    EXPECT_THAT(told, ElementsAre("reader at 0"));

    now += milliseconds(1);
    clients.deliver({}, machine, milliseconds(10));
    EXPECT_THAT(told, ElementsAre("reader at 0", "next at 0"));
}

TEST_F(ClientsTest, SaveUpTheRestsOfLargeReadsThatAreQuick) {
    using std::chrono::milliseconds;
    int served = 0;
    const auto quick = [&](const Machine*, std::optional<Failure>) {
        now += milliseconds(1);
        ++served;
    };

    for (int asked = 0; asked < 8; ++asked) {
        const auto ticket = clients.await(Clients::LargeRead{quick, later});
        clients.deliver({core::Turn::ReadReady{ticket, {}}}, machine, milliseconds(10));
    }
    EXPECT_EQ(served, 5);

    now += milliseconds(10);
    clients.deliver({}, machine, milliseconds(10));
    EXPECT_EQ(served, 8);
}

TEST_F(ClientsTest, AreRefusedAtOnceWhenTooManyLargeReadsWait) {
    std::vector<core::Turn::Answer> ready;
    for (std::size_t i = 0; i <= Clients::large_reads_max; ++i) {
        ready.emplace_back(core::Turn::ReadReady{large_read(std::to_string(i), later), {}});
    }

    clients.deliver(std::move(ready), machine, std::chrono::milliseconds(0));

    EXPECT_THAT(told, ElementsAre("256 failed", "0 at 0"));
}

TEST_F(ClientsTest, AreToldWhenTheirLargeReadsComeTooLate) {
    const auto late = large_read("late", {}), in_time = large_read("in time", later);

    EXPECT_TRUE(
        clients.deliver({core::Turn::ReadReady{late, {}}, core::Turn::ReadReady{in_time, {}}},
                        machine, std::chrono::hours(1)));

    EXPECT_THAT(told, ElementsAre("late failed", "in time at 0"));
}

TEST_F(ClientsTest, AreNotLeftWaitingForACoreThatEnds) {
    const auto writer = submit("writer");
    read("reader");
    keep_alive("session");
    ask_for_leases("asker");
    hand_over("operator");

    clients.fail(Failure::Kind::shutting_down);
    clients.deliver(core::Turn::Submitted{writer, core::Executed{}}, machine);
    clients.fail(Failure::Kind::shutting_down);

    EXPECT_THAT(told, testing::UnorderedElementsAre("writer unknown", "reader shutting down",
                                                    "session shutting down", "asker 0 leases",
                                                    "operator shutting down"));
}

TEST_F(ClientsTest, WhoTakeAnyStateAreServedByOneThatStandsStill) {
    submit("writer");
    const auto fresh = clients.await_read({}, query("fresh"));
    const auto stale = clients.await_read({.stale = true}, query("stale"), true);

    clients.fail_but_stale_reads(Failure::Kind::shutting_down);
    for (const auto ticket : {fresh, stale})
        clients.deliver(core::Turn::ReadReady{ticket, {}}, machine);

    EXPECT_THAT(
        told, testing::UnorderedElementsAre("writer unknown", "fresh shutting down", "stale at 0"));
}

TEST_F(ClientsTest, ChangesFollowTheResponsesToWritesAndPrecedeTheReads) {
    const auto sink = std::make_shared<Clients::Sink>(
        [this](const Clients::Changes&) { told.emplace_back("changes"); });
    clients.subscribe(sink);

    clients.deliver({core::Turn::ReadReady{read("reader"), {}},
                     core::Turn::Submitted{submit("writer"), core::Executed{}}},
                    machine, std::chrono::milliseconds(10), {std::make_shared<const Change>()});

    EXPECT_THAT(told, ElementsAre("writer done", "changes", "reader at 0"));
}

TEST_F(ClientsTest, WhoWatchAreToldForAsLongAsTheyLive) {
    std::vector<std::size_t> seen;
    auto sink = std::make_shared<Clients::Sink>([&](const Clients::Changes& changes) {
        seen.push_back(changes == nullptr ? 0 : changes->size());
    });
    clients.subscribe(sink);

    clients.publish({});
    clients.publish({std::make_shared<const Change>(), std::make_shared<const Change>()});
    clients.cut_watchers();
    clients.publish({std::make_shared<const Change>()});
    sink.reset();
    clients.publish({std::make_shared<const Change>()});

    EXPECT_THAT(seen, ElementsAre(2U, 0U, 1U)) << "nothing of nothing, and 0 of a cut";
}

}  // namespace
}  // namespace gavel::daemon
