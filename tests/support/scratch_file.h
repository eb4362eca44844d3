#pragma once

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>

namespace gavel::test {

// A temporary file that is removed with this object. Its name is unique, because tests run in
// parallel.
class ScratchFile {
public:
    explicit ScratchFile(std::string_view bytes) {
        const int descriptor = ::mkstemp(path_.data());
        if (descriptor < 0) throw std::system_error(errno, std::generic_category(), path_);
        ::close(descriptor);
        std::ofstream(path_) << bytes;
    }
    ~ScratchFile() { ::unlink(path_.c_str()); }
    ScratchFile(const ScratchFile&) = delete;
    ScratchFile& operator=(const ScratchFile&) = delete;
    ScratchFile(ScratchFile&&) = delete;
    ScratchFile& operator=(ScratchFile&&) = delete;

    const std::string& path() const { return path_; }

private:
    std::string path_ = std::filesystem::temp_directory_path() / "gavel-file-XXXXXX";
};

}  // namespace gavel::test
