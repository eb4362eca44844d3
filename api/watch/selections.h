#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/watch/matched.h"

// These classes find the events of a batch that each filter matches.
namespace gavel::api {

// A radix tree that maps each prefix to a container. Finding all prefixes of a name takes one pass
// over the name, regardless of their number and nesting. A non-empty container keeps its address.
template <typename Container>
class PrefixTree {
public:
    // Returns the container of the prefix, and creates an empty one if the prefix is new.
    Container& at(std::string_view prefix) {
        Node* node = &root_;
        while (!prefix.empty()) {
            auto& child = node->children[prefix.front()];
            if (child == nullptr) child = std::make_unique<Node>(prefix);
            if (!prefix.starts_with(child->label)) split(child, prefix);
            prefix.remove_prefix(child->label.size());
            node = child.get();
        }
        return node->container;
    }

    // The owner must call this when the container of the prefix has become empty.
    void forget(std::string_view prefix) { forget_below(root_, prefix); }

    // Visits the non-empty containers, starting with the shortest prefix.
    template <typename Visit>
    void visit_prefixes_of(std::string_view name, Visit visit) const {
        for (const Node* node = &root_; node != nullptr && name.starts_with(node->label);) {
            if (!node->container.empty()) visit(node->container);
            name.remove_prefix(node->label.size());
            const auto next = name.empty() ? node->children.end() : node->children.find(name[0]);
            node = next == node->children.end() ? nullptr : next->second.get();
        }
    }

    // The tree has fewer than two nodes for each prefix.
    std::size_t nodes() const { return nodes_below(root_); }

private:
    struct Node {
        explicit Node(std::string_view text) : label(text) {}

        std::string label;  // The node adds this text to the prefix of its parent.
        Container container{};
        std::map<char, std::unique_ptr<Node>> children{};
    };

    // Inserts a parent above `node` at the point where its label and `text` differ.
    static void split(std::unique_ptr<Node>& node, std::string_view text) {
        const auto mismatch = std::ranges::mismatch(text, node->label).in1;
        auto parent = std::make_unique<Node>(std::string_view(text.begin(), mismatch));
        node->label.erase(0, parent->label.size());
        const char first = node->label.front();
        parent->children[first] = std::move(node);
        node = std::move(parent);
    }

    static void forget_below(Node& parent, std::string_view rest) {
        if (rest.empty()) return;
        auto& node = parent.children.at(rest.front());
        forget_below(*node, rest.substr(node->label.size()));
        if (!node->container.empty() || node->children.size() > 1) return;
        if (node->children.empty()) {
            parent.children.erase(rest.front());
            return;
        }
        auto only = std::move(node->children.begin()->second);
        only->label.insert(0, node->label);
        node = std::move(only);
    }

    static std::size_t nodes_below(const Node& node) {
        std::size_t count = node.children.size();
        for (const auto& [first, child] : node.children) count += nodes_below(*child);
        return count;
    }

    Node root_{""};
};

// Selects the events of one batch for each filter. Each name or prefix has a list of its events,
// and a filter gets the union of its lists. Filters with the same result share the events and their
// text. The WatchHub owns it and uses it only on its HTTP thread.
class Selections {
public:
    using List = std::size_t;

    // Adds the next event of the batch. The event must outlive this object.
    void add(const statemachine::Event& event);
    List new_list();
    // Appends the most recently added event to the list.
    void append_last_event(List list);

    // Returns null if the selection is new and large, and earlier ones have used up the batch's
    // budget.
    const Matched* unite(const std::vector<List>& lists, core::HistoryId history);

private:
    struct EventList {
        std::vector<std::size_t> events{};  // These are ascending positions in the batch.
        std::size_t bytes{};
    };

    std::vector<const statemachine::Event*> events_{};
    std::size_t last_bytes_ = 0;
    std::size_t batch_bytes_ = 0;
    std::size_t spent_bytes_ = 0;
    std::vector<EventList> lists_{};
    std::map<std::vector<List>, const Matched*> by_lists_{};
    std::map<std::vector<std::size_t>, Matched> by_events_{};
};

}  // namespace gavel::api
