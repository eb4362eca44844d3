#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "bench/connection.h"

struct nghttp2_session;

namespace gavel::bench {

// Makes gRPC calls on one HTTP/2 connection, one at a time. It is used only on the thread of its
// io_context, which must not run after it is destroyed.
class GrpcConnection final : private Connection::Handler {
public:
    using Opened = std::function<void(bool open)>;
    // `status` is the gRPC status code, or empty if the connection or the stream was lost.
    // `response` is valid only during the callback.
    using Finished = std::function<void(std::optional<int> status, std::string_view response)>;
    using Received = std::function<void(std::string_view response)>;

    explicit GrpcConnection(boost::asio::io_context& io);

    void open(const Endpoint& endpoint, Opened opened);
    void close() { connection_.close(); }

    // `method` is a path such as /etcdserverpb.KV/Put.
    void call(std::string_view method, std::string_view request, Finished finished);
    // Sends one request and leaves the stream open. `received` gets each response.
    void stream(std::string_view method, std::string_view request, Received received,
                Finished finished);

private:
    struct Callbacks;

    void on_open() override;
    std::size_t on_bytes(std::string_view bytes) override;
    void on_lost() override;

    void start(std::string_view method, std::string_view request);
    void deliver();
    void flush();

    boost::asio::io_context& io_;
    Connection connection_;
    std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> session_;
    std::string authority_;
    std::string output_;
    Opened opened_;

    // These members describe the current call.
    std::int32_t stream_id_{};
    std::string unsent_;
    std::string undelivered_;
    std::optional<int> status_;
    bool has_ended_{};
    Received received_;
    Finished finished_;
};

}  // namespace gavel::bench
