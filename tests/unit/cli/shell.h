#pragma once

#include <stdio.h>

#include <filesystem>
#include <string>

#include "tests/support/scratch_file.h"

namespace gavel::cli::test {

// What a shell prints that runs this script. It is given 20 seconds.
inline std::string shell(const std::string& program, const std::string& script) {
    const gavel::test::ScratchFile file(script);
    FILE* pipe = ::popen(
        ("exec </dev/null; timeout 20 " + program + " " + file.path() + " 2>&1").c_str(), "r");
    std::string out;
    char piece[4096];
    for (std::size_t count = 0; (count = ::fread(piece, 1, sizeof piece, pipe)) > 0;) {
        out.append(piece, count);
    }
    ::pclose(pipe);
    return out;
}

inline std::string folder_of(const std::string& program) {
    return std::filesystem::path(program).parent_path().string();
}

}  // namespace gavel::cli::test
