#include "api/access/proxies.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <optional>

#include "api/numbers.h"

namespace gavel::api {
namespace {

// An IPv4 address is stored as an IPv4-mapped IPv6 address (RFC 4291, section 2.5.5.2).
struct AddressRange {
    std::array<unsigned char, 16> bytes{};
    std::size_t bits = 128;

    bool contains(const AddressRange& candidate) const {
        for (std::size_t bit = 0; bit < bits; ++bit) {
            if (((bytes[bit / 8] ^ candidate.bytes[bit / 8]) & (0x80U >> bit % 8)) != 0)
                return false;
        }
        return true;
    }
};

std::optional<AddressRange> parse_address_range(std::string_view text) {
    const std::size_t slash = text.find('/');
    const std::string host(text.substr(0, slash));
    AddressRange range;
    const bool is_v4 = ::inet_pton(AF_INET, host.c_str(), &range.bytes[12]) == 1;
    if (is_v4) range.bytes[10] = range.bytes[11] = 0xFF;
    if (!is_v4 && ::inet_pton(AF_INET6, host.c_str(), range.bytes.data()) != 1) return std::nullopt;
    if (slash == std::string_view::npos) return range;
    const auto bits = parse_number(text.substr(slash + 1));
    if (!bits || *bits > (is_v4 ? 32 : 128)) return std::nullopt;
    range.bits = *bits + (is_v4 ? 96 : 0);
    return range;
}

bool is_trusted_proxy(std::span<const std::string> proxies, std::string_view address) {
    const auto candidate = parse_address_range(address);
    return candidate && std::ranges::any_of(proxies, [&](const std::string& listed) {
               const auto range = parse_address_range(listed);
               return range && range->contains(*candidate);
           });
}

}  // namespace

bool is_address_range(std::string_view text) { return parse_address_range(text).has_value(); }

std::string forwarded_client(std::span<const std::string> proxies, std::string peer,
                             std::string_view forwarded_for) {
    while (!forwarded_for.empty() && is_trusted_proxy(proxies, peer)) {
        const std::size_t comma = forwarded_for.rfind(',');
        std::string_view last = forwarded_for.substr(comma + 1);
        forwarded_for = forwarded_for.substr(0, comma == std::string_view::npos ? 0 : comma);
        last.remove_prefix(std::min(last.find_first_not_of(' '), last.size()));
        last = last.substr(0, last.find_last_not_of(' ') + 1);
        if (last.find('/') != std::string_view::npos || !parse_address_range(last)) break;
        peer = last;
    }
    return peer;
}

}  // namespace gavel::api
