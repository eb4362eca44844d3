#include "cli/client/list_reader.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <future>
#include <iterator>
#include <nlohmann/json.hpp>
#include <set>

#include "base/hex.h"
#include "base/prng.h"
#include "cli/import/existing_keys.h"
#include "tests/unit/cli/fake_server.h"

namespace gavel::cli {
namespace {

using test::FakeReply;
using test::FakeRequest;
using test::FakeServer;

FakeReply first_page_linked_to(const std::string& cursor) {
    return {.body = R"({"items":[1,2],"next_cursor":"c"})",
            .headers = {{"Link", "</elsewhere?limit=1000&cursor=" + cursor + ">; rel=\"next\""}}};
}

TEST(ListReader, RequestsTheNextPageBeforeThisOneIsUsed) {
    std::promise<void> requested;
    const FakeServer server([&](const FakeRequest& request) {
        if (request.target == "/list?&limit=1000") return first_page_linked_to("c");
        requested.set_value();
        return FakeReply{.body = R"({"items":[3]})"};
    });
    Client client({server.endpoint()});
    const auto second_request = requested.get_future();
    std::string items;

    const auto count = read_list(client, {"/list?", "items"}, [&](JsonView item) {
        EXPECT_EQ(second_request.wait_for(std::chrono::seconds(30)), std::future_status::ready);
        items += item.raw();
    });

    EXPECT_EQ(count.value(), 3U);
    EXPECT_EQ(items, "123");
    EXPECT_EQ(server.requests().back().target, "/list?&limit=1000&cursor=c");
}

TEST(ListReader, FollowsTheBodyIfTheLinkDiffersAndReportsAFailedPage) {
    const FakeServer server([](const FakeRequest& request) {
        if (request.target.ends_with("cursor=c")) return test::problem(410, "compacted");
        return request.target.contains("cursor") ? FakeReply{} : first_page_linked_to("other");
    });
    Client client({server.endpoint()});

    const auto count = read_list(client, {"/list?", "items"}, [](JsonView) {});

    ASSERT_FALSE(count);
    EXPECT_EQ(count.error().code, "compacted");
}

// Lists keys as a member does, and counts what it sends.
class KeyLister {
public:
    explicit KeyLister(std::set<std::string> keys) : keys_(std::move(keys)) {}

    std::vector<std::string> existing_of(const std::set<std::string>& wanted) {
        Client client({server_.endpoint()});
        std::vector<std::string> found;
        read_existing_keys(client, std::vector(wanted.begin(), wanted.end()), [&](JsonView item) {
            EXPECT_TRUE(item["value"].exists());
            found.push_back(item["key"].text());
        });
        return found;
    }
    int names_sent() const { return names_sent_; }
    int values_sent() const { return values_sent_; }

private:
    static std::string parameter(const std::string& target, const std::string& name) {
        if (!target.contains(name + '=')) return {};
        const std::string rest = target.substr(target.find(name + '=') + name.size() + 1);
        return percent_decode(rest.substr(0, rest.find('&'))).value_or("");
    }

    FakeReply list(const std::string& target) {
        const std::string prefix = parameter(target, "prefix");
        if (('/' + prefix).contains("//") || ('/' + prefix).contains("/./"))
            return test::problem(400, "bad-parameter");
        nlohmann::json page{{"items", nlohmann::json::array()}};
        for (auto at = keys_.lower_bound(std::max(prefix, parameter(target, "cursor")));
             at != keys_.end() && at->starts_with(prefix); ++at) {
            if (std::to_string(page["items"].size()) == parameter(target, "limit")) {
                page["next_cursor"] = *at;
                break;
            }
            page["items"].push_back({{"key", *at}, {"size", 3'000}});
            ++names_sent_;
            if (target.contains("keys_only")) continue;
            page["items"].back()["value"] = "";
            ++values_sent_;
        }
        return {.body = page.dump()};
    }

    std::set<std::string> keys_;
    std::atomic<int> names_sent_ = 0;
    std::atomic<int> values_sent_ = 0;
    FakeServer server_{[this](const FakeRequest& request) { return list(request.target); }};
};

TEST(ExistingKeys, AreReadWithoutTheRestOfTheCluster) {
    std::set<std::string> keys{"a/1", "z/1"};
    for (int i = 0; i < 5'000; ++i) keys.insert("m/" + std::to_string(i));
    KeyLister cluster(keys);

    EXPECT_THAT(cluster.existing_of({"a/1", "a/2", "m/77", "z/1", "z/2"}),
                testing::ElementsAre("a/1", "m/77", "z/1"));
    EXPECT_EQ(cluster.values_sent(), 3);
    EXPECT_LT(cluster.names_sent(), 500);
}

TEST(ExistingKeys, AreEachFoundOnceWhateverTheirNames) {
    for (std::uint64_t seed = 0; seed < 10; ++seed) {
        Prng prng(seed);
        const auto draw_names = [&prng](std::size_t count) {
            constexpr std::array pieces{"a", "b", "é", "è", "/", "."};
            std::set<std::string> names;
            while (names.size() < count) {
                std::string name;
                for (auto left = prng.between(1, 4); left > 0; --left)
                    name += pieces.at(prng.below(pieces.size()));
                names.insert(name);
            }
            return names;
        };
        const auto stored = draw_names(400);
        const auto wanted = draw_names(1 + 3 * seed);
        std::vector<std::string> expected;
        std::ranges::set_intersection(stored, wanted, std::back_inserter(expected));

        EXPECT_EQ(KeyLister(stored).existing_of(wanted), expected) << seed;
    }
}

}  // namespace
}  // namespace gavel::cli
