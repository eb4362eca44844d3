#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace gavel::fuzz {

using Inputs = std::vector<std::string>;

// A fuzz target for one parser, or a few of one kind. It aborts when an input gives a wrong result.
struct Target {
    std::string_view name{};
    void (*run)(std::string_view input){};
    Inputs (*corpus)(){};    // The fuzzer starts from these small, valid inputs.
    Inputs (*extremes)(){};  // These inputs are at and beyond the documented limits.
};

Target api_target();
Target backup_target();
Target cli_http_target();
Target consul_target();
Target documents_target();
Target entries_target();
Target frames_target();
Target http_request_target();
Target journal_target();
Target json_target();
Target jwt_target();
Target messages_target();
Target pattern_target();
Target records_target();
Target rows_target();
Target schema_target();
Target sse_target();
Target words_target();

inline constexpr std::size_t mib = 1U << 20U;

void demand(bool holds, const char* claim);

// Returns the text before the first `mark`, and leaves the text after it in `input`.
std::string_view take_until(std::string_view& input, std::string_view mark);
// Splits the input as a network might deliver it. Equal inputs are split in the same way.
std::vector<std::string_view> in_pieces(std::string_view input);
std::string repeated(std::string_view piece, std::size_t times);
// Concatenates `times` pieces, each made of `before`, a number from 0 on, and `after`.
std::string numbered(std::string_view before, std::string_view after, std::size_t times);

}  // namespace gavel::fuzz
