#pragma once

#include <cstddef>

namespace gavel::persistence {

// A read-only file mapping of this process. Every page that was touched counts as the process's
// memory, although it is only in the page cache.
class MappedPages {
public:
    MappedPages() = default;
    // Finds the mapping that contains the address. It must stay mapped while this object is used.
    explicit MappedPages(const void* inside);

    // The pages stay in the page cache, and are mapped again when they are read. Any thread may
    // call this.
    void release() const;

private:
    // This is null if the mapping was not found, and then nothing is released.
    void* begin_ = nullptr;
    std::size_t bytes_ = 0;
};

}  // namespace gavel::persistence
