#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace gavel::api {

// A container for each prefix. Finding all prefixes of a name costs one pass over that name,
// however many prefixes there are and however they nest. A container that is not empty keeps its
// address.
template <typename Container>
class PrefixTree {
public:
    // An empty one if the prefix is new.
    Container& at(std::string_view prefix) {
        Node* node = &root_;
        while (!prefix.empty()) {
            auto& child = node->children[prefix.front()];
            if (child == nullptr) child = std::make_unique<Node>(prefix);
            if (!prefix.starts_with(child->label)) fork(child, prefix);
            prefix.remove_prefix(child->label.size());
            node = child.get();
        }
        return node->held;
    }

    // To be called when the container of that prefix has become empty.
    void forget(std::string_view prefix) { forget_below(root_, prefix); }

    // Of those that are not empty, the shortest first.
    template <typename Visit>
    void visit_prefixes_of(std::string_view name, Visit visit) const {
        for (const Node* node = &root_; node != nullptr && name.starts_with(node->label);) {
            if (!node->held.empty()) visit(node->held);
            name.remove_prefix(node->label.size());
            const auto next = name.empty() ? node->children.end() : node->children.find(name[0]);
            node = next == node->children.end() ? nullptr : next->second.get();
        }
    }

    // Fewer than two for each prefix.
    std::size_t nodes() const { return nodes_below(root_); }

private:
    struct Node {
        explicit Node(std::string_view text) : label(text) {}

        std::string label;  // What it adds to the prefix of its parent.
        Container held{};
        std::map<char, std::unique_ptr<Node>> children{};
    };

    // Puts a node above `node`, where its label and `text` part.
    static void fork(std::unique_ptr<Node>& node, std::string_view text) {
        const auto parting = std::ranges::mismatch(text, node->label).in1;
        auto above = std::make_unique<Node>(std::string_view(text.begin(), parting));
        node->label.erase(0, above->label.size());
        const char first = node->label.front();
        above->children[first] = std::move(node);
        node = std::move(above);
    }

    static void forget_below(Node& parent, std::string_view rest) {
        if (rest.empty()) return;
        auto& node = parent.children.at(rest.front());
        forget_below(*node, rest.substr(node->label.size()));
        if (!node->held.empty() || node->children.size() > 1) return;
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
