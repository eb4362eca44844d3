#include "statemachine/sequenced_key.h"

#include <algorithm>
#include <charconv>

namespace gavel::statemachine {
namespace {

constexpr std::string_view sequenced_key_prefix = "gavel-seq.";
constexpr std::size_t client_id_bytes_min = 16;
constexpr std::size_t client_id_bytes_max = 64;

bool is_client_id(std::string_view text) {
    const auto is_allowed = [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
               c == '-' || c == '_';
    };
    return text.size() >= client_id_bytes_min && text.size() <= client_id_bytes_max &&
           std::ranges::all_of(text, is_allowed);
}

std::optional<std::uint64_t> parse_decimal(std::string_view text) {
    std::uint64_t number = 0;
    const char* end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data(), end, number);
    if (parsed.ec != std::errc{} || parsed.ptr != end) return std::nullopt;
    return number;
}

}  // namespace

std::optional<SequencedKey> parse_sequenced_key(std::string_view key) {
    if (!key.starts_with(sequenced_key_prefix)) return std::nullopt;
    key.remove_prefix(sequenced_key_prefix.size());
    const std::size_t first_dot = key.find('.');
    const std::size_t last_dot = key.rfind('.');
    if (first_dot == last_dot) return std::nullopt;
    const std::string_view client = key.substr(0, first_dot);
    const auto sequence = parse_decimal(key.substr(first_dot + 1, last_dot - first_dot - 1));
    const auto revision = parse_decimal(key.substr(last_dot + 1));
    if (!is_client_id(client) || !sequence || *sequence == 0 || !revision) return std::nullopt;
    return SequencedKey{.client = client, .sequence = *sequence, .revision = *revision};
}

}  // namespace gavel::statemachine
