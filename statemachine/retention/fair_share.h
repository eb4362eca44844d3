#pragma once

#include <absl/container/btree_set.h>

#include <boost/container/flat_map.hpp>
#include <compare>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/subject.h"
#include "statemachine/types.h"

namespace gavel::statemachine {

// Finds the name prefix that takes the most of a shared budget, so that it can be trimmed first.
//
// The search starts at the empty prefix of the heaviest category, and appends the byte with the
// most weight behind it, until the prefix weighs at most `group_weight` or is a complete name. The
// result depends only on the items, not on the order in which they were added or removed, so all
// members agree on it.
class FairShare {
public:
    struct Item {
        Revision age{};           // Items are evicted in the order of `age`, `name` and `serial`.
        std::string_view name{};  // The owner keeps this text alive.
        std::uint64_t serial{};
        std::uint64_t weight{};  // This is above zero.
        std::uint8_t category{};
        auto operator<=>(const Item&) const = default;  // NOLINT(modernize-use-nullptr)
    };
    struct Victims {
        std::string prefix{};
        std::vector<Item> items{};  // Oldest first.
    };

    // Separates the kinds of names, and names with and without a slash. Otherwise a busy lock would
    // compete with the key of the same name, and random top-level names with "app/".
    static std::uint8_t category_of(const Subject& subject);

    explicit FairShare(std::uint64_t group_weight) : group_weight_(group_weight) {}

    void add(const Item& item);
    void remove(const Item& item) { remove_together({&item, 1}); }
    // Removes the first items of the latest victims() in one pass.
    void remove_together(std::span<const Item> items);
    std::uint64_t weight() const { return root_.weight; }

    // Returns the heaviest prefix and its oldest items: a quarter of a group, and at least one.
    // Evicting several at once spreads the cost of the search. The share must not be empty.
    Victims victims();

private:
    // A node holds all items with its prefix until they outweigh a group. It is then split: it
    // keeps the items whose name ends with its stem, and passes the others to its children.
    struct Node {
        using Children = boost::container::flat_map<unsigned char, std::unique_ptr<Node>>;

        std::uint64_t weight{};  // This includes the children.
        bool is_split{};
        // The names below a split node all continue with these bytes. This saves a long name one
        // node for each of its bytes.
        std::string stem{};
        Children children{};
        absl::btree_set<Item> items{};

        Node& child(char byte);
        void shorten_stem(std::size_t size);
        void merge();
        const Children::value_type& heaviest_child() const;
    };

    void split_if_heavy(Node& node, std::size_t depth);

    std::uint64_t group_weight_;
    Node root_;  // Its children are the categories.
};

}  // namespace gavel::statemachine
