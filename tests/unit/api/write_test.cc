#include <gmock/gmock.h>

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

// Values under app/ must be integers.
class WritePath : public ::testing::Test {
protected:
    void SetUp() override {
        ASSERT_EQ(desk.put("/v1/schemas/app/", R"({"type":"integer"})")->status(), 200U);
        desk.gateway.submissions.clear();
        desk.gateway.reads.clear();
    }

    std::shared_ptr<testing::FakeCall> put(const std::string& key, const std::string& value,
                                           testing::Desk::Headers headers = {}) {
        headers.push_back({"content-type", "application/json"});
        return desk.put("/v1/config/" + key, value, std::move(headers));
    }

    statemachine::Revision submitted_schema() const {
        return std::get<statemachine::PutKey>(desk.gateway.submissions.back().command).schema;
    }

    testing::Desk desk;
};

TEST_F(WritePath, RejectsAMalformedIdempotencyKeyBeforeItValidates) {
    EXPECT_EQ(put("app/a", "true", {{"idempotency-key", "a b"}})->code(), "bad-header");
    EXPECT_THAT(desk.gateway.submissions, ::testing::IsEmpty());
}

TEST_F(WritePath, AuthorisesBeforeItValidates) {
    desk.change_access(statemachine::EnableAccess{});
    const auto admin = desk.enrol("admin", {.is_operator = true});
    const auto reader = desk.enrol(
        "reader", {.rules = {{statemachine::Realm::config, "app/", statemachine::verb::read}}});
    const auto transact = [&](const Header& token) {
        return desk.post("/v1/transactions", R"({"then":[{"put":{"key":"app/a","value":"x"}}]})",
                         {token, {"content-type", "application/json"}});
    };

    EXPECT_EQ(transact(reader)->status(), 403U);
    EXPECT_EQ(transact(admin)->code(), "schema-violation");
    EXPECT_THAT(desk.gateway.submissions, ::testing::IsEmpty());
}

TEST_F(WritePath, SubmitsAValidValueOnceWithTheRevisionOfItsSchema) {
    EXPECT_EQ(put("app/a", "1")->status(), 201U);

    ASSERT_THAT(desk.gateway.submissions, ::testing::SizeIs(1));
    EXPECT_EQ(submitted_schema(), 1U);
    EXPECT_THAT(desk.gateway.reads, ::testing::IsEmpty());
}

TEST_F(WritePath, SubmitsAValueWithoutASchemaWithoutQueueingIt) {
    desk.send(Method::put, "/v1/config/other", "x");

    ASSERT_THAT(desk.gateway.submissions, ::testing::SizeIs(1));
    EXPECT_EQ(submitted_schema(), 0U);
    desk.take_mail();
}

TEST_F(WritePath, ConfirmsAViolationWithOneLinearizableRead) {
    EXPECT_EQ(put("app/a", "true")->code(), "schema-violation");

    ASSERT_THAT(desk.gateway.reads, ::testing::SizeIs(1));
    EXPECT_FALSE(desk.gateway.reads.front().stale);
    EXPECT_THAT(desk.gateway.submissions, ::testing::IsEmpty());
}

TEST_F(WritePath, SubmitsOnlyAProbeForAnInvalidValueWithAnIdempotencyKey) {
    EXPECT_EQ(put("app/a", "true", {{"idempotency-key", "k"}})->code(), "schema-violation");

    ASSERT_THAT(desk.gateway.submissions, ::testing::SizeIs(1));
    EXPECT_EQ(submitted_schema(), statemachine::no_schema);
    EXPECT_EQ(desk.get("/v1/config/app/a")->status(), 404U);
}

TEST_F(WritePath, RetriesEightTimesWhileTheSchemaKeepsChanging) {
    desk.gateway.hold_submits = true;
    const auto call = put("app/a", "1");

    for (std::size_t attempt = 1; attempt <= 9; ++attempt) {
        ASSERT_FALSE(call->answer);
        ASSERT_EQ(desk.gateway.submissions.size(), attempt);
        desk.gateway.answer_held(core::Executed{.outcome = statemachine::SchemaChanged{}});
        desk.take_mail();
    }

    EXPECT_EQ(call->code(), "schema-changed");
}

}  // namespace
}  // namespace gavel::api
