#pragma once

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <thread>

namespace gavel::cli::test {

// While this object exists, a descriptor of this process is a full pipe. The pipe is drained after
// five seconds, so code that blocks on it is late but does not hang.
class FullPipe {
public:
    explicit FullPipe(int descriptor) : descriptor_(descriptor), before_(::dup(descriptor)) {
        std::fflush(nullptr);  // Buffered output would otherwise block on the pipe.
        if (::pipe2(pipe_.data(), O_CLOEXEC | O_NONBLOCK) != 0) return;
        while (::write(pipe_[1], "x", 1) == 1) {
        }
        ::fcntl(pipe_[1], F_SETFL, 0);
        ::dup2(pipe_[1], descriptor_);
        sigset_t all;
        sigset_t before;
        sigfillset(&all);
        // The reader must not take the signals of the code under test.
        pthread_sigmask(SIG_SETMASK, &all, &before);
        reader_ = std::thread([this] {
            for (int i = 0; i < 500 && !over_; ++i) {
                std::this_thread::sleep_for(std::chrono::milliseconds(10));
            }
            std::array<char, 4096> taken{};
            while (::read(pipe_[0], taken.data(), taken.size()) > 0) {
            }
        });
        pthread_sigmask(SIG_SETMASK, &before, nullptr);
    }
    ~FullPipe() {
        over_ = true;
        if (reader_.joinable()) reader_.join();
        ::dup2(before_, descriptor_);
        for (const int each : {before_, pipe_[0], pipe_[1]}) ::close(each);
    }
    FullPipe(const FullPipe&) = delete;
    FullPipe& operator=(const FullPipe&) = delete;

private:
    int descriptor_;
    int before_;
    std::array<int, 2> pipe_{-1, -1};
    std::atomic<bool> over_{false};
    std::thread reader_{};
};

}  // namespace gavel::cli::test
