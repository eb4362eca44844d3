#pragma once

#include <boost/container_hash/hash.hpp>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

namespace gavel::simulation {

using Time = std::uint64_t;  // Microseconds since the run began.

// One line for each event of a run. Equal runs have equal hashes, printed or not.
class Trace {
public:
    explicit Trace(bool print) : print_(print) {}

    template <class... Parts>
    void line(Time now, const Parts&... parts) {
        ++lines_;
        mix(now);
        (mix(parts), ...);
        if (print_) print((text_of(now) + ... + (' ' + text_of(parts))));
    }
    std::uint64_t hash() const { return hash_; }
    std::uint64_t lines() const { return lines_; }

private:
    void mix(std::string_view part);
    void mix(std::integral auto number) {
        boost::hash_combine(hash_, static_cast<std::uint64_t>(number));
    }
    static std::string text_of(std::string_view part) { return std::string(part); }
    static std::string text_of(std::integral auto number) { return std::to_string(number); }
    static void print(std::string line);

    bool print_;
    std::uint64_t hash_ = 0;
    std::uint64_t lines_ = 0;
};

}  // namespace gavel::simulation
