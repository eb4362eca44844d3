#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace gavel::fuzz {

using Inputs = std::vector<std::string>;

// One parser, or a few of one kind. It ends the process where an input gives a wrong result.
struct Target {
    std::string_view name{};
    void (*run)(std::string_view input){};
    Inputs (*corpus)(){};    // Small and well-formed: where the fuzzer begins.
    Inputs (*extremes)(){};  // At the stated limits, and beyond them.
};

Target api_target();
Target backup_target();
Target cli_http_target();
Target consul_target();
Target entries_target();
Target frames_target();
Target http_request_target();
Target journal_target();
Target json_target();
Target messages_target();
Target pattern_target();
Target rows_target();
Target schema_target();
Target sse_target();
Target words_target();

inline constexpr std::size_t mib = 1U << 20U;

void demand(bool holds, const char* claim);

// What stands before the first `mark`; `input` keeps what stands behind it.
std::string_view take_until(std::string_view& input, std::string_view mark);
// The input as a network may deliver it. Equal inputs are cut alike.
std::vector<std::string_view> in_pieces(std::string_view input);
std::string repeated(std::string_view piece, std::size_t times);
// `before`, a number from 0 on, and `after`, so many times.
std::string numbered(std::string_view before, std::string_view after, std::size_t times);

}  // namespace gavel::fuzz
