#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/histogram.h"

namespace gavel::bench {

// What one run of one scenario measured.
struct Result {
    std::string scenario{};
    std::size_t clients{};
    std::uint64_t operations{};
    double seconds{};
    Histogram latency{};
    std::map<int, std::uint64_t> errors{};               // By status; 0: connection lost.
    std::map<std::string, std::uint64_t> error_codes{};  // The same by code, where there is one.
    std::map<std::string, std::uint64_t> retries{};  // Failed attempts that were repeated, by code.
    std::vector<std::pair<std::string, double>> extras{};

    void count_error(int status, std::string_view code) {
        ++errors[status];
        if (!code.empty()) ++error_codes[std::string(code)];
    }

    void add(const Result& other) {
        operations += other.operations;
        latency.add(other.latency);
        for (const auto& [status, count] : other.errors) errors[status] += count;
        for (const auto& [code, count] : other.error_codes) error_codes[code] += count;
        for (const auto& [code, count] : other.retries) retries[code] += count;
    }
};

}  // namespace gavel::bench
