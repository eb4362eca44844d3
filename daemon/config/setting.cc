#include "daemon/config/setting.h"

namespace gavel::daemon {

std::vector<std::string> entries_of(std::string_view text) {
    constexpr std::string_view blanks = " \t\r\n";
    std::vector<std::string> entries;
    while (!text.empty()) {
        const auto comma = text.find(',');
        std::string& entry = entries.emplace_back(text.substr(0, comma));
        entry.erase(entry.find_last_not_of(blanks) + 1).erase(0, entry.find_first_not_of(blanks));
        text.remove_prefix(comma == std::string_view::npos ? text.size() : comma + 1);
    }
    return entries;
}

std::string joined(const std::vector<std::string>& names) {
    std::string text;
    for (const auto& name : names) text += (text.empty() ? "" : ",") + name;
    return text;
}

}  // namespace gavel::daemon
