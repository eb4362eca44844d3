#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/commands.h"
#include "statemachine/keys/quotas.h"
#include "statemachine/limits.h"
#include "statemachine/step.h"

namespace gavel::statemachine {

// The tags, and the values that they keep. The values count against the quotas of their keys.
class Tags {
public:
    using Values = std::span<const Ptr<KeyValue>>;  // These are sorted by key.

    Tags(const Limits& limits, Quotas& quotas) : limits_(limits), quotas_(quotas) {}

    // `values` are all keys with the command's prefix at `revision`.
    Outcome set(Step& step, const SetTag& command, Revision revision,
                std::vector<Ptr<KeyValue>> values);
    Outcome remove(Step& step, const RemoveTag& command);

    // Returns the tag of that name with the longest prefix that `scope` starts with, or null.
    const Tag* named(std::string_view name, std::string_view scope) const;
    // Returns the tags whose prefix starts with `prefix`, or that `prefix` starts with.
    std::vector<Ptr<Tag>> list(std::string_view prefix) const;
    // Returns the keys that had this prefix at the revision, if one tag keeps all of them.
    std::optional<Values> values_at(std::string_view prefix, Revision revision) const;
    // Returns a tag that keeps a value of the key other than that of revision `current`, or null.
    const Tag* keeping_old_value(std::string_view key, Revision current) const;
    // Returns what the kept keys with this prefix count against a quota.
    std::uint64_t bytes_under(std::string_view prefix) const;

    void load(Ptr<Tag> tag);
    void load(const TaggedValue& kept);
    // Returns false unless each tag has exactly its values.
    [[nodiscard]] bool finish_load();
    void append_rows(std::vector<Row>& rows) const;

private:
    struct Entry {
        Ptr<Tag> tag{};
        std::vector<Ptr<KeyValue>> values{};
    };
    using Name = std::pair<std::string_view, std::string_view>;  // A tag's name and its prefix.

    void index(const Entry& entry);
    void erase(Step& step, const Entry& entry);

    const Limits& limits_;
    Quotas& quotas_;
    std::map<Revision, Entry> tags_;  // By Tag::id.
    std::map<Name, const Entry*> by_name_;
    std::multimap<Revision, const Entry*> by_revision_;
    std::uint64_t weight_{};  // This is the use of Limits::tagged_bytes.
};

}  // namespace gavel::statemachine
