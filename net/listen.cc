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
    // The option also applies to IPv6. If it is rejected, bind() reports any resulting error.
    const int free_bind = may_be_absent ? 1 : 0;
    ::setsockopt(acceptor.native_handle(), IPPROTO_IP, IP_FREEBIND, &free_bind, sizeof free_bind);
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
        // A name may have an IPv6 address that lacks its zone, or this machine may have no IPv6.
        if (error && !is_local_address(address)) continue;
        if (error) return failure;
        listeners.port = acceptor.local_endpoint().port();
        listeners.acceptors.push_back(std::move(acceptor));
    }
    if (listeners.acceptors.empty()) return failure;
    return listeners;
}

bool is_local_address(const Address& address) {
    boost::asio::io_context io(1);
    Acceptor acceptor(io);
    return !bind_to(acceptor, {address.host, 0}, false);
}

}  // namespace gavel::net
