#include "statemachine/retention/fair_share.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/invariant.h"

namespace gavel::statemachine {
namespace {

std::size_t common_prefix_size(std::string_view one, std::string_view other) {
    return static_cast<std::size_t>(std::ranges::mismatch(one, other).in1 - one.begin());
}

}  // namespace

FairShare::Node& FairShare::Node::child(char byte) {
    auto& found = children[static_cast<unsigned char>(byte)];
    if (!found) found = std::make_unique<Node>();
    return *found;
}

// Moves the node's contents to a new child, which gets the rest of the stem.
void FairShare::Node::shorten_stem(std::size_t size) {
    if (size == stem.size()) return;
    Node rest{weight, true, stem.substr(size + 1), std::exchange(children, {}),
              std::exchange(items, {})};
    child(stem[size]) = std::move(rest);
    stem = stem.substr(0, size);
}

void FairShare::Node::merge() {
    for (auto& [byte, node] : children) {
        node->merge();
        items.merge(node->items);
    }
    children.clear();
    stem = std::string();
    is_split = false;
}

const FairShare::Node::Children::value_type& FairShare::Node::heaviest_child() const {
    return *std::ranges::max_element(children, {},
                                     [](const auto& one) { return one.second->weight; });
}

std::uint8_t FairShare::category_of(const Subject& subject) {
    const bool has_slash = subject.name.contains('/');
    return static_cast<std::uint8_t>(2 * static_cast<int>(subject.kind) + (has_slash ? 1 : 0));
}

void FairShare::split_if_heavy(Node& node, std::size_t depth) {
    if (node.is_split || node.weight <= group_weight_) return;
    node.is_split = true;
    std::string_view stem = node.items.begin()->name.substr(depth);
    for (const Item& item : node.items)
        stem = stem.substr(0, common_prefix_size(stem, item.name.substr(depth)));
    node.stem = stem;
    depth += stem.size();
    for (const Item& item : std::exchange(node.items, {})) {
        Node& target = item.name.size() == depth ? node : node.child(item.name[depth]);
        if (&target != &node) target.weight += item.weight;
        target.items.insert(target.items.end(), item);
    }
    for (auto& [byte, child] : node.children) split_if_heavy(*child, depth + 1);
}

void FairShare::add(const Item& item) {
    root_.weight += item.weight;
    Node* node = &root_.child(static_cast<char>(item.category));
    std::size_t depth = 0;
    for (; node->is_split; ++depth) {
        node->shorten_stem(common_prefix_size(node->stem, item.name.substr(depth)));
        depth += node->stem.size();
        if (depth == item.name.size()) break;
        node->weight += item.weight;
        node = &node->child(item.name[depth]);
    }
    node->weight += item.weight;
    node->items.insert(node->items.end(), item);
    split_if_heavy(*node, depth);
}

void FairShare::remove_together(std::span<const Item> items) {
    const std::string_view name = items.front().name;
    std::uint64_t weight = 0;
    for (const Item& item : items) weight += item.weight;
    root_.weight -= weight;
    Node* node = &root_.child(static_cast<char>(items.front().category));
    for (std::size_t depth = 0;; ++depth) {
        node->weight -= weight;
        // Merging only at half a group keeps a node from splitting and merging in turns.
        if (node->is_split && node->weight <= group_weight_ / 2) node->merge();
        depth += node->stem.size();
        if (!node->is_split || depth == name.size()) break;
        Node& child = node->child(name[depth]);
        if (child.weight == weight) {
            node->children.erase(static_cast<unsigned char>(name[depth]));
            return;
        }
        node = &child;
    }
    const auto first = node->items.find(items.front());
    invariant(first != node->items.end(), "only an item that was added is removed");
    const auto last = node->items.upper_bound(items.back());
    if (static_cast<std::size_t>(std::distance(first, last)) == items.size()) {
        node->items.erase(first, last);
        return;
    }
    // A merge has put other items between them.
    for (const Item& item : items) node->items.erase(item);
}

FairShare::Victims FairShare::victims() {
    invariant(root_.weight > 0, "an empty share has no victims");
    Victims victims;
    Node* node = root_.heaviest_child().second.get();
    while (node->weight > group_weight_) {
        victims.prefix += node->stem;
        if (node->children.empty()) break;
        std::uint64_t own_weight = node->weight;
        for (const auto& [byte, child] : node->children) own_weight -= child->weight;
        const auto& [byte, heaviest] = node->heaviest_child();
        if (own_weight >= heaviest->weight) break;
        victims.prefix.push_back(static_cast<char>(byte));
        node = heaviest.get();
    }
    if (node->weight <= group_weight_) node->merge();

    std::uint64_t taken = 0;
    for (const Item& item : node->items) {
        victims.items.push_back(item);
        taken += item.weight;
        if (taken >= group_weight_ / 4) break;
    }
    return victims;
}

}  // namespace gavel::statemachine
