#include "net/sockets.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/asio/ip/v6_only.hpp>
#include <cerrno>
#include <utility>

namespace gavel::net {
namespace {

boost::system::error_code bind_to(Acceptor& acceptor, const Address& address, bool may_be_absent) {
    boost::system::error_code error;
    const Acceptor::endpoint_type endpoint(boost::asio::ip::make_address(address.host, error),
                                           address.port);
    if (!error) acceptor.open(endpoint.protocol(), error);
    if (!error) acceptor.set_option(Acceptor::reuse_address(true), error);
    if (!error && endpoint.address() == boost::asio::ip::address_v6::any())
        acceptor.set_option(boost::asio::ip::v6_only(true), error);
    if (error) return error;
    // The option also applies to IPv6. If it is rejected, bind() reports any resulting error.
    const int free_bind = may_be_absent ? 1 : 0;
    ::setsockopt(acceptor.native_handle(), IPPROTO_IP, IP_FREEBIND, &free_bind, sizeof free_bind);
    acceptor.bind(endpoint, error);
    return error;
}

// [::] gets one socket for each protocol. It then works whatever net.ipv6.bindv6only says and
// without IPv6, and IPv4 clients keep their usual addresses.
std::vector<Address> with_both_protocols(const std::vector<Address>& addresses) {
    std::vector<Address> all;
    for (const Address& address : addresses) {
        boost::system::error_code error;
        if (boost::asio::ip::make_address(address.host, error) ==
            boost::asio::ip::address_v6::any())
            all.push_back({"0.0.0.0", address.port});
        all.push_back(address);
    }
    return all;
}

std::error_code last_error() { return {errno, std::generic_category()}; }

// Returns why the path cannot be used, or an empty string if it is free now.
std::string remove_stale_socket(const std::string& path) {
    struct stat found{};
    if (::lstat(path.c_str(), &found) != 0) return {};
    if (!S_ISSOCK(found.st_mode)) return "the path exists and is not a socket";
    const auto probe = connect_at(path);
    if (probe) ::close(*probe);
    if (probe || probe.error() == std::errc::resource_unavailable_try_again) {
        return "another process is listening on it";
    }
    // A process that is not allowed to connect cannot tell whether the socket is stale.
    if (probe.error() != std::errc::connection_refused) return probe.error().message();
    return ::unlink(path.c_str()) == 0 ? "" : last_error().message();
}

}  // namespace

Result<Listeners, ConfigError> listen_on(boost::asio::io_context& io,
                                         const std::vector<Address>& addresses) {
    Listeners listeners;
    ConfigError failure{"there is no address to listen on"};
    for (Address address : with_both_protocols(addresses)) {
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

Result<int, std::error_code> connect_at(const std::string& path) {
    if (path.size() > socket_path_bytes_max) return make_error_code(std::errc::filename_too_long);
    const boost::asio::local::stream_protocol::endpoint address(path);
    const int descriptor = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return last_error();
    const auto size = static_cast<socklen_t>(address.size());
    if (::connect(descriptor, address.data(), size) == 0) return descriptor;
    const std::error_code error = last_error();
    ::close(descriptor);
    return error;
}

Result<std::unique_ptr<LocalListener>, ConfigError> LocalListener::open(boost::asio::io_context& io,
                                                                        const std::string& path,
                                                                        mode_t mode) {
    const auto failure = [&](const std::string& why) {
        return ConfigError{"cannot listen on " + path + ": " + why};
    };
    if (path.size() > socket_path_bytes_max) return failure("the path is too long for a socket");
    if (const std::string why = remove_stale_socket(path); !why.empty()) return failure(why);

    std::unique_ptr<LocalListener> listener(new LocalListener(io));
    boost::system::error_code error;
    listener->acceptor_.open({}, error);
    if (!error) listener->acceptor_.bind(path, error);
    if (error == boost::system::errc::no_such_file_or_directory) {
        return failure("its directory does not exist");
    }
    if (error) return failure(error.message());

    struct stat created{};
    if (::lstat(path.c_str(), &created) != 0) return failure(last_error().message());
    listener->path_ = path;
    listener->device_ = created.st_dev;
    listener->inode_ = created.st_ino;
    if (::chmod(path.c_str(), mode) != 0) return failure(last_error().message());
    listener->acceptor_.listen(Acceptor::max_listen_connections, error);
    if (error) return failure(error.message());
    return listener;
}

void LocalListener::close() {
    remove_file();
    boost::system::error_code ignored;
    acceptor_.close(ignored);
}

// The file may have been removed, and another member may have created its own at the same path.
void LocalListener::remove_file() {
    const std::string path = std::exchange(path_, {});
    struct stat found{};
    if (path.empty() || ::lstat(path.c_str(), &found) != 0) return;
    if (found.st_dev == device_ && found.st_ino == inode_) ::unlink(path.c_str());
}

}  // namespace gavel::net
