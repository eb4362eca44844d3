#pragma once

#include <sys/types.h>
#include <sys/un.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <cstddef>
#include <memory>
#include <string>
#include <system_error>

#include "base/address.h"
#include "base/result.h"

// Unix sockets, by their paths.
namespace gavel::net {

inline constexpr std::size_t socket_path_bytes_max = sizeof(sockaddr_un::sun_path) - 1;

// Gives a descriptor, and never waits. A listener whose queue is full gives EAGAIN.
Result<int, std::error_code> connect_at(const std::string& path);

// Owns the socket's file. Every user who reaches its folder may connect.
class LocalListener {
public:
    using Acceptor = boost::asio::basic_socket_acceptor<boost::asio::local::stream_protocol,
                                                        boost::asio::io_context::executor_type>;

    // It replaces a socket that a dead process has left, and nothing else.
    static Result<std::unique_ptr<LocalListener>, ConfigError> open(boost::asio::io_context& io,
                                                                    const std::string& path);
    ~LocalListener() { remove_file(); }
    LocalListener(const LocalListener&) = delete;
    LocalListener& operator=(const LocalListener&) = delete;

    Acceptor& acceptor() { return acceptor_; }
    void close();

private:
    explicit LocalListener(boost::asio::io_context& io) : acceptor_(io) {}
    void remove_file();

    Acceptor acceptor_;
    std::string path_{};  // Empty: it has no file.
    dev_t device_{};
    ino_t inode_{};
};

}  // namespace gavel::net
