#include "net/listen.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <utility>

namespace gavel::net {
namespace {

boost::system::error_code bind_to(Acceptor& acceptor, const Address& address, bool may_be_absent) {
    boost::system::error_code error;
    const Acceptor::endpoint_type endpoint(boost::asio::ip::make_address(address.host, error),
                                           address.port);
    if (!error) acceptor.open(endpoint.protocol(), error);
    if (!error) acceptor.set_option(Acceptor::reuse_address(true), error);
    if (error) return error;
    // It holds for IPv6, too. Where it is refused, bind() tells what that costs.
    const int frees = may_be_absent ? 1 : 0;
    ::setsockopt(acceptor.native_handle(), IPPROTO_IP, IP_FREEBIND, &frees, sizeof frees);
    acceptor.bind(endpoint, error);
    return error;
}

}  // namespace

Result<Listeners, ConfigError> listen_on(boost::asio::io_context& io,
                                         const std::vector<Address>& addresses) {
    Listeners listeners;
    ConfigError failure{"there is no address to listen on"};
    for (Address address : addresses) {
        if (address.port == 0) address.port = listeners.port;
        Acceptor acceptor(io);
        auto error = bind_to(acceptor, address, true);
        if (!error) acceptor.listen(Acceptor::max_listen_connections, error);
        if (error) failure = {"cannot listen on " + to_string(address) + ": " + error.message()};
        // A name may have an IPv6 address on a machine without IPv6, or one that lacks its zone.
        if (error && !is_here(address)) continue;
        if (error) return failure;
        listeners.port = acceptor.local_endpoint().port();
        listeners.acceptors.push_back(std::move(acceptor));
    }
    if (listeners.acceptors.empty()) return failure;
    return listeners;
}

bool is_here(const Address& address) {
    boost::asio::io_context io(1);
    Acceptor acceptor(io);
    return !bind_to(acceptor, {address.host, 0}, false);
}

}  // namespace gavel::net
