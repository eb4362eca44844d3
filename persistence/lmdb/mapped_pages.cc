#include "persistence/lmdb/mapped_pages.h"

#include <sys/mman.h>

#include <cstdint>
#include <fstream>
#include <sstream>
#include <string>

namespace gavel::persistence {

// LMDB does not expose the address of its map.
MappedPages::MappedPages(const void* inside) {
    const auto address = reinterpret_cast<std::uintptr_t>(inside);  // NOLINT
    std::ifstream maps("/proc/self/maps");
    for (std::string line; std::getline(maps, line);) {
        std::uintptr_t begin = 0;
        std::uintptr_t end = 0;
        char dash = 0;
        std::string rights;
        std::istringstream(line) >> std::hex >> begin >> dash >> end >> rights;
        // Private pages would lose their contents.
        if (address < begin || address >= end || !rights.ends_with('s')) continue;
        begin_ = reinterpret_cast<void*>(begin);  // NOLINT
        bytes_ = end - begin;
        return;
    }
}

void MappedPages::release() const {
    if (begin_ != nullptr) ::madvise(begin_, bytes_, MADV_DONTNEED);
}

}  // namespace gavel::persistence
