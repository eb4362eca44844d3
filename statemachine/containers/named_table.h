#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "statemachine/containers/name_index.h"

namespace gavel::statemachine {

// An ordered map from names to values, with a hash index for lookups. Names often share long
// prefixes, which a tree search would compare at each level. An iterator is valid until its entry
// is erased.
template <class Value>
class NamedTable {
    using Tree = std::map<std::string, Value, std::less<>>;

public:
    using value_type = typename Tree::value_type;
    using iterator = typename Tree::iterator;
    using const_iterator = typename Tree::const_iterator;

    iterator find(std::string_view name) {
        const iterator* indexed = index_.find(name);
        return indexed != nullptr ? *indexed : tree_.end();
    }
    const_iterator find(std::string_view name) const {
        const iterator* indexed = index_.find(name);
        return indexed != nullptr ? const_iterator(*indexed) : tree_.end();
    }
    iterator find_or_add(const std::string& name) {
        if (const iterator* indexed = index_.find(name)) return *indexed;
        const iterator added = tree_.try_emplace(name).first;
        index_.insert(added);
        return added;
    }
    void erase(iterator at) {
        index_.erase(at->first);
        tree_.erase(at);
    }

    iterator begin() { return tree_.begin(); }
    iterator end() { return tree_.end(); }
    const_iterator begin() const { return tree_.begin(); }
    const_iterator end() const { return tree_.end(); }
    const_iterator lower_bound(std::string_view name) const { return tree_.lower_bound(name); }
    const_iterator upper_bound(std::string_view name) const { return tree_.upper_bound(name); }

private:
    struct NameOfEntry {
        std::string_view operator()(const iterator& at) const { return at->first; }
    };

    Tree tree_;
    NameIndex<iterator, NameOfEntry> index_;
};

}  // namespace gavel::statemachine
