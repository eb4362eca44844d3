#pragma once

namespace gavel {

// Empties a string or a vector, and frees its memory. `= {}` and clear() would keep that.
template <class Container>
void let_go_of(Container& container) {
    Container().swap(container);
}

}  // namespace gavel
