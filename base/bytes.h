#pragma once

#include <atomic>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/prefetch.h"

namespace gavel {

// An immutable run of bytes, shared by whoever holds a copy: a command travels from the socket to
// the log, the peers and the state machine without being copied. Safe to read from any thread.
//
// It is one pointer, to one allocation with the bytes, their size and their count of owners: a
// large state is mostly these.
class Bytes {
public:
    Bytes() = default;
    explicit Bytes(std::string_view bytes);  // Less than 4 GiB.
    // Implicit, so that a literal can stand where bytes are asked for.
    Bytes(const std::string& bytes)  // NOLINT(google-explicit-constructor)
        : Bytes(std::string_view(bytes)) {}
    Bytes(const char* bytes)  // NOLINT(google-explicit-constructor)
        : Bytes(std::string_view(bytes)) {}
    // For short texts that come again and again: shares one that this thread has lately made so.
    static Bytes common(std::string_view text);

    Bytes(const Bytes& other) noexcept : head_(other.head_) {
        if (head_ != nullptr) head_->owners.fetch_add(1, std::memory_order_relaxed);
    }
    Bytes(Bytes&& other) noexcept : head_(std::exchange(other.head_, nullptr)) {}
    Bytes& operator=(Bytes other) noexcept {
        std::swap(head_, other.head_);
        return *this;
    }
    ~Bytes() {
        if (head_ != nullptr) let_go(head_);
    }

    std::string_view view() const {
        if (head_ == nullptr) return {};
        return {reinterpret_cast<const char*>(head_ + 1), head_->size};  // NOLINT
    }
    operator std::string_view() const { return view(); }  // NOLINT(google-explicit-constructor)
    std::size_t size() const { return head_ != nullptr ? head_->size : 0; }
    bool empty() const { return head_ == nullptr; }
    // view() and size() read the memory that this prefetches.
    void prefetch_size() const { prefetch(head_); }

    friend bool operator==(const Bytes& a, const Bytes& b) {
        return a.head_ == b.head_ || a.view() == b.view();
    }
    friend std::strong_ordering operator<=>(const Bytes& a, const Bytes& b) {
        return a.view().compare(b.view()) <=> 0;
    }

private:
    // The bytes follow it.
    struct Head {
        std::atomic<std::uint32_t> owners{};
        std::uint32_t size{};
    };
    static void let_go(Head* head) noexcept;

    Head* head_{};
};

}  // namespace gavel
