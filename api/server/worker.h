#pragma once

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "api/access/authorisation.h"
#include "api/access/limits.h"
#include "api/call.h"
#include "api/consul/agent.h"
#include "api/consul/blocking.h"
#include "api/json/schema_book.h"
#include "api/metrics.h"
#include "api/server/connection_origin.h"
#include "api/server/pacing.h"
#include "api/server/timers.h"
#include "api/watch/watch_hub.h"

namespace gavel::api {

// A client's connection, as its worker sees it. On the worker's thread only.
class Connection {
public:
    virtual ~Connection() = default;
    virtual void start() = 0;
    // Ends what has taken too long.
    virtual void sweep(std::chrono::steady_clock::time_point now) = 0;
    // The server stops: ends at once if nothing is under way, else with the present answer.
    virtual void drain() = 0;
    virtual void close() = 0;
};

// What all workers of a server share. Lives as long as the last of them.
struct ServerShared {
    ServerShared(core::Gateway& member, ServerOptions given);

    core::Gateway& gateway;
    ServerOptions options;
    ServerOptions options_for_consul;
    Metrics metrics;
    Places waits;
    Places watches;
    Places backups;
    Places connections;
    Places spare_connections{16};  // For operators at the Unix socket, when all others are taken.
    Budget bodies{options.bodies_bytes_max};
    Budget answers{options.answers_bytes_max};
    SchemaBook schemas;
    RateLimiter rate_limiter;
    consul::Agent agent;
};

// One HTTP thread: its loop, its connections, its watchers. Results of the core thread come in
// through a mailbox that wakes the loop once for as many as have gathered, since a wake-up costs
// the core thread a system call. Changes that come faster than they are handed out gather into one
// batch, and so into one write for each watcher; when they take too much room, what comes next is
// left out, and the watchers that would miss it are cut with their position.
class Worker final : public Mailbox, public std::enable_shared_from_this<Worker> {
public:
    using Socket = boost::asio::basic_stream_socket<boost::asio::generic::stream_protocol,
                                                    boost::asio::io_context::executor_type>;

    Worker(std::shared_ptr<ServerShared> shared, std::uint64_t id_seed);
    ~Worker() override;

    // Runs the loop until finish(); to be called once, on the worker's own thread.
    void run();
    void post(Task task) override { post_task(std::move(task), false); }
    void post_fenced(Task task) override { post_task(std::move(task), true); }
    Timer after(std::chrono::milliseconds delay, Task task) override;
    void in_turn(std::size_t bytes, Task task) override {
        sliced_tasks_.add(bytes, std::move(task));
    }
    void read_with_others(core::ReadOptions options, core::Query query) override;
    void submit_with_others(core::Gateway::Submit&& submit) override;
    // Handed over in one go. With more, the core and the disks would idle while this thread reads.
    static constexpr std::size_t submits_max = 32;

    boost::asio::io_context& context() { return context_; }
    ServerShared& shared() { return *shared_; }
    Services services(const ConnectionOrigin& origin);

    // From any thread.
    void adopt(Socket socket, ConnectionOrigin origin);
    void drain();
    void close_all();
    void finish();
    std::size_t open_connections() const { return open_; }
    // Without those that came after drain().
    std::size_t connections_under_way() const { return open_ - late_count_; }

    // For connections, on the worker's thread.
    void remove(Connection* connection);
    PermitQueue& handshakes() { return handshakes_; }
    bool draining() const { return draining_; }
    // Where many watchers are told in one go, all but the first write in their turn.
    bool may_write_at_once() { return !tells_watchers_ || ++watchers_told_ <= 64; }
    std::string_view date();
    std::string_view fingerprint();             // In hexadecimal; empty until it is known.
    void append_request_id(std::string& onto);  // A new one.

private:
    // A task, or changes of the state when there is none.
    struct Mail {
        Task task{};
        std::vector<statemachine::Ptr<statemachine::Change>> changes{};
        bool cut{};  // Changes behind these were left out, up to the next fenced task.
        bool access_changed{};
    };

    void post_changes(const core::Gateway::Changes& changes);
    void gather(Mail& mail, const core::Gateway::Changes& changes);
    void post_task(Task task, bool is_fenced);
    void wake();
    void take_mail();
    void tell_watchers(const Task& tell);
    void start_sweep();
    std::vector<std::shared_ptr<Connection>> all_connections() const;
    void sweep();
    void arm_timer();

    std::shared_ptr<ServerShared> shared_;
    boost::asio::io_context context_;
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
    SlicedTaskQueue sliced_tasks_{context_};
    // A TLS handshake takes 90 to 240 kB before its client is authenticated.
    PermitQueue handshakes_{shared_->options.handshakes_max};
    std::vector<core::Gateway::Read> reads_{};  // They are about to be handed over when not empty.
    std::vector<core::Gateway::Submit> submits_{};  // Likewise.
    bool tells_watchers_{};
    std::size_t watchers_told_{};
    WatchHub hub_{};
    consul::LargeReadLimiter large_reads_{};
    AuthRefresh auth_refresh_{};
    std::shared_ptr<void> subscription_{};
    std::unordered_map<Connection*, std::shared_ptr<Connection>> connections_{};
    std::unordered_set<Connection*> late_{};  // Came after drain().
    std::atomic<std::size_t> open_{};
    std::atomic<std::size_t> late_count_{};
    boost::asio::steady_timer sweep_timer_;
    boost::asio::steady_timer task_timer_;
    Timers timers_{};
    Timers::Time armed_for_ = Timers::Time::max();
    bool draining_{};
    bool finishing_{};

    std::string date_{};
    std::string fingerprint_{};
    std::int64_t date_second_{};
    std::string id_prefix_{};
    std::uint64_t id_count_{};

    static constexpr std::size_t none = static_cast<std::size_t>(-1);

    std::mutex mutex_{};               // Guards the next four.
    std::vector<Mail> mail_{};         // A wake-up is on its way when not empty.
    std::size_t open_changes_ = none;  // Where in mail_ further changes may be added.
    std::size_t change_bytes_{};       // Of all changes that are not handed out yet.
    bool finished_{};
    std::vector<Mail> taken_{};  // Of the worker's thread; kept for its room.
};

std::shared_ptr<Connection> make_connection(std::shared_ptr<Worker> worker, Worker::Socket socket,
                                            ConnectionOrigin origin, std::shared_ptr<void> place);

}  // namespace gavel::api
