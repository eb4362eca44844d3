#pragma once

#include <iterator>
#include <utility>
#include <vector>

namespace gavel {

// An empty vector takes the other one whole, and no element moves.
template <class T>
void append_all(std::vector<T>& to, std::vector<T>&& more) {
    if (more.empty()) return;
    if (to.empty()) {
        to = std::move(more);
    } else {
        to.insert(to.end(), std::make_move_iterator(more.begin()),
                  std::make_move_iterator(more.end()));
    }
}

}  // namespace gavel
