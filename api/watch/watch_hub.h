#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "api/budget.h"
#include "api/http.h"
#include "api/places.h"
#include "api/watch/selections.h"
#include "api/watch/start_limiter.h"
#include "api/watch/stream_confirmer.h"
#include "core/gateway.h"
#include "core/watch/watch_filter.h"
#include "statemachine/access/access_state.h"
#include "statemachine/state.h"

namespace gavel::api {

// Hands each change, once and in order, to those on its HTTP thread who watch for it.
//
// One hub per HTTP thread, touched by that thread only. Why there is no gap and no repeat: a
// watcher starts with a query that runs on the core thread at an applied slot A and copies the
// history up to A; its answer and the changes come through the same mailbox, which lets no change
// overtake it (Mailbox::post_fenced). A watcher added when that answer is taken out therefore sees
// exactly the changes above A, for those up to A were posted before it and have passed the hub.
//
// While nobody pays attention no changes are posted at all, for each would wake the thread. A watch
// does so from before it asks for its start until it is removed. So the core thread, which learns
// of the query through a lock, knows of the attention when the query runs, and posts every change
// above A. A change up to A may be left out: the query has seen it, and position() is never asked
// for before advance(A) has made up for it.
class WatchHub {
public:
    class Watcher {
    public:
        virtual ~Watcher() = default;
        // May call remove(), also for itself.
        virtual void on_changes(const Matched& matched) = 0;
        // A batch that would take too long to hand out to all may hold something for it, above the
        // hub's position. It has to get that from the history. May call remove().
        virtual void on_passed_over() = 0;
        // Called now and then (about each second).
        virtual void on_tick(std::chrono::steady_clock::time_point now) = 0;
        // A quarter of the history has passed since the last call.
        virtual void on_aged() {}
        // Its caller may have lost a right. May call remove().
        virtual void on_access_changed() {}
        // Returns the access token that its caller presented.
        virtual std::optional<statemachine::TokenId> token() const { return std::nullopt; }
        // Nothing more is handed out, from the hub's position on: a last word, no more.
        virtual void on_end() = 0;
    };

    WatchHub();
    ~WatchHub();

    // For who is about to watch: to be had before the query that the watch starts with.
    using Attention = std::shared_ptr<void>;
    Attention attend() { return attention_.take(); }
    // From any thread.
    bool attended() const { return attention_.taken() != 0; }

    // A batch may cost a step for each name of each different filter. A few names always fit.
    static constexpr std::size_t names_max = 512U << 10U;
    static constexpr std::size_t few_names = 8;
    bool has_room_for(const core::WatchFilter& tidy) const;
    // Each stream has a few copies of its filter. This bounds those that are too long for a URL.
    Budget& filter_budget() { return filter_budget_; }
    void add(core::WatchFilter filter, std::shared_ptr<Watcher> watcher, Attention attention);
    // Does nothing when it is not there (any more).
    void remove(const Watcher* watcher);

    // Oldest first; each revision whole.
    void on_changes(const std::vector<statemachine::Ptr<statemachine::Change>>& changes,
                    core::HistoryId history);
    void tick(std::chrono::steady_clock::time_point now);
    // Tells the watchers that may have lost a right. A change of tokens alone concerns only the
    // watchers of those that are gone.
    void on_access_changed(statemachine::Ptr<statemachine::AccessState> access);
    // Ends all watchers there are, with their position: changes that come next are not to be had.
    void end_all();
    // The same, for the server stops: nobody may be added any more.
    void stop();
    bool stopped() const { return stopped_; }

    // Every change up to this revision has been handed out, or seen by the query of a watch.
    statemachine::Revision position() const { return position_; }
    // A query ran at `applied`: what it saw has passed.
    void advance(statemachine::Revision applied);
    std::size_t size() const { return where_.size(); }
    WatchStartLimiter& start_limiter() { return start_limiter_; }
    StreamConfirmer& confirmer() { return confirmer_; }

private:
    struct Group;
    // The groups that want one name. Thousands may leave at once, so each knows its seats.
    using Entry = std::list<Group*>;
    struct Place {
        Group* group{};
        Attention attention{};
        std::size_t index{};  // Among the watchers of its group.
        std::optional<statemachine::TokenId> token{};
    };
    struct TextHash {
        using is_transparent = void;
        std::size_t operator()(std::string_view text) const {
            return std::hash<std::string_view>()(text);
        }
    };
    using Index = std::unordered_map<std::string, Entry, TextHash, std::equal_to<>>;
    using PrefixIndex = PrefixTree<Entry>;

    Group& group_of(core::WatchFilter filter);
    std::vector<std::shared_ptr<Watcher>> everyone() const;
    void erase(Group& group);
    void age_by(const std::vector<statemachine::Ptr<statemachine::Change>>& changes);
    void match(const statemachine::Event& event);
    void note(const Entry& groups);
    void hand_out(core::HistoryId history, statemachine::Revision through);

    std::map<core::WatchFilter, std::unique_ptr<Group>> groups_;
    std::unordered_map<const Watcher*, Place> where_{};
    // This is the state of the latest on_access_changed().
    statemachine::Ptr<statemachine::AccessState> access_ = statemachine::disabled_access_state();
    std::map<statemachine::TokenId, std::set<const Watcher*>> by_token_{};
    std::set<statemachine::TokenId> new_tokens_{};  // These are in by_token_, but not in access_.
    std::size_t names_ = 0;                         // Of all groups.
    Budget filter_budget_{16U << 20U};
    std::uint64_t aged_bytes_ = 0;
    std::chrono::steady_clock::time_point told_of_age_at_{};
    Places attention_{std::numeric_limits<std::size_t>::max()};
    Index by_key_{};
    Index by_lock_name_{};
    WatchStartLimiter start_limiter_{};
    StreamConfirmer confirmer_{};
    PrefixIndex by_prefix_{};
    PrefixIndex by_lock_{};
    Entry of_members_{};
    std::vector<Group*> touched_{};  // Groups with events of the present batch.
    Selections selections_{};        // Of the present batch.
    std::unordered_map<const Entry*, Selections::List> list_of_entry_{};
    std::set<Group*> emptied_{};  // To be erased when the batch is handed out.
    statemachine::Revision position_{};
    bool stopped_{};
};

}  // namespace gavel::api
