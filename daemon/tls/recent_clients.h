#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "api/tls_options.h"

namespace gavel::daemon {

// The clients that a next step would cut off: who has lately spoken plain, and whose certificates
// came from which CA. Pure.
class RecentCallers {
public:
    using Time = std::chrono::steady_clock::time_point;
    static constexpr std::chrono::minutes memory{10};
    static constexpr std::size_t names_max = 16;  // For each CA, and of those that speak plain.

    void note(const api::Caller& caller, Time now) {
        auto& names = seen_[caller.authority];
        names[caller.name] = now;
        if (names.size() > names_max) {
            names.erase(std::ranges::min_element(names, {}, &Names::value_type::second));
        }
    }

    // `authority` as in api::Caller.
    std::vector<std::string> of(const std::string& authority, Time now) {
        for (auto& [each, names] : seen_) {
            std::erase_if(names, [&](const auto& one) { return now - one.second >= memory; });
        }
        std::erase_if(seen_, [](const auto& one) { return one.second.empty(); });
        std::vector<std::string> found;
        if (const auto names = seen_.find(authority); names != seen_.end()) {
            for (const auto& [name, when] : names->second) found.push_back(name);
        }
        return found;
    }

private:
    using Names = std::map<std::string, Time>;
    std::map<std::string, Names> seen_{};
};

}  // namespace gavel::daemon
