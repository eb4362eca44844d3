#include "api/consul/ids.h"

#include <algorithm>
#include <cctype>

#include "api/http.h"
#include "base/hash.h"
#include "base/hex.h"
#include "statemachine/commands.h"

namespace gavel::api::consul {

std::string uuid_of(std::uint64_t number) {
    std::string uuid = hex(hash64(hex(number))) + hex(number);
    for (const std::size_t at : {8U, 13U, 18U, 23U}) uuid.insert(at, 1, '-');
    return uuid;
}

Result<statemachine::SessionId, Unfit> parse_session_uuid(std::string_view uuid) {
    const std::string failed = "failed session lookup: index error: ";
    if (uuid.size() != 36) return Unfit{failed + "UUID must be 36 characters"};
    std::string digits(uuid);
    std::erase(digits, '-');
    if (!std::ranges::all_of(digits, [](unsigned char c) { return std::isxdigit(c) != 0; }))
        return Unfit{failed + "Invalid UUID: encoding/hex: invalid byte"};
    const std::uint64_t number = digits.size() == 32 ? parse_hex(digits.substr(16)).value_or(0) : 0;
    return number != 0 && uuid_of(number) == lower(uuid) ? number : statemachine::unknown_session;
}

}  // namespace gavel::api::consul
