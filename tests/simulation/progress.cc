#include "tests/simulation/progress.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include "tests/simulation/commit.h"
#include "tests/simulation/last_words.h"

namespace gavel::simulation {
namespace {

std::string title_of(const Progress& progress) {
    return std::to_string(progress.count) + " seeds from " + std::to_string(progress.first) +
           " on at commit " + commit();
}

// Parses one line after the title. Returns false if no campaign writes such a line.
bool parse_line(Progress& progress, const std::string& line) {
    std::istringstream words(line);
    std::string word;
    words >> word;
    if (word == "done") return bool(words >> progress.done);
    if (word == "simulated") return bool(words >> progress.simulated);
    if (word == "replay:") return true;
    std::uint64_t number = 0;
    if (!(words >> number)) return false;
    std::string rest;
    std::getline(words >> std::ws, rest);
    if (word == "took") {
        progress.took = std::chrono::nanoseconds(number);
        return true;
    }
    if (word == "reached") {
        progress.reached.count(rest, number);
        return true;
    }
    constexpr std::string_view failed = "failed: ";
    if (word != "seed" || !rest.starts_with(failed)) return false;
    progress.failures[number] = rest.substr(failed.size());
    return true;
}

}  // namespace

std::string text_of(const Progress& progress) {
    std::ostringstream text;
    text << title_of(progress) << "\ndone " << progress.done << "\nsimulated " << progress.simulated
         << "\ntook " << progress.took.count() << '\n';
    for (const auto& [what, times] : progress.reached.counts()) {
        text << "reached " << times << ' ' << what << '\n';
    }
    for (const auto& [seed, what] : progress.failures) text << failure_report(seed, what);
    return text.str();
}

std::optional<std::string> resume(Progress& progress, const std::string& file) {
    if (!std::filesystem::exists(file)) return std::nullopt;
    std::ifstream text(file);
    std::string line;
    if (!std::getline(text, line)) return file + " cannot be read";
    if (const std::string title = title_of(progress); line != title) {
        return file + " is of another campaign: " + line + ", not " + title;
    }
    bool is_valid = true;
    while (is_valid && std::getline(text, line)) is_valid = parse_line(progress, line);
    if (!is_valid) return file + " is damaged: " + line;
    // A signal ends the process before the failed seed is counted as done.
    if (progress.failures.contains(progress.first + progress.done)) ++progress.done;
    return std::nullopt;
}

bool save(const Progress& progress, const std::string& file) {
    const std::string next = file + ".next";
    std::ofstream text(next, std::ios::trunc);
    text << text_of(progress);
    text.close();
    std::error_code error;
    if (text) std::filesystem::rename(next, file, error);
    return text && !error;
}

}  // namespace gavel::simulation
