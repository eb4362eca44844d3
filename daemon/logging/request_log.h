#pragma once

#include <cerrno>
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
#include "api/options.h"
#include "base/address.h"
#include "base/descriptor.h"
#include "base/result.h"

// The records of client requests: the access log and the audit log.
namespace gavel::daemon {

// Logs a completed request at the debug level. If `logs_traces` is set, a request of a sampled
// trace is logged at the info level. Any thread may call it.
void log_request(bool logs_traces, const api::AccessRecord& request);

// Writes audit records to the log, or to a file as JSON lines. A separate thread writes the file,
// so a slow disk does not delay requests. Lines that cannot be written wait in a bounded queue, and
// are retried every second. The service owns it, and any thread may use it.
class AuditLog {
public:
    // If the path is empty, records go to the log.
    static Result<std::shared_ptr<AuditLog>, ConfigError> open(const std::string& path);
    // Returns why open() would fail because of the path or its permissions. It creates no file.
    static std::optional<ConfigError> check(const std::string& path);
    AuditLog(std::string path, int file);
    ~AuditLog() { stop(); }
    AuditLog(const AuditLog&) = delete;
    AuditLog& operator=(const AuditLog&) = delete;

    void write(const api::AuditRecord& record);
    // Opens the file again, because it may have been rotated.
    void reopen();
    // Writes the queued lines, and logs how many could not be written.
    void stop();

    // Returns whether records cannot be written at present.
    bool is_broken() const;
    std::vector<Alarm> alarms() const;

private:
    using Clock = std::chrono::steady_clock;

    // Returns how many denials were omitted before this one, or nothing if it is omitted too.
    std::optional<std::uint64_t> admit_denial();
    void run();
    void drain(std::string lines, int error);
    // Returns an errno or 0, and leaves the unwritten bytes in `lines`.
    int write_out(std::string& lines, bool reopens);
    bool is_broken_locked() const;
    // A full pipe is no failure.
    bool has_failed() const { return error_ != 0 && error_ != EAGAIN; }

    const std::string path_;
    Descriptor file_;  // Only the writer thread uses this while it runs.
    mutable std::mutex mutex_;
    std::condition_variable wake_;
    std::string waiting_;
    std::size_t in_flight_bytes_{};  // The thread has taken these bytes but not yet written them.
    int error_{};                    // This is the errno of the last attempt.
    bool is_rotated_{};
    bool is_stopping_{};
    std::uint64_t lost_{};
    Clock::time_point lost_at_{};
    Clock::time_point denial_period_end_{};
    std::size_t logged_denials_{};
    std::uint64_t omitted_denials_{};
    std::thread thread_;
};

}  // namespace gavel::daemon
