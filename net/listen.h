#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <vector>

#include "base/address.h"
#include "base/result.h"

namespace gavel::net {

using Acceptor = boost::asio::basic_socket_acceptor<boost::asio::ip::tcp,
                                                    boost::asio::io_context::executor_type>;

struct Listeners {
    std::vector<Acceptor> acceptors{};  // There is at least one.
    std::uint16_t port{};
};

// Listens on all these IP addresses, including those that this machine does not have yet. They
// share one port; port 0 picks a free one.
Result<Listeners, ConfigError> listen_on(boost::asio::io_context& io,
                                         const std::vector<Address>& addresses);

// Returns whether this machine currently has the IP address.
bool is_local_address(const Address& address);

}  // namespace gavel::net
