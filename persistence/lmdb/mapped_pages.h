#pragma once

#include <cstddef>

namespace gavel::persistence {

// The pages of a file that this process has mapped to read them. Each one that was touched counts
// as its memory from then on, though the system only caches it.
class MappedPages {
public:
    MappedPages() = default;
    // The mapping that holds the address. It must last as long as this object is used.
    explicit MappedPages(const void* inside);

    // The pages stay in the system's cache, and come back when they are read. From any thread.
    void release() const;

private:
    void* begin_ = nullptr;  // Null: the system does not tell, so nothing is released.
    std::size_t bytes_ = 0;
};

}  // namespace gavel::persistence
