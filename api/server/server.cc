#include "api/server/server.h"

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/socket_base.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <future>
#include <list>
#include <random>
#include <thread>

#include "api/server/worker.h"
#include "base/thread_name.h"
#include "net/sockets.h"

namespace gavel::api {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

// After accept() failed for want of descriptors or memory.
constexpr milliseconds accept_pause{100};

}  // namespace

class Server::Impl {
public:
    Impl(core::Gateway& gateway, ServerOptions options)
        : shared_(std::make_shared<ServerShared>(gateway, std::move(options))) {
        std::random_device entropy;
        for (unsigned i = 0; i < std::max(shared_->options.threads, 1U); ++i) {
            const std::uint64_t seed = std::uint64_t{entropy()} << 32U | entropy();
            workers_.push_back(std::make_shared<Worker>(shared_, seed));
        }
    }
    ~Impl() { stop(milliseconds(0)); }

    Result<std::uint16_t, ConfigError> listen(const std::vector<Address>& addresses,
                                              bool speaks_consul) {
        auto bound = net::listen_on(first().context(), addresses);
        if (!bound) return bound.error();
        for (auto& acceptor : bound->acceptors)
            ports_.emplace_back(std::move(acceptor), speaks_consul);
        return bound->port;
    }

    Result<void, ConfigError> listen_at(const std::string& path, bool speaks_consul) {
        using net::LocalListener;
        auto opened = LocalListener::open(
            first().context(), path,
            speaks_consul ? LocalListener::user_and_group : LocalListener::all_users);
        if (!opened) return opened.error();
        sockets_.emplace_back(std::move(*opened), speaks_consul);
        return {};
    }

    void start() {
        for (auto& [port, speaks_consul] : ports_) {
            const bool is_loopback = port.local_endpoint().address().is_loopback();
            const ConnectionOrigin origin{.kind = is_loopback ? ConnectionOrigin::Kind::loopback
                                                              : ConnectionOrigin::Kind::network,
                                          .speaks_consul = speaks_consul};
            accept(port, pauses_.emplace_back(first().context()), [origin](int) { return origin; });
        }
        for (auto& socket : sockets_) {
            accept(socket.first->acceptor(), pauses_.emplace_back(first().context()),
                   [users = SocketUsers::for_this_process(shared_->options.access.socket_group),
                    speaks_consul = socket.second](int descriptor) {
                       ConnectionOrigin origin = users.origin_of(descriptor);
                       origin.speaks_consul = speaks_consul;
                       return origin;
                   });
        }
        for (auto& worker : workers_) {
            threads_.emplace_back([worker] {
                set_thread_name("gaveld-http");
                worker->run();
            });
        }
    }

    void stop(milliseconds bound) {
        if (std::exchange(stopped_, true)) return;
        if (threads_.empty()) return;
        const auto deadline = steady_clock::now() + bound;
        drain(deadline, &Worker::connections_under_way);
        close_listeners();
        drain(deadline, &Worker::open_connections);
        for (auto& worker : workers_) worker->close_all();
        for (auto& worker : workers_) worker->finish();
        for (auto& thread : threads_) thread.join();
    }

private:
    Worker& first() { return *workers_.front(); }

    // Takes turns: connections are many and alike.
    template <class Acceptor, class OriginOf>
    void accept(Acceptor& acceptor, asio::steady_timer& pause, OriginOf origin_of) {
        // A connection taken just before the listener closed may be worked off only after.
        if (!acceptor.is_open()) return;
        auto& worker = *workers_[next_++ % workers_.size()];
        acceptor.async_accept(worker.context(), [this, &acceptor, &pause, &worker, origin_of](
                                                    error_code error, Worker::Socket socket) {
            if (error == asio::error::operation_aborted) return;
            if (error) return accept_later(acceptor, pause, origin_of);
            shared_->metrics.accepted.fetch_add(1, std::memory_order_relaxed);
            const ConnectionOrigin origin = origin_of(socket.native_handle());
            worker.adopt(std::move(socket), origin);
            accept(acceptor, pause, origin_of);
        });
    }

    template <class Acceptor, class OriginOf>
    void accept_later(Acceptor& acceptor, asio::steady_timer& pause, OriginOf origin_of) {
        pause.expires_after(accept_pause);
        pause.async_wait([this, &acceptor, &pause, origin_of](error_code error) {
            if (!error) accept(acceptor, pause, origin_of);
        });
    }

    // On their own thread, and done when this returns.
    void close_listeners() {
        std::promise<void> closed;
        asio::post(first().context(), [&] {
            error_code ignored;
            for (auto& port : ports_) port.first.close(ignored);
            for (auto& socket : sockets_) socket.first->close();
            for (auto& pause : pauses_) pause.cancel();
            closed.set_value();
        });
        closed.get_future().wait();
    }

    // Until none is left of those that `counted` counts.
    void drain(steady_clock::time_point deadline, std::size_t (Worker::*counted)() const) {
        for (auto& worker : workers_) worker->drain();
        const auto any_left = [&] {
            return std::any_of(workers_.begin(), workers_.end(),
                               [&](const auto& worker) { return ((*worker).*counted)() != 0; });
        };
        while (steady_clock::now() < deadline && any_left()) {
            std::this_thread::sleep_for(milliseconds(2));
        }
    }

    std::shared_ptr<ServerShared> shared_;
    std::vector<std::shared_ptr<Worker>> workers_{};
    std::vector<std::pair<net::Acceptor, bool>> ports_{};  // And whether it speaks Consul's API.
    std::vector<std::pair<std::unique_ptr<net::LocalListener>, bool>> sockets_{};  // Likewise.
    std::list<asio::steady_timer> pauses_{};  // One for each listener.
    std::vector<std::thread> threads_{};
    std::size_t next_{};
    bool stopped_{};
};

Server::Server(core::Gateway& gateway, ServerOptions options)
    : impl_(std::make_unique<Impl>(gateway, std::move(options))) {}
Server::~Server() = default;

Result<std::uint16_t, ConfigError> Server::listen(const std::vector<Address>& addresses, Api api) {
    return impl_->listen(addresses, api == Api::consul);
}

Result<void, ConfigError> Server::listen_at(const std::string& path, Api api) {
    return impl_->listen_at(path, api == Api::consul);
}

void Server::start() { impl_->start(); }
void Server::stop(std::chrono::milliseconds bound) { impl_->stop(bound); }

}  // namespace gavel::api
