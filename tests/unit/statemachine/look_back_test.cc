#include <gmock/gmock.h>

#include <map>
#include <string>
#include <vector>

#include "base/prng.h"
#include "statemachine/history/prefix_changes.h"
#include "statemachine/history/prefix_log.h"
#include "statemachine/history/time_search.h"
#include "statemachine/machine.h"

namespace gavel::statemachine {
namespace {

using Verdict = TimeSearch::Verdict;
constexpr DurationMs one_minute = 60'000;

// Unlike Driver, it lets the clock go back, and does not check the whole state after each command.
class DatedCluster {
public:
    explicit DatedCluster(Limits limits = {}) : state(limits, 8, {{.id = 1, .name = "n1"}}) {
        run(RaiseLevel{change_log_level, 1});
    }

    Revision run(Command command) {
        const Entry entry{.stamp = now, .command = std::move(command), .reading = {{1, uptime_}}};
        return state.apply(state.slot().next(), entry).revision;
    }
    Revision put(const std::string& key, const std::string& value = "v") {
        return run(PutKey{.key = key, .value = Bytes(value), .author = "ann"});
    }
    Revision remove(const std::string& key) { return run(DeleteKey{.key = key, .author = "bob"}); }
    void pass(DurationMs duration) {
        now += duration;
        uptime_ += duration;
    }

    TimeSearch search(const std::string& prefix, TimeMs time, Revision visible_from = 0) const {
        TimeSearch search({prefix, true}, time);
        while (!search.read_piece(state, visible_from)) {
        }
        return search;
    }
    // Reads all pages.
    std::vector<LoggedRevision> log(const std::string& prefix, std::size_t page_size = 1'000) {
        std::vector<LoggedRevision> all;
        for (Revision through = state.revision();; through = all.back().revision - 1) {
            PrefixLog page({prefix, 0, through, std::nullopt, page_size, SIZE_MAX});
            for (++pieces; !page.read_piece(*state.change_log());) ++pieces;
            all.insert(all.end(), page.revisions().begin(), page.revisions().end());
            if (!page.has_more()) return all;
        }
    }
    Revision floor(const std::string& prefix) const {
        return state.history_floor({Subject::Kind::key, prefix}, true);
    }

    Machine state;
    TimeMs now = 1'700'000'000'000;
    std::size_t pieces = 0;

private:
    DurationMs uptime_ = 1;
};

TEST(PrefixLog, CountsALargeRevisionOnceAndNamesItsFirstChanges) {
    DatedCluster cluster;
    for (int i = 0; i < 10'000; ++i) cluster.put("a/" + std::to_string(10'000 + i));
    const Revision deleted = cluster.run(DeletePrefix{.key = "a/", .author = "bob"});

    const auto log = cluster.log("a/");

    ASSERT_EQ(log.size(), 10'001U);
    EXPECT_EQ(log[0].revision, deleted);
    EXPECT_EQ(log[0].deletes, 10'000U);
    EXPECT_EQ(log[0].signature.author, "bob");
    ASSERT_EQ(log[0].changes.size(), PrefixLog::listed_changes_max);
    EXPECT_EQ(log[0].changes.front(), (ChangedKey{"a/10000", ChangedKey::Kind::deleted}));
    EXPECT_EQ(log[1].changes.front(), (ChangedKey{"a/19999", ChangedKey::Kind::created}));
    EXPECT_EQ(log[1].signature.author, "ann");
}

TEST(PrefixLog, FindsAQuietPrefixInABusyClusterInPieces) {
    DatedCluster cluster;
    const Revision quiet = cluster.put("m/quiet");
    for (int i = 0; i < 20'000; ++i) cluster.put((i % 2 == 0 ? "a/" : "z/") + std::to_string(i));

    const auto log = cluster.log("m/");

    ASSERT_EQ(log.size(), 1U);
    EXPECT_EQ(log[0].revision, quiet);
    EXPECT_GT(cluster.pieces, 2U);
    EXPECT_EQ(cluster.floor("m/"), 0U);
}

// The history is so small that it evicts all the time.
TEST(LookingBack, IsExactOrSaysThatItIsNot) {
    DatedCluster cluster({.history_changes = 20,
                          .versions_per_key = 4,
                          .version_bytes = 8'000,
                          .version_ms = 300 * one_minute,
                          .retained_history_bytes = 2'000,
                          .history_gaps = 8,
                          .segment_bytes = 512});
    Prng random(91);
    struct Made {
        TimeMs at;
        ChangedKey change;
    };
    std::map<Revision, Made> made;  // These are the changes under a/.
    std::map<Verdict, int> verdicts;
    for (int step = 0; step < 1'500; ++step) {
        cluster.pass(one_minute);
        const std::string key =
            (random.below(4) == 0 ? "a/" : "b/") + std::to_string(random.below(9));
        using Kind = ChangedKey::Kind;
        const Kind kind = !cluster.state.key(key) ? Kind::created
                          : random.below(8) == 0  ? Kind::deleted
                                                  : Kind::changed;
        const Revision revision = kind == Kind::deleted ? cluster.remove(key) : cluster.put(key);
        if (key.starts_with("a/")) made[revision] = {cluster.now, {key, kind}};

        const TimeMs time = cluster.now - static_cast<TimeMs>(random.below(200 * one_minute));
        const TimeSearch search = cluster.search("a/", time);
        ++verdicts[search.verdict()];
        for (const auto& [when, one] : made) {
            if (search.verdict() != Verdict::certain) break;
            ASSERT_EQ(when <= search.revision(), one.at <= time) << step;
        }
        if (step % 10 != 0) continue;
        auto missing = made;
        for (const LoggedRevision& logged : cluster.log("a/", 7)) {
            ASSERT_EQ(missing.erase(logged.revision), 1U);
            ASSERT_EQ(logged.at, made[logged.revision].at);
            ASSERT_THAT(logged.changes, testing::ElementsAre(made[logged.revision].change));
        }
        ASSERT_TRUE(missing.upper_bound(cluster.floor("a/")) == missing.end()) << step;
    }
    EXPECT_GT(verdicts[Verdict::certain], 100);
    EXPECT_GT(verdicts[Verdict::forgotten], 100);
}

TEST(TimeSearch, ResolvesThisMorningAlthoughTheDeploymentBeforeHasExpired) {
    DatedCluster cluster;
    const TimeMs before_all = cluster.now - 1;
    for (int i = 0; i < 600; ++i) cluster.put("a/" + std::to_string(i));
    cluster.pass(one_minute * 60 * 24 * 60);
    const Revision today = cluster.put("a/1", "bad");
    ASSERT_GT(cluster.floor("a/"), 0U);

    const TimeSearch search = cluster.search("a/", cluster.now - one_minute);

    EXPECT_EQ(search.verdict(), Verdict::certain);
    EXPECT_EQ(search.revision(), today - 1);
    EXPECT_EQ(cluster.search("a/", before_all).verdict(), Verdict::forgotten);
}

TEST(TimeSearch, RefusesATimeThatTheClockPassedTwice) {
    DatedCluster cluster({.segment_bytes = 256});
    const TimeMs start = cluster.now;
    std::vector<Revision> revisions;
    for (const int minute : {0, 10, 20, 30, 15, 25, 35, 45}) {
        cluster.now = start + minute * one_minute;
        revisions.push_back(cluster.put("a/key"));
    }

    EXPECT_EQ(cluster.search("a/", start + 17 * one_minute).verdict(), Verdict::ambiguous);
    for (const auto& [minute, index] : {std::pair{12, 1U}, {32, 5U}, {35, 6U}, {50, 7U}}) {
        const TimeSearch search = cluster.search("a/", start + minute * one_minute);
        EXPECT_EQ(search.verdict(), Verdict::certain) << minute;
        EXPECT_EQ(search.revision(), revisions[index]) << minute;
    }
}

TEST(TimeSearch, RevealsNothingBeforeTheVisibleRevision) {
    DatedCluster cluster;
    const TimeMs start = cluster.now;
    cluster.put("a/key");
    cluster.pass(10 * one_minute);
    cluster.put("a/key");
    cluster.pass(10 * one_minute);
    const Revision granted = cluster.put("b/key");

    for (const int minute : {-5, 5, 15}) {
        const TimeSearch search = cluster.search("a/", start + minute * one_minute, granted);
        EXPECT_EQ(search.verdict(), Verdict::hidden);
        EXPECT_EQ(search.revision(), granted);
    }
    EXPECT_EQ(cluster.search("a/", cluster.now, granted).verdict(), Verdict::certain);
}

TEST(PrefixDiff, ComparesManyKeysInPiecesWhileTheyChange) {
    DatedCluster cluster;
    for (int i = 1'000; i < 3'000; ++i) cluster.put("a/" + std::to_string(i));
    const Revision from = cluster.put("a0");
    cluster.put("a/1000", "v");
    cluster.remove("a/1255");
    cluster.put("a/1256", "other");
    const Revision to = cluster.put("a/3000");

    PrefixDiff diff({"a/", from, to, "", 3});
    for (int i = 2'000; !diff.read_piece(cluster.state); ++i)
        cluster.remove("a/" + std::to_string(i));

    using Kind = ChangedKey::Kind;
    EXPECT_THAT(diff.changes(), testing::ElementsAre(ChangedKey{"a/1255", Kind::deleted},
                                                     ChangedKey{"a/1256", Kind::changed},
                                                     ChangedKey{"a/3000", Kind::created}));
    EXPECT_FALSE(diff.has_more());
}

TEST(DeletedKeyList, ContinuesPastHiddenDeletions) {
    DatedCluster cluster;
    for (int i = 0; i < 3'000; ++i) cluster.put("a/" + std::to_string(i));
    const Revision hidden = cluster.run(DeletePrefix{.key = "a/"});
    cluster.put("a/last");
    cluster.remove("a/last");

    DeletedKeyList list({"a/", "", 1});
    while (!list.read_piece(cluster.state, hidden)) {
    }

    ASSERT_EQ(list.deletions().size(), 1U);
    EXPECT_EQ(list.deletions()[0]->key, "a/last");
    EXPECT_FALSE(list.has_more());
}

}  // namespace
}  // namespace gavel::statemachine
