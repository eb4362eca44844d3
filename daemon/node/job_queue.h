#pragma once

#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <utility>

namespace gavel::daemon {

// A thread that runs jobs in order. Its owner starts the next job when it has learned of the end of
// the last one, so nothing queues up here.
class Writer {
public:
    // Where processors are few, long work leaves more of them to the threads that serve clients.
    enum class Priority : bool { normal, low };

    explicit Writer(const char* name, Priority priority = Priority::normal);
    ~Writer() { pool_.join(); }  // Waits for the job in progress.

    void start(std::function<void()> job);

private:
    boost::asio::thread_pool pool_{1};
};

// Runs jobs in order on one thread of its own. Owned by Disk and used only on the core thread.
class JobQueue {
public:
    using Post = std::function<void(std::function<void()>)>;  // Posts to the core thread.

    JobQueue(const char* thread_name, Post post) : post_(std::move(post)), thread_(thread_name) {}

    // `done` is called on the core thread. The queue has no limit, so a caller waits for that
    // before it adds its next job.
    void run(std::function<void()> job, std::function<void()> done);

    bool is_idle() const { return !is_busy_ && waiting_.empty(); }
    bool is_busy_since(std::chrono::steady_clock::time_point time) const {
        return is_busy_ && began_at_ <= time;
    }

private:
    struct Waiting {
        std::function<void()> job{};
        std::function<void()> done{};
    };

    void start_next();

    Post post_;
    std::deque<Waiting> waiting_;
    bool is_busy_ = false;
    std::chrono::steady_clock::time_point began_at_{};
    Writer thread_;  // It is last, so that it ends before anything that its job uses.
};

}  // namespace gavel::daemon
