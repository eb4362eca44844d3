#pragma once

#include <sys/types.h>
#include <sys/un.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <cstddef>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "base/address.h"
#include "base/result.h"

// Opens TCP listeners and Unix sockets.
namespace gavel::net {

using Acceptor = boost::asio::basic_socket_acceptor<boost::asio::ip::tcp,
                                                    boost::asio::io_context::executor_type>;

struct Listeners {
    std::vector<Acceptor> acceptors{};  // There is at least one.
    std::uint16_t port{};
};

// Listens on all these IP addresses, including those that this machine does not have yet. They
// share one port; port 0 picks a free one. [::] stands for all addresses of IPv4 and IPv6.
Result<Listeners, ConfigError> listen_on(boost::asio::io_context& io,
                                         const std::vector<Address>& addresses);

// Returns whether this machine currently has the IP address.
bool is_local_address(const Address& address);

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
