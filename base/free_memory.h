#pragma once

namespace gavel {

// Empties a string or a vector and frees its memory, which `= {}` and clear() would keep.
template <class Container>
void free_memory(Container& container) {
    Container().swap(container);
}

}  // namespace gavel
