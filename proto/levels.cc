#include "proto/levels.h"

#include <algorithm>
#include <charconv>

#include "proto/entry_fields.h"
#include "proto/field_table.h"

namespace gavel::proto {
namespace {

using namespace statemachine;  // NOLINT(google-build-using-namespace)

constexpr std::string_view levels_begin = " (levels ";

}  // namespace

std::string with_levels(std::string_view version, FormatLevel newest) {
    return std::string(version).append(levels_begin) + "1-" + std::to_string(newest) + ")";
}

std::string_view without_levels(std::string_view version) {
    return version.substr(0, version.rfind(levels_begin));
}

FormatLevel newest_level_in(std::string_view version) {
    // A later version may no longer support the first levels.
    const auto dash = version.find('-', version.rfind(levels_begin));
    if (dash == std::string_view::npos) return first_level;
    version.remove_prefix(dash + 1);
    FormatLevel newest = first_level;
    std::from_chars(version.data(), version.data() + version.size(), newest);
    return std::max(newest, first_level);
}

FormatLevel level_of(const Entry& entry) {
    wire::Measure measure;
    wire::TableOf<Entry>::write(measure, entry);
    return measure.level();
}

}  // namespace gavel::proto
