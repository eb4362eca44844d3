#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "statemachine/commands.h"
#include "statemachine/history/history.h"
#include "statemachine/keys/keys.h"
#include "statemachine/keys/past.h"
#include "statemachine/limits.h"
#include "statemachine/retention/list_pins.h"
#include "statemachine/trees/tags.h"

namespace gavel::statemachine {

// The keys at any revision: their current values, their history and the tags, read as one.
class Timeline {
public:
    Timeline(const Limits& limits, const Keys& keys, History* const& history, const Tags& tags)
        : limits_(limits), keys_(keys), history_(history), tags_(tags) {}

    KeyAt at(std::string_view key, Revision revision) const;
    KeysAt list(std::string_view prefix, std::string_view after, std::size_t limit,
                Revision revision) const;
    // The same without the key history. `prefix` starts with `pinned`, which is pinned at
    // `revision`.
    KeysAt list_pinned(const ListPins& pins, std::string_view pinned, std::string_view prefix,
                       std::string_view after, std::size_t limit, Revision revision) const;
    // Returns all keys with the prefix, or the refusal if they are unknown or too many for a tag.
    Result<std::vector<Ptr<KeyValue>>, Outcome> tree_at(std::string_view prefix,
                                                        Revision revision) const;
    // About how many keys have the prefix, with those that had it; counted up to `most`.
    std::size_t name_count(std::string_view prefix, std::size_t most) const;
    KeyChanges changes(std::string_view key, Revision before, std::size_t limit) const;
    // Returns the latest put, or the latest deletion that is retained; 0 if there is none.
    Revision last_change(std::string_view name, bool is_prefix) const;
    // Of a command executed after revision `applied`.
    RollBackPlan plan(const RollBack& command, Revision applied, FormatLevel level) const;

private:
    struct Name {
        std::string_view key{};
        Ptr<KeyValue> present{};
    };
    // Names with the prefix after `after`, of keys that are there or of whose past something is
    // kept, or that are in `tagged`: as many as there are, or `limit`.
    std::vector<Name> names(std::string_view prefix, std::string_view after, std::size_t limit,
                            std::span<const Tags::Values> tagged = {}) const;
    Name name(std::string_view key) const;
    KeyAt at(const Name& one, Revision revision, FormatLevel level = newest_level) const;
    std::vector<std::string_view> deleted_names(std::string_view prefix, std::string_view after,
                                                std::size_t limit) const;
    // Returns the revision from which the key's values are known.
    Revision known_from(const Name& one) const;
    // Returns the key's oldest value that is known, unless a deletion precedes it.
    Ptr<KeyValue> oldest_value(const Name& one) const;
    // Returns the revision from which the key was absent until it was created with this value.
    Revision absent_from(const KeyValue& value) const;

    class Planner;

    const Limits& limits_;
    const Keys& keys_;
    History* const& history_;
    const Tags& tags_;
};

}  // namespace gavel::statemachine
