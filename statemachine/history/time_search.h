#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "statemachine/access/rights.h"
#include "statemachine/types.h"

namespace gavel::statemachine {

class Machine;

// Finds the revision at which a key, or the keys with a prefix, were as at a given time. It only
// reads the state, in pieces, between which commands may be executed. It requires level 9.
//
// The result is the revision before the first retained event after that time. That is certain if
// all discarded changes of the scope are older than some event that is not after that time.
// Otherwise the search checks each key of the scope, because values carry their own times.
class TimeSearch {
public:
    enum class Verdict : std::uint8_t {
        certain,
        forgotten,  // A discarded change may have been on either side of the time.
        ambiguous,  // The clock went back, and passed the time more than once.
        hidden      // The time may precede `visible_from`.
    };

    TimeSearch(NameRange scope, TimeMs time) : scope_(std::move(scope)), time_(time) {}

    // Returns true once there is a verdict. Nothing before `visible_from` affects it.
    bool read_piece(const Machine& state, Revision visible_from);

    Verdict verdict() const { return verdict_; }
    // Whatever the verdict, no retained and visible change up to this revision is after the time.
    Revision revision() const { return revision_; }
    // This is the latest revision that is known not to be after the time.
    Revision witness() const { return witness_; }
    // Changes of the scope up to this revision may have been discarded.
    Revision floor() const { return floor_; }

private:
    void search_log(const Machine& state, Revision visible_from);
    bool check_keys(const Machine& state);
    // Returns false if the key's state at revision() is unknown or newer than the time.
    bool check_key(const Machine& state, std::string_view key);

    NameRange scope_;
    TimeMs time_;
    bool has_searched_log_{};
    Verdict verdict_{};
    Revision revision_{};
    Revision witness_{};
    Revision floor_{};
    std::string checked_through_;
    Revision undated_{};  // A key may have been deleted as late as this, at an unknown time.
};

}  // namespace gavel::statemachine
