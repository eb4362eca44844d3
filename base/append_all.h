#pragma once

#include <iterator>
#include <utility>
#include <vector>

namespace gavel {

// Moves the elements of `more` to the end of `to`. If `to` is empty, it takes over the whole
// buffer.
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
