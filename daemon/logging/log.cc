#include "daemon/logging/log.h"

#include <poll.h>
#include <sys/stat.h>
#include <sys/uio.h>
#define SD_JOURNAL_SUPPRESS_LOCATION  // Ours would always be this file.
#include <systemd/sd-journal.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <cstdlib>
#include <deque>
#include <iterator>
#include <mutex>
#include <thread>
#include <utility>

#include "base/thread_name.h"
#include "tls/token.h"

namespace gavel::daemon::log {
namespace {

constexpr std::array<std::string_view, 4> level_names{"debug", "info", "warning", "error"};
constexpr std::array<std::string_view, 3> format_names{"text", "json", "journal"};
constexpr std::size_t queued_lines_max = 4'096;
constexpr std::chrono::milliseconds retry_interval{250};

// A line as it is written: one element, or for the journal its fields.
using Rendered = std::vector<std::string>;

Rendered render(Format format, const Line& line) {
    switch (format) {
        case Format::text:
            return {render_text(line) + '\n'};
        case Format::json:
            return {render_json(line) + '\n'};
        case Format::journal:
            return render_journal(line);
    }
    return {};
}

bool write_to_stderr(std::string_view text) {
    while (!text.empty()) {
        const ssize_t written = ::write(STDERR_FILENO, text.data(), text.size());
        if (written < 0 && errno == EINTR) continue;
        if (written < 0 && errno == EAGAIN) {  // Whoever shares the pipe may have made it so.
            pollfd writable{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
            ::poll(&writable, 1, -1);
            continue;
        }
        if (written <= 0) return false;
        text.remove_prefix(static_cast<std::size_t>(written));
    }
    return true;
}

std::atomic<bool> has_lost_last_line{false};

bool write_to_journal(Rendered& line) {
    // sd_journal_sendv() reports success if there is no journal.
    if (::access("/run/systemd/journal/socket", F_OK) != 0) return false;
    std::vector<iovec> fields;
    fields.reserve(line.size());
    for (auto& field : line) fields.push_back({field.data(), field.size()});
    return sd_journal_sendv(fields.data(), static_cast<int>(fields.size())) >= 0;
}

// What the journal does not take goes to standard error. Its first field is MESSAGE.
void write_out(Format format, Rendered& line) {
    const std::string& first = line.front();
    has_lost_last_line =
        format == Format::journal
            ? !write_to_journal(line) && !write_to_stderr(first.substr(first.find('=') + 1) + '\n')
            : !write_to_stderr(first);
}

struct QueuedLine {
    Rendered rendered{};
    bool is_retried{};  // It stays in the queue until it is written.
};

class Writer {
public:
    void start(Format format) {
        stop();
        format_ = format;
        running_ = true;
        thread_ = std::thread([this] {
            set_thread_name("gaveld-diary");
            run();
        });
    }

    void set_format(Format format) { format_ = format; }
    Format format() const { return format_; }

    void stop() {
        {
            const std::lock_guard lock(mutex_);
            if (!running_) return;
            running_ = false;
        }
        wake_.notify_one();
        thread_.join();
    }

    bool is_full() {
        const std::lock_guard lock(mutex_);
        return queue_.size() >= queued_lines_max;
    }

    bool take(const Line& line, std::size_t room = queued_lines_max, bool is_retried = false) {
        Rendered rendered = render(format_, line);
        {
            const std::lock_guard lock(mutex_);
            if (running_) {
                if (queue_.size() >= room) {
                    ++dropped_;
                    return false;
                }
                queue_.push_back({std::exchange(rendered, {}), is_retried});
                if (queue_.size() > 1) return true;  // The writer is awake.
            }
        }
        rendered.empty() ? wake_.notify_one() : write_out(format_, rendered);
        return true;
    }

private:
    void run() {
        std::unique_lock lock(mutex_);
        while (running_ || !queue_.empty()) {
            wake_.wait(lock, [this] { return !running_ || !queue_.empty(); });
            std::deque<QueuedLine> lines = std::exchange(queue_, {});
            std::uint64_t dropped = std::exchange(dropped_, 0);
            lock.unlock();
            std::deque<QueuedLine> unwritten;
            for (auto& line : lines) {
                if (unwritten.empty()) write_out(format_, line.rendered);
                if (!has_lost_last_line) continue;
                if (line.is_retried) {
                    unwritten.push_back(std::move(line));
                } else {
                    ++dropped;
                }
            }
            if (dropped > 0 && !has_lost_last_line) say_dropped(dropped);
            lock.lock();
            if (has_lost_last_line) dropped_ += dropped;
            if (unwritten.empty() || !running_) continue;
            queue_.insert(queue_.begin(), std::move_iterator(unwritten.begin()),
                          std::move_iterator(unwritten.end()));
            wake_.wait_for(lock, retry_interval, [this] { return !running_; });
        }
    }

    void say_dropped(std::uint64_t count) {
        const std::array fields{Field("lines", count), Field("event", log_lines_dropped.name)};
        Rendered line = render(format_, {std::chrono::system_clock::now(), log_lines_dropped.level,
                                         log_lines_dropped.message, fields});
        write_out(format_, line);
    }

    std::atomic<Format> format_{Format::text};
    std::mutex mutex_{};
    std::condition_variable wake_{};
    std::deque<QueuedLine> queue_{};
    std::uint64_t dropped_ = 0;
    bool running_ = false;
    std::thread thread_{};
};

Writer& writer() {
    // Never destroyed: another thread may log while the process exits.
    static auto* const the_writer = new Writer;
    return *the_writer;
}

std::atomic<Level> lowest{Level::info};

bool stderr_is_journal() {
    const char* stream = std::getenv("JOURNAL_STREAM");
    struct stat there {};
    if (stream == nullptr || fstat(STDERR_FILENO, &there) != 0) return false;
    return std::to_string(there.st_dev) + ':' + std::to_string(there.st_ino) == stream;
}

}  // namespace

std::string_view to_string(Level level) { return level_names.at(static_cast<std::size_t>(level)); }

std::string_view to_string(Format format) {
    return format_names.at(static_cast<std::size_t>(format));
}

void write_at(Level at, const Event& event, Fields fields) {
    if (at < lowest.load(std::memory_order_relaxed)) return;
    // A field may quote whatever a client sent.
    for (Field& field : fields) field.value = tls::redact_for_log(std::move(field.value));
    fields.emplace_back("event", event.name);
    writer().take({std::chrono::system_clock::now(), at, event.message, fields});
}

void write(const Event& event, Fields fields) { write_at(event.level, event, std::move(fields)); }

bool add_at_any_level(const Line& line, bool yields) {
    return writer().take(line, yields ? queued_lines_max / 2 : queued_lines_max * 2, !yields);
}

bool is_jammed() { return writer().is_full() || has_lost_last_line; }

void set_format(Format format) { writer().set_format(format); }
Format format() { return writer().format(); }
void set_level(Level level) { lowest = level; }
Level level() { return lowest; }

Format format_for_stderr() {
    if (stderr_is_journal()) return Format::journal;
    return isatty(STDERR_FILENO) == 1 ? Format::text : Format::json;
}

void start(Format format, Level level) {
    set_level(level);
    writer().start(format);
}

void stop() { writer().stop(); }

}  // namespace gavel::daemon::log
