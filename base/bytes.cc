#include "base/bytes.h"

#include <array>
#include <cstring>
#include <limits>
#include <new>

#include "base/invariant.h"

namespace gavel {

Bytes::Bytes(std::string_view bytes) {
    if (bytes.empty()) return;
    invariant(bytes.size() <= std::numeric_limits<std::uint32_t>::max(), "bytes are below 4 GiB");
    auto* memory = static_cast<char*>(::operator new(sizeof(Head) + bytes.size()));
    std::memcpy(memory + sizeof(Head), bytes.data(), bytes.size());
    head_ = new (memory) Head{1, static_cast<std::uint32_t>(bytes.size())};
}

Bytes Bytes::common(std::string_view text) {
    if (text.empty()) return {};
    thread_local std::array<Bytes, 16> cache;
    Bytes& cached = cache[(text.size() + static_cast<unsigned char>(text.back())) % cache.size()];
    if (cached.view() != text) cached = Bytes(text);
    return cached;
}

void Bytes::let_go(Head* head) noexcept {
    if (head->owners.fetch_sub(1, std::memory_order_acq_rel) == 1) ::operator delete(head);
}

}  // namespace gavel
