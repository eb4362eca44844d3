// gavel-fuzz holds all targets in one libFuzzer program. libFuzzer ignores options that start with
// two dashes, so they can select the target.

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <span>

#include "tests/fuzz/target.h"

namespace gavel::fuzz {
namespace {

Target chosen;

std::vector<Target> all_targets() {
    return {api_target(),       backup_target(),  cli_http_target(), consul_target(),
            documents_target(), entries_target(), frames_target(),   http_request_target(),
            journal_target(),   json_target(),    jwt_target(),      messages_target(),
            pattern_target(),   records_target(), rows_target(),     schema_target(),
            sse_target(),       words_target()};
}

void write_each(const Inputs& inputs, const std::filesystem::path& folder) {
    std::filesystem::create_directories(folder);
    for (std::size_t i = 0; i < inputs.size(); ++i) {
        std::ofstream file(folder / std::to_string(i), std::ios::binary);
        demand((file << inputs[i]).flush().good(), "an input can be written");
    }
}

// Returns false if the options asked only for a listing or for writing the inputs.
bool choose(std::span<char*> words) {
    std::string_view folder;
    for (std::string_view word : words) {
        const std::string_view option = take_until(word, "=");
        if (option == "--write") folder = word;
        for (const Target& target : all_targets()) {
            if (option == "--list") std::cout << target.name << '\n';
            if (option == "--target" && word == target.name) chosen = target;
        }
        if (option == "--list") return false;
    }
    demand(chosen.run != nullptr, "--target=NAME is one of --list");
    if (folder.empty()) return true;
    write_each(chosen.corpus(), std::filesystem::path(folder) / "corpus");
    write_each(chosen.extremes(), std::filesystem::path(folder) / "extremes");
    return false;
}

}  // namespace
}  // namespace gavel::fuzz

// NOLINTBEGIN(readability-identifier-naming): libFuzzer names them.
extern "C" int LLVMFuzzerInitialize(const int* count, char*** words) {
    if (gavel::fuzz::choose({*words, static_cast<std::size_t>(*count)})) return 0;
    std::cout.flush();
    std::_Exit(0);
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    gavel::fuzz::chosen.run({reinterpret_cast<const char*>(data), size});
    return 0;
}
// NOLINTEND(readability-identifier-naming)
