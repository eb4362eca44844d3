#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/containers/name_index.h"
#include "statemachine/history/changes.h"
#include "statemachine/history/log_record.h"

namespace gavel::statemachine {

// Finds the records of each key's history in the change log. It exists only in memory.
class VersionIndex {
public:
    // Returns all positions of the key, oldest first.
    std::span<const LogPosition> add(std::string_view key, LogPosition position, bool is_deletion);
    std::span<const LogPosition> find(std::string_view key) const;
    void prefetch(std::span<const std::string_view> keys) const;
    const DeletedKeys& deleted_keys() const { return deleted_; }
    std::size_t key_count() const { return keys_.size(); }

    struct Removal {
        std::span<const LogPosition> older{};  // These precede the position, and go with it.
        bool removes_last_deletion{};
    };
    // Plans to remove the key's positions before `position`, and that one too if `is_inclusive`. A
    // busy key may have many thousands, so they are removed together by finish_removals().
    Removal plan_removal(std::string_view key, LogPosition position, bool is_inclusive);
    void finish_removals();

private:
    struct Key {
        std::string name{};
        boost::container::small_vector<LogPosition, 1> positions{};
        std::uint32_t removed{};  // So many leading positions are planned to be removed.
        bool ends_in_deletion{};
    };
    struct NameOfKey {
        std::string_view operator()(const std::unique_ptr<Key>& key) const { return key->name; }
    };

    NameIndex<std::unique_ptr<Key>, NameOfKey> keys_;
    DeletedKeys deleted_;
    std::vector<Key*> shrinking_;
};

}  // namespace gavel::statemachine
