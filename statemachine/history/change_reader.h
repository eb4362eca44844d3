#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <optional>

#include "statemachine/history/changes.h"
#include "statemachine/history/segments.h"
#include "statemachine/history/version_index.h"

namespace gavel::statemachine {

class Keys;

// Turns the records of the change log back into events, for watches and for the list of recent
// changes. Owned by ChangeLog. History describes the two reads.
class ChangeReader {
public:
    ChangeReader(const Segments& segments, const VersionIndex& index, const Keys& keys)
        : segments_(segments), index_(index), keys_(keys) {}

    ChangePage changes_after(Revision after, Selectors selectors, PageSize size);
    void visit_notable(Revision after, Selectors selectors, const EventVisitor& visit) const;
    Ptr<KeyValue> value_written_by(const LogRecord& put) const;
    void clear_cache();

private:
    std::optional<Event> read_event(const LogRecord& record) const;
    Ptr<Change> read_change(Revision revision) const;
    Ptr<Change> cached_change(Revision revision);

    const Segments& segments_;
    const VersionIndex& index_;
    const Keys& keys_;
    // Thousands of watches resume from the same revisions after an outage.
    boost::unordered_flat_map<Revision, Ptr<Change>> cache_;
    std::uint64_t cached_bytes_{};
};

}  // namespace gavel::statemachine
