#include "cli/files/input.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "base/descriptor.h"
#include "cli/command_failure.h"

namespace gavel::cli {

namespace {

bool is_standard_input(const std::string& file) { return file.empty() || file == "-"; }

}  // namespace

std::string input_name(const std::string& file) {
    return is_standard_input(file) ? "standard input" : file;
}

std::string read_input(const std::string& file, std::size_t bytes_max) {
    const auto cannot_read = [&file](int error) {
        return CommandFailure("cannot read " + input_name(file) + ": " + ::strerror(error));
    };
    const Descriptor opened(is_standard_input(file) ? -1
                                                    : ::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    const int descriptor = is_standard_input(file) ? STDIN_FILENO : opened.get();
    if (descriptor < 0) throw cannot_read(errno);
    std::string all;
    for (std::array<char, 65'536> piece{};;) {
        const auto count = ::read(descriptor, piece.data(), piece.size());
        if (count == 0) return all;
        if (count < 0 && errno == EINTR) continue;
        if (count < 0 && errno == EAGAIN) {
            pollfd source{.fd = descriptor, .events = POLLIN, .revents = 0};
            ::poll(&source, 1, -1);
            continue;
        }
        if (count < 0) throw cannot_read(errno);
        all.append(piece.data(), static_cast<std::size_t>(count));
        if (all.size() > bytes_max) throw cannot_read(EFBIG);
    }
}

}  // namespace gavel::cli
