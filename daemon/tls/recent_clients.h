#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "api/tls_options.h"

namespace gavel::daemon {

// Remembers which clients have recently used plaintext, and which CA issued the certificates of the
// others. This shows who would be disconnected by the next step of a migration. It is pure, and
// owned by TlsManager.
class RecentClients {
public:
    using Time = std::chrono::steady_clock::time_point;
    static constexpr std::chrono::minutes retention{10};
    // The limit applies to each CA, and to plaintext clients.
    static constexpr std::size_t names_max = 16;

    void record(const api::TlsClient& caller, Time now) {
        auto& names = seen_[caller.authority];
        names[caller.name] = now;
        if (names.size() > names_max) {
            names.erase(std::ranges::min_element(names, {}, &Names::value_type::second));
        }
    }

    // `authority` has the meaning of the field that record() receives: it is empty for plaintext.
    std::vector<std::string> names_of(const std::string& authority, Time now) {
        for (auto& [each, names] : seen_) {
            std::erase_if(names, [&](const auto& one) { return now - one.second >= retention; });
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
