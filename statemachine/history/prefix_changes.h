#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "statemachine/history/prefix_log.h"
#include "statemachine/keys/past.h"

// These classes collect one page about the keys with a prefix, ordered by name. They only read the
// state, in pieces, between which commands may be executed. read_piece() returns true once the page
// is complete. They leave out ephemeral keys, which no rollback can restore.
namespace gavel::statemachine {

class Machine;

// Compares the keys at two revisions, neither of which may be in the future.
class PrefixDiff {
public:
    struct Query {
        std::string prefix{};
        Revision from{};
        Revision to{};
        std::string after{};
        std::size_t limit{};
    };
    explicit PrefixDiff(Query query);

    bool read_piece(const Machine& state);

    const std::vector<ChangedKey>& changes() const { return changes_; }
    bool has_more() const { return has_more_; }
    // If this is set, the keys cannot be compared.
    const std::optional<Forgotten>& forgotten() const { return forgotten_; }

private:
    // The keys at one revision that have been read but not yet compared.
    struct Side {
        Revision revision{};
        KeysAt piece{};
        std::size_t next{};

        const KeyValue* front() const;
        bool needs_piece() const { return next == piece.keys.size() && piece.more; }
    };
    void refill(const Machine& state, Side& side);
    void add(const KeyValue* from, const KeyValue* to);

    std::string prefix_;
    std::size_t limit_;
    Side from_;
    Side to_;
    std::vector<ChangedKey> changes_;
    bool has_more_{};
    std::optional<Forgotten> forgotten_;
};

// Finds the keys whose latest change is a deletion that the history retains.
class DeletedKeyList {
public:
    struct Query {
        std::string prefix{};
        std::string after{};
        std::size_t limit{};
    };
    explicit DeletedKeyList(Query query) : query_(std::move(query)) {}

    // It skips deletions up to `visible_after`.
    bool read_piece(const Machine& state, Revision visible_after);

    const std::vector<Ptr<KeyDeletion>>& deletions() const { return deletions_; }
    bool has_more() const { return has_more_; }

private:
    Query query_;
    std::vector<Ptr<KeyDeletion>> deletions_;
    bool has_more_{};
};

}  // namespace gavel::statemachine
