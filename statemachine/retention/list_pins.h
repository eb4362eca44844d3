#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "statemachine/keys/past.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// Keeps the values that paged lists still need, so that they complete at their revision however
// much is written meanwhile. Pins are local to one member. They are not replicated, stored or
// hashed, and no command's result depends on them.
class ListPins {
public:
    struct Bounds {
        std::size_t pins = 16'384;          // Further lists rely on the key history.
        std::uint64_t bytes = 32ULL << 20;  // Beyond this, the heaviest prefix loses its pins.
        DurationMs idle = 60'000;           // Since the latest page.
        DurationMs lifetime = 600'000;
    };

    ListPins() = default;
    explicit ListPins(Bounds bounds) : bounds_(bounds) {}

    // Pins the prefix at `revision`, which must be the current one.
    void pin(std::string_view prefix, Revision revision);
    // Extends a pin. Returns false if it does not exist.
    bool renew(std::string_view prefix, Revision revision);

    // Reports that the command at `revision` replaces or deletes the value.
    void on_replaced(const Ptr<KeyValue>& value, Revision revision);
    // Every command calls this with the age clock.
    void expire(TimeMs now);
    // Drops the pins that may hold a value of the key.
    void drop_covering(std::string_view key);

    // Returns up to `limit` values that were current at a pinned revision and have been replaced
    // since. Their keys start with `within`, and are after `after`.
    std::vector<Ptr<KeyValue>> replaced(std::string_view prefix, Revision revision,
                                        std::string_view within, std::string_view after,
                                        std::size_t limit) const;

    std::uint64_t bytes() const { return bytes_; }

private:
    // The age clock stands still between commands, so expire() fills in both times.
    struct Pin {
        std::optional<TimeMs> created{};
        std::optional<TimeMs> used{};
    };
    struct OldValue {
        Ptr<KeyValue> value{};
        Revision replaced{};
    };
    // The index is the key and the revision of its put.
    using OldValues = std::map<std::pair<std::string_view, Revision>, OldValue>;
    struct Prefix {
        std::map<Revision, Pin> pins{};
        OldValues values{};
        std::deque<OldValues::iterator> by_replacement{};
        std::uint64_t bytes{};
    };
    using Prefixes = std::map<std::string, Prefix, std::less<>>;

    // Frees what is older than the prefix's oldest pin. Returns the next prefix.
    Prefixes::iterator collect(Prefixes::iterator at);

    Bounds bounds_{};
    Prefixes prefixes_;
    std::size_t pins_{};
    std::uint64_t bytes_{};
    TimeMs next_sweep_{};
};

}  // namespace gavel::statemachine
