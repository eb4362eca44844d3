#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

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

}  // namespace gavel::api
