#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "base/prng.h"
#include "tests/unit/api/desk.h"

namespace gavel::api {
namespace {

using nlohmann::json;
using testing::Desk;

std::set<std::string> children_page_by_page(Desk& desk, const std::string& query,
                                            const Desk::Headers& who) {
    std::set<std::string> found;
    for (std::string cursor;;) {
        const json page =
            desk.get(std::string("/v1/config?delimiter=/&").append(query).append(cursor), who)
                ->json();
        for (const json& item : page.at("items")) EXPECT_TRUE(found.insert(item.at("key")).second);
        for (const json& folder : page.at("folders"))
            EXPECT_TRUE(found.insert(folder.at("prefix")).second);
        if (!page.contains("next_cursor")) return found;
        cursor = "&cursor=" + page.at("next_cursor").get<std::string>();
    }
}

TEST(FolderList, HasEachReadableChildOnceWhateverThePagesAre) {
    using statemachine::Realm;
    Prng prng(1);
    Desk desk;
    const std::vector<std::string> parts{"a", "a.", "a0", "b", "7", "~", "ü"};
    std::set<std::string> keys;
    while (keys.size() < 120) {
        std::string key = parts[prng.below(parts.size())];
        while (prng.chance(60)) key += '/' + parts[prng.below(parts.size())];
        desk.gateway.put(*keys.insert(key).first, "v");
    }
    desk.gateway.put(*keys.insert("b/b/b").first, "v");
    desk.change_access(statemachine::EnableAccess{});
    const auto some =
        desk.enrol("some", {.rules = {{Realm::config, "a/a/", statemachine::verb::read},
                                      {Realm::config, "a/b/", statemachine::verb::read},
                                      {Realm::config, "b/b/b", statemachine::verb::read}}});
    for (const bool is_narrow : {false, true}) {
        for (const std::string prefix : {"", "a", "a/", "b/b/"}) {
            std::set<std::string> expected;
            for (const std::string& key : keys) {
                const bool is_read = !is_narrow || key.starts_with("a/a/") ||
                                     key.starts_with("a/b/") || key == "b/b/b";
                const auto slash = key.find('/', prefix.size());
                if (is_read && key.starts_with(prefix))
                    expected.insert(slash == std::string::npos ? key : key.substr(0, slash + 1));
            }
            for (const char* limit : {"&limit=1", "&limit=3", "&limit=100"}) {
                EXPECT_EQ(children_page_by_page(desk, "prefix=" + prefix + limit,
                                                is_narrow ? Desk::Headers{some} : Desk::Headers{}),
                          expected);
            }
        }
    }
    EXPECT_EQ(desk.get("/v1/config?delimiter=/", {some})->json().at("folders"),
              json::parse(R"([{"prefix":"a/"},{"prefix":"b/"}])"))
        << "it counts nothing that is hidden";
}

TEST(FolderList, TellsSizesAndCountsAndEndsAPageAt256Folders) {
    Desk desk;
    desk.gateway.put("a", "12345");
    for (int i = 1'000; i < 1'300; ++i) {
        for (const char* key : {"/x", "/y/z"}) desk.gateway.put('f' + std::to_string(i) + key, "v");
    }

    const json page = desk.get("/v1/config?delimiter=/&keys_only&limit=1000")->json();

    EXPECT_EQ(page.at("items").at(0).at("size"), 5);
    EXPECT_EQ(page.at("folders").size(), 256U);
    EXPECT_EQ(page.at("folders").at(0), json::parse(R"({"prefix":"f1000/","keys":2})"));
    EXPECT_TRUE(page.contains("next_cursor"));
    EXPECT_EQ(desk.get("/v1/config?delimiter=.")->code(), "bad-parameter");
    EXPECT_EQ(desk.get("/v1/config?delimiter=/&revision=1")->code(), "bad-parameter");
}

}  // namespace
}  // namespace gavel::api
