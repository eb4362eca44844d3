#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace gavel::simulation {

// How often rare things happened. A campaign that never saw one of them proves little about it.
class Reached {
public:
    void count(std::string_view what, std::uint64_t times = 1) {
        const auto found = counts_.find(what);
        (found != counts_.end() ? found->second : counts_[std::string(what)]) += times;
    }
    void add(const Reached& other) {
        for (const auto& [what, times] : other.counts_) counts_[what] += times;
    }
    std::uint64_t times(const std::string& what) const {
        const auto found = counts_.find(what);
        return found == counts_.end() ? 0 : found->second;
    }
    std::map<std::string, std::uint64_t> counts() const { return {counts_.begin(), counts_.end()}; }

private:
    struct Hash : std::hash<std::string_view> {
        using is_transparent = void;
    };
    boost::unordered_flat_map<std::string, std::uint64_t, Hash, std::equal_to<>> counts_;
};

}  // namespace gavel::simulation
