#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "alarms/alarm.h"
#include "api/access/access_options.h"
#include "base/address.h"
#include "base/result.h"

namespace gavel::daemon {

// Writes the audit into the log, or as JSON lines into a file. A thread of its own writes the file,
// so a slow disk holds up nobody. Lines that cannot be written wait in a bounded queue, and are
// tried again each second. From any thread.
class Audit {
public:
    // An empty path: into the log.
    static Result<std::shared_ptr<Audit>, ConfigError> open(const std::string& path);
    // Whether open() would fail for the place or its rights. It makes no file.
    static std::optional<ConfigError> check(const std::string& path);
    Audit(std::string path, int file);
    ~Audit();
    Audit(const Audit&) = delete;
    Audit& operator=(const Audit&) = delete;

    void write(const api::AuditRecord& record);
    // The file may have been rotated.
    void reopen();
    // Writes what waits, and logs how many lines it could not.
    void stop();

    // Nothing is being written now.
    bool is_broken() const;
    std::vector<Alarm> alarms() const;

private:
    using Clock = std::chrono::steady_clock;

    void run();
    void write_the_rest(std::string lines, int error);
    // Gives the error, and leaves in `lines` what was not written.
    int write_out(std::string& lines, bool opens_anew);
    bool is_broken_now() const;

    const std::string path_;
    int file_;  // The thread's.
    mutable std::mutex mutex_;
    std::condition_variable wake_;
    std::string waiting_;
    std::size_t in_hand_{};  // Bytes that the thread has taken and not written.
    int error_{};            // Of the last try.
    bool is_rotated_{};
    bool is_stopping_{};
    std::uint64_t lost_{};
    Clock::time_point lost_at_{};
    std::thread thread_;
};

}  // namespace gavel::daemon
