#pragma once

#include <cstdint>
#include <utility>

namespace gavel::persistence {

// Owns a file descriptor.
class Descriptor {
public:
    explicit Descriptor(int number = -1) : number_(number) {}
    Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
    Descriptor& operator=(Descriptor&& other) noexcept {
        std::swap(number_, other.number_);
        return *this;
    }
    ~Descriptor();

    int get() const { return number_; }

private:
    int number_;
};

std::uint64_t size_of(const Descriptor& file);

// Shrinks a deleted file gradually. On a volume that discards blocks, freeing it at once would
// delay other syncs until all of it is discarded.
void free_in_steps(const Descriptor& file);

}  // namespace gavel::persistence
