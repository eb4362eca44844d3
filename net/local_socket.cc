#include "net/local_socket.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace gavel::net {
namespace {

std::error_code last_error() { return {errno, std::generic_category()}; }

// Returns why the path cannot be used, or an empty string if it is free now.
std::string remove_stale_socket(const std::string& path) {
    struct stat found {};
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

    struct stat created {};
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
    struct stat found {};
    if (path.empty() || ::lstat(path.c_str(), &found) != 0) return;
    if (found.st_dev == device_ && found.st_ino == inode_) ::unlink(path.c_str());
}

}  // namespace gavel::net
