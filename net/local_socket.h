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

// This file connects to and listens on Unix sockets.
namespace gavel::net {

inline constexpr std::size_t socket_path_bytes_max = sizeof(sockaddr_un::sun_path) - 1;

// Returns a connected descriptor without blocking. The error is EAGAIN if the listener's queue is
// full.
Result<int, std::error_code> connect_at(const std::string& path);

// Listens on a Unix socket and owns its file. The mode of that file decides who may connect.
// It is used only on the thread that runs its io_context.
class LocalListener {
public:
    using Acceptor = boost::asio::basic_socket_acceptor<boost::asio::local::stream_protocol,
                                                        boost::asio::io_context::executor_type>;

    static constexpr mode_t all_users = 0666;
    static constexpr mode_t user_and_group = 0660;

    // Replaces a stale socket that a dead process left at `path`, but no other file.
    static Result<std::unique_ptr<LocalListener>, ConfigError> open(boost::asio::io_context& io,
                                                                    const std::string& path,
                                                                    mode_t mode = all_users);
    ~LocalListener() { remove_file(); }
    LocalListener(const LocalListener&) = delete;
    LocalListener& operator=(const LocalListener&) = delete;

    Acceptor& acceptor() { return acceptor_; }
    void close();

private:
    explicit LocalListener(boost::asio::io_context& io) : acceptor_(io) {}
    void remove_file();

    Acceptor acceptor_;
    std::string path_{};  // It is empty if the listener owns no file.
    dev_t device_{};
    ino_t inode_{};
};

}  // namespace gavel::net
