#include "bench/gavel_connection.h"

#include <gmock/gmock.h>

#include <boost/asio/write.hpp>
#include <deque>

#include "bench/gavel_lock.h"

namespace gavel::bench {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::MatchesRegex;
using testing::Not;
using testing::StartsWith;

// Provides two members on loopback whose requests and responses the test handles one by one.
class ScriptedMembers : public testing::Test {
protected:
    using Tcp = boost::asio::ip::tcp;

    ScriptedMembers() {
        for (int i = 0; i < 2; ++i) {
            acceptors_.emplace_back(io_, Tcp::endpoint{boost::asio::ip::address_v4::loopback(), 0});
            endpoints_.push_back({acceptors_.back().local_endpoint()});
        }
    }

    GavelConnection connect(KeyMode mode) {
        return {io_, endpoints_, 0, mode, [](std::string_view) {}};
    }

    GavelConnection::Replied record() {
        outcome_.clear();
        return [this](const Reply& reply) { outcome_ = reply.ok() ? "ok" : reply.code; };
    }

    void run_until(const std::function<bool()>& condition) {
        const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(10);
        while (!condition() && std::chrono::steady_clock::now() < end) {
            io_.run_one_for(std::chrono::milliseconds(5));
            io_.restart();
        }
        if (!condition()) throw std::runtime_error("timed out");
    }

    void accept_at(std::size_t member) {
        peer_.close();
        acceptors_[member].async_accept(peer_, [](auto) {});
        run_until([this] { return peer_.is_open(); });
    }

    std::string next_request() {
        run_until([this] { return peer_.available() > 0; });
        std::string request(peer_.available(), ' ');
        peer_.read_some(boost::asio::buffer(request));
        return request;
    }

    void respond(int status, int revision, const std::string& body) {
        const std::string response = "HTTP/1.1 " + std::to_string(status) +
                                     " X\r\nGavel-Revision: " + std::to_string(revision) +
                                     "\r\nContent-Length: " + std::to_string(body.size()) +
                                     "\r\n\r\n" + body;
        boost::asio::write(peer_, boost::asio::buffer(response));
    }

    std::string outcome() {
        run_until([this] { return !outcome_.empty(); });
        return outcome_;
    }

    static std::string key_of(const std::string& request) {
        const std::string name = "Idempotency-Key: ";
        const std::size_t at = request.find(name);
        if (at == std::string::npos) return {};
        return request.substr(at + name.size(), request.find('\r', at) - at - name.size());
    }

    boost::asio::io_context io_;
    std::deque<Tcp::acceptor> acceptors_;
    std::vector<Endpoint> endpoints_;
    Tcp::socket peer_{io_};
    std::string outcome_;
    const HttpRequest put_{"PUT", "/v1/config/a", "here", "1"};
};

TEST_F(ScriptedMembers, EachWriteHasTheNextSequenceNumberAndTheHighestRevision) {
    GavelConnection connection = connect(KeyMode::sequenced);
    connection.write(put_, record());
    accept_at(0);
    const std::string first = key_of(next_request());
    ASSERT_THAT(first,
                MatchesRegex(R"(gavel-seq\.[A-Za-z0-9_-]{16,64}\.1\.0\.[A-Za-z0-9_-]{1,32})"));
    respond(200, 7, "{}");
    ASSERT_EQ(outcome(), "ok");

    connection.write(put_, record());

    EXPECT_THAT(key_of(next_request()), StartsWith(first.substr(0, first.find(".1.0.")) + ".2.7."));
}

TEST_F(ScriptedMembers, ARetryGoesToTheNextMemberWithTheSameKey) {
    GavelConnection connection = connect(KeyMode::sequenced);
    connection.write(put_, record());
    accept_at(0);
    const std::string first = next_request();
    respond(503, 9, R"({"code":"no-leader"})");

    accept_at(1);

    EXPECT_EQ(next_request(), first);
    respond(200, 10, "{}");
    EXPECT_EQ(outcome(), "ok");
}

TEST_F(ScriptedMembers, AnExpiredKeyIsReplacedOnlyIfTheWriteCannotHaveRun) {
    GavelConnection connection = connect(KeyMode::sequenced);
    connection.write(put_, record());
    accept_at(0);
    next_request();

    respond(409, 50, R"({"code":"idempotency-key-expired","retained_ms":600000})");
    EXPECT_THAT(key_of(next_request()), HasSubstr(".2.50."));

    respond(409, 60, R"({"code":"idempotency-key-expired","retained_ms":0})");
    EXPECT_EQ(outcome(), "outcome-unknown");
}

TEST_F(ScriptedMembers, AFreeLockTakesOneKeyedAcquireAndOneDelete) {
    GavelConnection connection = connect(KeyMode::sequenced);
    GavelLock lock(connection, std::chrono::seconds(15));

    lock.acquire("/v1/locks/a", "", record());
    accept_at(0);
    EXPECT_THAT(next_request(), AllOf(StartsWith("PUT /v1/locks/a?ttl=15000ms "),
                                      HasSubstr("gavel-seq."), HasSubstr("session_name")));
    respond(201, 5, R"({"token":5,"session":"s5"})");
    ASSERT_EQ(outcome(), "ok");

    lock.release(record());
    EXPECT_THAT(next_request(), StartsWith("DELETE /v1/sessions/s5 "));
}

TEST_F(ScriptedMembers, AHeldLockIsAwaitedInANewSession) {
    GavelConnection connection = connect(KeyMode::sequenced);
    GavelLock lock(connection, std::chrono::seconds(15));
    lock.acquire("/v1/locks/a", "", record());
    accept_at(0);
    next_request();

    respond(409, 5, R"({"code":"lock-held"})");
    EXPECT_THAT(next_request(), AllOf(StartsWith("POST /v1/sessions "), HasSubstr("gavel-seq.")));
    respond(201, 6, R"({"id":"s6"})");
    EXPECT_THAT(next_request(), AllOf(StartsWith("PUT /v1/locks/a?wait="), HasSubstr(R"("s6")")));
    respond(201, 7, R"({"token":7,"session":"s6"})");

    EXPECT_EQ(outcome(), "ok");
    EXPECT_TRUE(lock.was_contended());
}

TEST(IdempotencyKeys, PlainOnesAreUniqueAndNotSequenced) {
    IdempotencyKeys one(KeyMode::plain);
    const std::string first = one.next({});

    EXPECT_THAT(first, Not(StartsWith("gavel-seq.")));
    EXPECT_NE(one.next({}), first);
    EXPECT_NE(IdempotencyKeys(KeyMode::plain).next({}), first);
    EXPECT_EQ(IdempotencyKeys(KeyMode::none).next({}), "");
}

}  // namespace
}  // namespace gavel::bench
