#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <initializer_list>

namespace gavel {

// Opens /dev/null for standard input, output and error if the parent process closed them. Otherwise
// the first files that this process opens would get those descriptors, and its output would be
// written into them. Each is opened in the wrong direction, so using it still fails.
inline void reserve_standard_descriptors() {
    for (const int number : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
        if (::fcntl(number, F_GETFD) >= 0) continue;
        ::open("/dev/null", number == STDIN_FILENO ? O_WRONLY : O_RDONLY);
    }
}

}  // namespace gavel
