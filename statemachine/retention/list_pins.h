#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/retention/fair_share.h"
#include "statemachine/state.h"

namespace gavel::statemachine {

// Keeps the values that paged lists still need, so that they complete at their revision however
// much is written meanwhile. Pins are local to one member. They are not replicated, stored or
// hashed, and no command's result depends on them.
class ListPins {
public:
    static constexpr DurationMs idle_ms = 60'000;      // Since the latest page.
    static constexpr DurationMs finished_ms = 20'000;  // The last page may be requested again.
    static constexpr DurationMs lifetime_ms = 600'000;
    static constexpr std::uint64_t bytes_per_pin = 2'048;

    // Beyond `bytes_max`, the heaviest prefix loses a pin: a finished one, or else its oldest.
    explicit ListPins(std::uint64_t bytes_max = 32ULL << 20)
        : bytes_max_(bytes_max), share_(bytes_max / 512) {}

    // Adds a reader of the prefix at `revision`, which must be the current one.
    void pin(std::string_view prefix, Revision revision);
    // Extends a pin. Returns false if it does not exist.
    bool renew(std::string_view prefix, Revision revision);
    // Removes a reader. Without readers the pin is finished, until it is renewed.
    void release(std::string_view prefix, Revision revision);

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

    std::uint64_t bytes() const { return share_.weight(); }

private:
    struct OldValue {
        Ptr<KeyValue> value{};
        Revision replaced{};
    };
    // The index is the key and the revision of its put.
    using OldValues = std::map<std::pair<std::string_view, Revision>, OldValue>;
    struct Pin {
        std::size_t readers{};
        // The age clock stands still between commands, so expire() fills in both times.
        std::optional<TimeMs> created{};
        std::optional<TimeMs> used{};
        // Each value belongs to the newest pin that needs it.
        std::vector<OldValues::iterator> owned{};
        std::uint64_t bytes = bytes_per_pin;
    };
    struct Prefix {
        std::map<Revision, Pin> pins{};  // This is never empty.
        OldValues values{};
    };

    // `prefix` must be the index in prefixes_, because share_ refers to it.
    void adopt(const std::string& prefix, Revision revision, Pin& pin, OldValues::iterator value);
    void drop(std::string_view prefix, Revision revision);
    static FairShare::Item item(std::string_view prefix, Revision revision, const Pin& pin);
    // Replaces the number of readers with `count(readers)`. Returns false if there is no such pin.
    bool set_readers(std::string_view prefix, Revision revision, std::size_t (*count)(std::size_t));
    void trim();

    std::uint64_t bytes_max_;
    std::map<std::string, Prefix, std::less<>> prefixes_;
    FairShare share_;  // It has one item for each pin.
    TimeMs next_sweep_{};
};

}  // namespace gavel::statemachine
