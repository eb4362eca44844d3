#include "statemachine/deduplication/sequenced_key.h"

#include <algorithm>
#include <charconv>

namespace gavel::statemachine {
namespace {

constexpr std::string_view sequenced_key_prefix = "gavel-seq.";
constexpr std::size_t client_id_bytes_min = 16;
constexpr std::size_t client_id_bytes_max = 64;
constexpr std::size_t nonce_bytes_max = 32;

// Removes the text up to the next dot, and that dot.
std::string_view take_key_part(std::string_view& rest) {
    const std::string_view part = rest.substr(0, rest.find('.'));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    return part;
}

bool is_random_id(std::string_view text, std::size_t min_length, std::size_t max_length) {
    const auto is_allowed = [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
               c == '-' || c == '_';
    };
    return text.size() >= min_length && text.size() <= max_length &&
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
    const auto dots = std::ranges::count(key, '.');
    const std::string_view client = take_key_part(key);
    const auto sequence = parse_decimal(take_key_part(key));
    const auto revision = parse_decimal(take_key_part(key));
    if (!is_random_id(client, client_id_bytes_min, client_id_bytes_max)) return std::nullopt;
    if (!sequence || *sequence == 0 || !revision) return std::nullopt;
    if (dots > 2 && !is_random_id(key, 1, nonce_bytes_max)) return std::nullopt;
    return SequencedKey{
        .client = client, .sequence = *sequence, .revision = *revision, .nonce = key};
}

}  // namespace gavel::statemachine
