#pragma once

#include <absl/container/btree_set.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/containers/name_index.h"
#include "statemachine/containers/tally.h"
#include "statemachine/history/history.h"
#include "statemachine/keys/expiry_index.h"
#include "statemachine/keys/packed_key.h"
#include "statemachine/keys/past.h"
#include "statemachine/keys/quotas.h"
#include "statemachine/keys/schemas.h"
#include "statemachine/limits.h"
#include "statemachine/retention/list_pins.h"
#include "statemachine/sessions.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// RFC 9110, section 13.1. `present` is the revision of the latest change; 0: nothing is there.
bool holds(const Precondition& precondition, Revision present);

// What a command makes of one key. Null: there is no such key.
struct KeyChange {
    Ptr<KeyValue> before{};
    Ptr<KeyValue> after{};

    std::string_view key() const { return after ? after->key : before->key; }
    bool changes_anything() const { return before || after; }
};

// The value that a put leaves. `old` is null where there is no such key.
Ptr<KeyValue> successor(const Step& step, const Ptr<KeyValue>& old, const PutOperation& put,
                        const KeyMarks& marks);
// Those that a put by Gavel's own API leaves.
KeyMarks marks_after(const Ptr<KeyValue>& old, SessionId ephemeral_with);

// The configuration: keys and their present values, in bytewise order; and which of them end with
// which session. However a key is changed, it goes through refusal() and change().
class Keys {
public:
    // Up to so many, each key is in the index from its beginning.
    static constexpr std::size_t all_indexed_max = 200'000;

    // What is taken away goes to `history` and `pins`.
    Keys(const Limits& limits, const Sessions& sessions, History* const& history, ListPins& pins,
         Quotas& quotas, const Schemas& schemas)
        : limits_(limits),
          sessions_(sessions),
          history_(history),
          pins_(pins),
          quotas_(quotas),
          schemas_(schemas) {}
    Keys(const Keys&) = delete;  // The tally walks this very table.
    Keys& operator=(const Keys&) = delete;
    ~Keys() = default;

    Outcome put(Step& step, const PutKey& command);
    Outcome remove(Step& step, const DeleteKey& command);
    Outcome remove_prefix(Step& step, const DeletePrefix& command);
    Outcome roll_back(Step& step, const RollBackPlan& plan, std::uint64_t judged);
    // Deletes the keys whose TTLs have elapsed, as many as one command may.
    void expire(Step& step);
    // The session has ended: its keys go or are released, at most so many of them. Gives them as
    // they were.
    std::vector<Ptr<KeyValue>> end_session(Step& step, const Session& session, std::size_t most);

    // Why these changes, to as many keys, cannot be made together; none: they can. What takes no
    // more room than there was can be made even where there is too little.
    std::optional<Outcome> refusal(const Step& step, std::span<const KeyChange> changes) const;
    // Makes a change that was not refused.
    void change(Step& step, const KeyChange& change);

    void prefetch(std::span<const std::string_view> names) const;

    void load(const KeyValue& key);
    void load(PackedKey::Owned key);
    // False: a key is of a session that is not there.
    [[nodiscard]] bool finish_load();

    // These two make copies, which share only the texts.
    Ptr<KeyValue> find(std::string_view key) const;
    std::vector<Ptr<KeyValue>> list(std::string_view prefix, std::string_view after,
                                    std::size_t limit) const;
    Revision last_change(std::string_view prefix) const;  // 0: no key has it.
    std::size_t size() const { return keys_.size(); }
    std::uint64_t bytes() const { return tally_.all().bytes; }
    Use use_of(std::string_view prefix) const { return tally_.with_prefix(prefix); }
    std::optional<TimeMs> next_ttl_end() const { return expiring_.next_end(); }
    std::optional<DurationMs> shortest_ttl() const { return expiring_.shortest_ttl(); }
    std::size_t expiring_count() const { return expiring_.size(); }
    std::size_t count_of(SessionId session) const;
    std::vector<std::string_view> names_of(SessionId session) const;
    const Limits& limits() const { return limits_; }
    void append_rows(std::vector<Row>& rows) const;
    void check_invariants() const;

private:
    struct NameOf {
        std::string_view operator()(std::string_view name) const { return name; }
        std::string_view operator()(const PackedKey* key) const { return key->name(); }
        std::string_view operator()(const PackedKey::Owned& key) const { return key->name(); }
    };
    struct ByName {
        using is_transparent = void;
        bool operator()(const auto& one, const auto& other) const {
            return NameOf{}(one) < NameOf{}(other);
        }
    };

    PackedKey* place_of(std::string_view key) const;  // Null: there is no such key.
    PackedKey* search(std::string_view key) const;    // The same, without the index.
    // `at` is its place_of().
    void change(Step& step, PackedKey* at, const KeyChange& change, bool is_expiry = false);
    Ptr<KeyValue> with_preceding_deletion(const Step& step, const KeyChange& change) const;
    PackedKey* insert(const KeyValue& value);
    void erase(std::string_view key);
    void count(const KeyChange& change);
    void walk(std::string_view from, const Tally::Visit& visit) const;
    void join(const PackedKey& key);
    void leave(const PackedKey& key);

    const Limits& limits_;
    const Sessions& sessions_;
    History* const& history_;
    ListPins& pins_;
    Quotas& quotas_;
    const Schemas& schemas_;
    LabelCache labels_;
    absl::btree_set<PackedKey::Owned, ByName> keys_;
    // In a large table a key enters at its first lookup. The others cost neither memory nor time
    // at a start.
    mutable NameIndex<PackedKey*, NameOf> index_;
    // Of names and values together.
    Tally tally_{[this](std::string_view from, const Tally::Visit& visit) { walk(from, visit); }};
    std::map<SessionId, std::set<const PackedKey*, ByName>> ephemeral_;  // Held keys, too.
    ExpiryIndex expiring_;
};

}  // namespace gavel::statemachine
