#include "bench/grpc.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <charconv>
#include <cstring>
#include <utility>

#include "base/invariant.h"
#include "bench/http.h"

namespace gavel::bench {

namespace {

// Each gRPC message starts with a compression flag and a big-endian length of four bytes.
constexpr std::size_t grpc_prefix_bytes = 5;
// The window is large enough that flow control never slows the server.
constexpr std::int32_t http2_window_bytes = 16 << 20;

std::string_view as_text(const std::uint8_t* bytes, std::size_t size) {
    return {reinterpret_cast<const char*>(bytes), size};
}

// nghttp2 copies the field, and does not write through these pointers.
nghttp2_nv http2_field(std::string_view name, std::string_view value) {
    const auto pointer = [](std::string_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {pointer(name), pointer(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::optional<std::string_view> take_grpc_message(std::string_view& bytes) {
    if (bytes.size() < grpc_prefix_bytes) return std::nullopt;
    std::size_t size = 0;
    for (const char byte : bytes.substr(1, 4)) size = size << 8U | static_cast<unsigned char>(byte);
    if (bytes.size() - grpc_prefix_bytes < size) return std::nullopt;
    const std::string_view message = bytes.substr(grpc_prefix_bytes, size);
    bytes.remove_prefix(grpc_prefix_bytes + size);
    return message;
}

}  // namespace

// These only record what has arrived, because nghttp2 must not be re-entered from a callback.
struct GrpcConnection::Callbacks {
    static GrpcConnection& owner(void* pointer) { return *static_cast<GrpcConnection*>(pointer); }

    static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                         std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                         std::uint8_t, void* pointer) {
        GrpcConnection& self = owner(pointer);
        if (frame->hd.stream_id != self.stream_id_) return 0;
        if (as_text(name, name_size) != "grpc-status") return 0;
        const std::string_view text = as_text(value, value_size);
        int status = 2;  // Status 2 is UNKNOWN.
        std::from_chars(text.data(), text.data() + text.size(), status);
        self.status_ = status;
        self.has_ended_ = true;
        return 0;
    }

    static int on_data(nghttp2_session*, std::uint8_t, std::int32_t stream_id,
                       const std::uint8_t* data, std::size_t size, void* pointer) {
        GrpcConnection& self = owner(pointer);
        if (stream_id == self.stream_id_) self.undelivered_.append(as_text(data, size));
        return 0;
    }

    static int on_stream_close(nghttp2_session*, std::int32_t stream_id, std::uint32_t,
                               void* pointer) {
        GrpcConnection& self = owner(pointer);
        if (stream_id == self.stream_id_) self.has_ended_ = true;
        return 0;
    }

    static ssize_t read_request(nghttp2_session*, std::int32_t stream_id, std::uint8_t* into,
                                std::size_t capacity, std::uint32_t* flags, nghttp2_data_source*,
                                void* pointer) {
        GrpcConnection& self = owner(pointer);
        if (stream_id != self.stream_id_) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
        const std::size_t size = std::min(capacity, self.unsent_.size());
        std::copy_n(self.unsent_.begin(), size, into);
        self.unsent_.erase(0, size);
        if (self.unsent_.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
        if (self.received_) *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
        return static_cast<ssize_t>(size);
    }

    static nghttp2_session* new_session(GrpcConnection& self) {
        nghttp2_session_callbacks* callbacks = nullptr;
        invariant(nghttp2_session_callbacks_new(&callbacks) == 0, "nghttp2 has memory");
        nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_close);
        nghttp2_session* session = nullptr;
        const int error = nghttp2_session_client_new(&session, callbacks, &self);
        nghttp2_session_callbacks_del(callbacks);
        invariant(error == 0, "nghttp2 has memory");
        return session;
    }
};

GrpcConnection::GrpcConnection(boost::asio::io_context& io)
    : io_(io), connection_(io, *this), session_(nullptr, nghttp2_session_del) {}

void GrpcConnection::open(const Endpoint& endpoint, Opened opened) {
    authority_ = host_of(endpoint);
    opened_ = std::move(opened);
    finished_ = nullptr;
    connection_.open(endpoint);
}

void GrpcConnection::on_open() {
    session_.reset(Callbacks::new_session(*this));
    const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, http2_window_bytes};
    nghttp2_submit_settings(session_.get(), NGHTTP2_FLAG_NONE, &window, 1);
    nghttp2_session_set_local_window_size(session_.get(), NGHTTP2_FLAG_NONE, 0, http2_window_bytes);
    flush();
    std::exchange(opened_, nullptr)(true);
}

void GrpcConnection::on_lost() {
    if (opened_) return std::exchange(opened_, nullptr)(false);
    if (finished_) std::exchange(finished_, nullptr)(std::nullopt, {});
}

void GrpcConnection::call(std::string_view method, std::string_view request, Finished finished) {
    stream(method, request, nullptr, std::move(finished));
}

void GrpcConnection::stream(std::string_view method, std::string_view request, Received received,
                            Finished finished) {
    received_ = std::move(received);
    finished_ = std::move(finished);
    stream_id_ = 0;
    if (connection_.is_open()) start(method, request);
    if (stream_id_ > 0) return flush();
    boost::asio::post(io_, [this] { on_lost(); });
}

void GrpcConnection::start(std::string_view method, std::string_view request) {
    undelivered_.clear();
    status_.reset();
    has_ended_ = false;
    unsent_.assign(1, '\0');
    for (const unsigned shift : {24U, 16U, 8U, 0U}) {
        unsent_ += static_cast<char>(request.size() >> shift);
    }
    unsent_.append(request);

    const std::array fields{http2_field(":method", "POST"),
                            http2_field(":scheme", "http"),
                            http2_field(":path", method),
                            http2_field(":authority", authority_),
                            http2_field("content-type", "application/grpc"),
                            http2_field("te", "trailers")};
    const nghttp2_data_provider body{{}, Callbacks::read_request};
    stream_id_ = nghttp2_submit_request(session_.get(), nullptr, fields.data(), fields.size(),
                                        &body, nullptr);
}

std::size_t GrpcConnection::on_bytes(std::string_view bytes) {
    const auto* data = reinterpret_cast<const std::uint8_t*>(bytes.data());
    if (nghttp2_session_mem_recv(session_.get(), data, bytes.size()) < 0) {
        close();
        on_lost();
        return bytes.size();
    }
    deliver();
    flush();
    return bytes.size();
}

void GrpcConnection::deliver() {
    if (!finished_) return;
    if (received_) {
        std::string_view rest = undelivered_;
        while (const auto message = take_grpc_message(rest)) received_(*message);
        undelivered_.erase(0, undelivered_.size() - rest.size());
    }
    if (!has_ended_) return;
    // The callback may start the next call, which reuses the buffer.
    const std::string response = std::exchange(undelivered_, {});
    std::string_view rest = response;
    std::exchange(finished_, nullptr)(status_, take_grpc_message(rest).value_or(""));
}

// All pending frames leave in one system call.
void GrpcConnection::flush() {
    output_.clear();
    const std::uint8_t* data = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_.get(), &data)) > 0;) {
        output_.append(as_text(data, static_cast<std::size_t>(size)));
    }
    if (!output_.empty()) connection_.send(output_);
}

}  // namespace gavel::bench
