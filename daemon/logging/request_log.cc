#include "daemon/logging/request_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/thread_name.h"
#include "base/traceparent.h"
#include "daemon/logging/log.h"
#include "tls/token.h"

namespace gavel::daemon {
namespace {

// Denials may use only half of the queue, so that they cannot crowd out other records.
constexpr std::size_t audit_queue_bytes = 8 << 20;
// Other programs limit the log's rate and size: journald keeps 10,000 lines in this time by
// default.
constexpr std::size_t logged_denials_max = 1'000;
constexpr std::chrono::seconds denial_period{30};
constexpr std::size_t audit_text_bytes_max = 1'024;
constexpr std::chrono::minutes loss_alarm_duration{10};
// A shutdown waits this long for the reader of a pipe.
constexpr std::chrono::seconds drain_timeout{1};

// A pipe without a reader must not block the thread.
int open_audit_file(const std::string& path) {
    return ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0600);
}

ConfigError audit_open_error(const std::string& path, int code) {
    return {path + " (--audit-file) cannot be opened: " + std::generic_category().message(code)};
}

// The text is truncated after redaction, because part of a secret could otherwise remain.
std::string audit_text(std::string_view text) {
    std::string shown = tls::redact_for_log(std::string(text));
    if (shown.size() > audit_text_bytes_max)
        shown.replace(audit_text_bytes_max, std::string::npos, "...");
    return shown;
}

std::vector<log::Field> audit_fields(const api::AuditRecord& record) {
    std::vector<log::Field> fields{{"event", record.event},
                                   {"identity", record.identity},
                                   {"proof", record.proof},
                                   {"address", record.address},
                                   {"request_id", audit_text(record.request_id)},
                                   {"method", record.method},
                                   {"target", audit_text(record.target)},
                                   {"status", record.status}};
    if (!record.issuer.empty()) fields.emplace_back("issuer", record.issuer);
    if (!record.subject.empty()) fields.emplace_back("subject", audit_text(record.subject));
    if (!record.reason.empty()) fields.emplace_back("reason", audit_text(record.reason));
    return fields;
}

}  // namespace

void log_request(bool logs_traces, const api::AccessRecord& request) {
    if (!logs_traces && log::level() > log::Level::debug) return;
    const Traceparent trace = parse_traceparent(request.traceparent).value_or(Traceparent{});
    const auto level = logs_traces && trace.is_sampled ? log::Level::info : log::Level::debug;
    if (level < log::level()) return;
    log::write_at(level, log::request,
                  {{"method", request.method},
                   {"target", request.target},
                   {"status", request.status},
                   {"took_us", request.took.count()},
                   {"revision", request.revision},
                   {"request_id", request.request_id},
                   {"traceparent", request.traceparent},
                   {"trace_id", trace.trace_id},
                   {"parent_id", trace.parent_id}});
}

Result<std::shared_ptr<AuditLog>, ConfigError> AuditLog::open(const std::string& path) {
    const int file = path.empty() ? -1 : open_audit_file(path);
    if (!path.empty() && file < 0) return audit_open_error(path, errno);
    return std::make_shared<AuditLog>(path, file);
}

std::optional<ConfigError> AuditLog::check(const std::string& path) {
    std::error_code ignored;
    if (std::filesystem::is_directory(path, ignored)) return audit_open_error(path, EISDIR);
    if (path.empty() || ::access(path.c_str(), W_OK) == 0) return std::nullopt;
    if (errno != ENOENT) return audit_open_error(path, errno);
    const auto folder = std::filesystem::path(path).replace_filename(".");
    if (::access(folder.c_str(), W_OK) != 0) return audit_open_error(path, errno);
    return std::nullopt;
}

AuditLog::AuditLog(std::string path, int file) : path_(std::move(path)), file_(file) {
    if (!path_.empty())
        thread_ = std::thread([this] {
            set_thread_name("gaveld-audit");
            run();
        });
}

void AuditLog::stop() {
    {
        const std::lock_guard lock(mutex_);
        is_stopping_ = true;
    }
    wake_.notify_one();
    if (thread_.joinable()) thread_.join();
}

std::optional<std::uint64_t> AuditLog::admit_denial() {
    const std::lock_guard lock(mutex_);
    const auto now = Clock::now();
    if (now >= denial_period_end_) {
        denial_period_end_ = now + denial_period;
        logged_denials_ = 0;
    }
    if (logged_denials_ < logged_denials_max) {
        ++logged_denials_;
        return std::exchange(omitted_denials_, 0);
    }
    ++omitted_denials_;
    ++lost_;
    lost_at_ = now;
    return std::nullopt;
}

// Any client can cause denials. They get half of the queue, so that a flood cannot hide an
// administrator's actions. Those may exceed it, because they were admitted before it was full.
void AuditLog::write(const api::AuditRecord& record) {
    const bool is_denial = record.event == "refusal";
    const auto omitted =
        is_denial && path_.empty() ? admit_denial() : std::optional<std::uint64_t>(0);
    if (!omitted) return;
    auto fields = audit_fields(record);
    if (*omitted != 0) fields.emplace_back("omitted", *omitted);
    const log::Line line{std::chrono::system_clock::now(), log::Level::info, "audit", fields};
    const std::string text = path_.empty() ? std::string() : log::render_json(line) + '\n';
    const bool is_logged = path_.empty() && log::add_at_any_level(line, is_denial);
    const std::lock_guard lock(mutex_);
    const std::size_t bytes_max = is_denial ? audit_queue_bytes / 2 : audit_queue_bytes * 2;
    if (!path_.empty() && in_flight_bytes_ + waiting_.size() < bytes_max) {
        waiting_ += text;
        wake_.notify_one();
    } else if (!is_logged) {
        ++lost_;
        lost_at_ = Clock::now();
    }
}

void AuditLog::reopen() {
    const std::lock_guard lock(mutex_);
    is_rotated_ = true;
    wake_.notify_one();
}

void AuditLog::run() {
    std::string lines;
    std::unique_lock lock(mutex_);
    for (bool is_last = false; !is_last;) {
        const auto is_signalled = [this] { return is_stopping_ || is_rotated_; };
        if (error_ != 0) {
            wake_.wait_for(lock, std::chrono::milliseconds(error_ == EAGAIN ? 10 : 1'000),
                           is_signalled);
        } else {
            wake_.wait(lock, [&] { return is_signalled() || !waiting_.empty(); });
        }
        is_last = is_stopping_;
        lines += std::exchange(waiting_, {});
        in_flight_bytes_ = lines.size();
        const bool reopens = std::exchange(is_rotated_, false) || has_failed();
        lock.unlock();
        const int error = write_out(lines, reopens);
        lock.lock();
        error_ = error;
        in_flight_bytes_ = lines.size();
    }
    const int error = error_;
    lock.unlock();
    drain(std::move(lines), error);
}

// The reader of a pipe may be slow or stuck.
void AuditLog::drain(std::string lines, int error) {
    const auto until = Clock::now() + drain_timeout;
    while (error == EAGAIN && Clock::now() < until) {
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
        error = write_out(lines, false);
    }
    if (!lines.empty())
        log::write(log::audit_records_lost, {{"lines", std::ranges::count(lines, '\n')}});
}

int AuditLog::write_out(std::string& lines, bool reopens) {
    if (reopens) {
        const int opened = open_audit_file(path_);
        if (opened < 0) return errno;
        file_ = Descriptor(opened);
    }
    std::size_t done = 0;
    int error = 0;
    while (done < lines.size() && error == 0) {
        const ssize_t count = ::write(file_.get(), lines.data() + done, lines.size() - done);
        if (count > 0) done += static_cast<std::size_t>(count);
        if (count < 0 && errno != EINTR) error = errno;
    }
    lines.erase(0, done);
    return error;
}

bool AuditLog::is_broken() const {
    const std::lock_guard lock(mutex_);
    return is_broken_locked();
}

bool AuditLog::is_broken_locked() const {
    if (path_.empty()) return log::is_jammed();
    return has_failed() || in_flight_bytes_ + waiting_.size() >= audit_queue_bytes;
}

std::vector<Alarm> AuditLog::alarms() const {
    const std::lock_guard lock(mutex_);
    std::vector<Alarm> alarms;
    if (is_broken_locked()) {
        const std::string reason =
            has_failed() ? std::generic_category().message(error_) : "the output is blocked";
        alarms.push_back(
            make_alarm(AlarmCode::audit_unwritable,
                       {{"destination", path_.empty() ? "the log" : path_}, {"reason", reason}}));
    }
    if (lost_ != 0 && Clock::now() - lost_at_ < loss_alarm_duration) {
        alarms.push_back(make_alarm(AlarmCode::audit_records_lost, {{"count", lost_}}));
    }
    return alarms;
}

}  // namespace gavel::daemon
