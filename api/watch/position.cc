#include "api/watch/position.h"

#include "api/numbers.h"
#include "base/hex.h"

namespace gavel::api {
namespace {

constexpr std::size_t history_digits = 8;

}  // namespace

std::string to_string(const Position& position) {
    std::string text = std::to_string(position.revision);
    if (position.history == 0) return text;
    return text + '.' + hex(position.history, history_digits);
}

std::optional<Position> parse_position(std::string_view text) {
    const auto dot = text.find('.');
    const auto revision = parse_number(text.substr(0, dot));
    if (!revision) return std::nullopt;
    Position position{*revision, 0};
    if (dot == std::string_view::npos) return position;
    const auto history = text.substr(dot + 1);
    if (history.size() != history_digits || !is_lower_hex(history)) return std::nullopt;
    position.history = static_cast<std::uint32_t>(*parse_hex(history));
    if (position.history == 0) return std::nullopt;
    return position;
}

}  // namespace gavel::api
