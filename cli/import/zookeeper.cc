// ZooKeeper has no export, so this file reads its tree through its own protocol, with a session,
// getData and getChildren. Numbers are big-endian, and each string and message has a length prefix.
#include <algorithm>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <optional>
#include <utility>

#include "base/address.h"
#include "cli/import/source.h"
#include "net/dial.h"

namespace gavel::cli {
namespace {

void append_int32(std::string& out, std::size_t number) {
    for (const unsigned shift : {24U, 16U, 8U, 0U}) out += static_cast<char>(number >> shift);
}

// Reads the fields of one message. Fields beyond its end are empty.
class ZooMessage {
public:
    explicit ZooMessage(std::string bytes) : bytes_(std::move(bytes)) {}

    std::string take(std::size_t size) {
        is_complete_ = is_complete_ && size <= bytes_.size() - at_;
        return is_complete_ ? bytes_.substr(std::exchange(at_, at_ + size), size) : "";
    }
    std::int32_t int32() {
        std::uint32_t number = 0;
        for (const char byte : take(4)) number = number << 8U | static_cast<unsigned char>(byte);
        return static_cast<std::int32_t>(number);
    }
    // A length of -1 means null.
    std::string text() { return take(static_cast<std::size_t>(std::max(int32(), 0))); }
    bool is_complete() const { return is_complete_; }

private:
    std::string bytes_;
    std::size_t at_{};
    bool is_complete_ = true;
};

class ZooSession {
public:
    explicit ZooSession(std::string chroot) : chroot_(std::move(chroot)) {}

    // After open() or request(), failure() is non-empty if the session is no longer usable.
    void open(const Address& address) {
        const auto dialling =
            net::dial(io_, {.addresses = {address}}, [this](net::DialResult dialled) {
                dialled ? void(socket_ = std::move(dialled->socket))
                        : void(failure_ = dialled.error().why);
            });
        io_.run();
        std::string hello(12, '\0');  // These are the protocol version and the last seen zxid.
        append_int32(hello, 30'000);  // This is the session timeout.
        hello.append(8, '\0');        // The session ID is zero for a new session.
        append_int32(hello, 16);
        hello.append(17, '\0');  // The password is empty, and the server must have a quorum.
        exchange(hello);
    }

    static constexpr std::size_t get_data = 4;
    static constexpr std::size_t get_children = 8;
    static constexpr std::int32_t no_node = -101;
    static constexpr std::int32_t no_auth = -102;

    // Returns ZooKeeper's error code, which is 0 on success, and the rest of the response.
    std::pair<std::int32_t, ZooMessage> request(std::size_t operation,
                                                const std::string& relative) {
        const std::string path = relative == "/" && !chroot_.empty() ? chroot_ : chroot_ + relative;
        std::string message;
        for (const std::size_t number : {++requests_, operation, path.size()})
            append_int32(message, number);
        // The last byte means that no watch is set.
        ZooMessage response = exchange(message + path + '\0');
        response.take(12);
        const std::int32_t error = response.int32();
        if (error != 0 && error != no_node && error != no_auth)
            fail("error " + std::to_string(error) + " while reading " + path);
        return {error, std::move(response)};
    }

    void fail(std::string why) {
        if (failure_.empty()) failure_ = std::move(why);
    }
    const std::string& failure() const { return failure_; }

private:
    static constexpr std::int32_t message_bytes_max = 64 << 20;

    ZooMessage exchange(const std::string& message) {
        std::string bytes;
        append_int32(bytes, message.size());
        bytes += message;
        await([&](auto done) {
            boost::asio::async_write(socket_, boost::asio::buffer(bytes), done);
        });
        const auto receive = [&](std::int32_t size) {
            bytes.assign(static_cast<std::size_t>(size), '\0');
            await([&](auto done) {
                boost::asio::async_read(socket_, boost::asio::buffer(bytes), done);
            });
            return ZooMessage(failure_.empty() ? bytes : "");
        };
        const std::int32_t size = receive(4).int32();
        if (size < 0 || size > message_bytes_max)
            fail("the server does not use the ZooKeeper protocol");
        return receive(failure_.empty() ? size : 0);
    }

    template <class Begin>
    void await(Begin begin) {
        if (!failure_.empty()) return;
        std::optional<boost::system::error_code> outcome;
        begin([&outcome](boost::system::error_code error, std::size_t) { outcome = error; });
        io_.restart();
        io_.run_for(std::chrono::seconds(10));
        if (outcome && *outcome) fail("the connection was closed: " + outcome->message());
        if (outcome) return;
        fail("no response within 10 s");
        socket_.close();
        io_.run();
    }

    std::string chroot_;
    boost::asio::io_context io_{1};
    boost::asio::ip::tcp::socket socket_{io_};
    std::size_t requests_{};
    std::string failure_;
};

// Adds the znode to `keys`, and returns the paths of its children.
std::vector<std::string> read_znode(ZooSession& session, const std::string& path,
                                    std::vector<SourceKey>& keys) {
    auto [error, data] = session.request(ZooSession::get_data, path);
    if (error == ZooSession::no_auth) keys.push_back({.name = path, .is_denied = true});
    if (error != 0) return {};
    SourceKey key{.name = path, .value = data.text()};
    data.take(44);  // This skips zxids, times and versions.
    key.is_ephemeral = data.take(8) != std::string(8, '\0');
    data.take(4);
    const bool has_children = data.int32() > 0;
    if (!data.is_complete()) session.fail("the response is truncated");
    if (!key.value.empty() || (!has_children && path != "/")) keys.push_back(std::move(key));

    std::vector<std::string> children;
    if (!has_children) return children;
    auto [list_error, listed] = session.request(ZooSession::get_children, path);
    if (list_error == ZooSession::no_auth) keys.push_back({.name = path + "/*", .is_denied = true});
    if (list_error != 0) return children;
    for (std::int32_t left = listed.int32(); left > 0 && listed.is_complete(); --left)
        children.push_back((path == "/" ? path : path + '/') + listed.text());
    if (!listed.is_complete()) session.fail("the response is truncated");
    return children;
}

SourceKeys read_tree(ZooSession& session, const std::string& chroot, const std::string& root) {
    if (!chroot.empty() && session.request(ZooSession::get_data, "/").first == ZooSession::no_node)
        session.fail("the chroot " + chroot + " does not exist");
    std::vector<SourceKey> keys;
    std::vector<std::string> paths{root};
    while (!paths.empty() && session.failure().empty()) {
        const std::string path = std::move(paths.back());
        paths.pop_back();
        for (std::string& child : read_znode(session, path, keys)) {
            if (chroot + child != "/zookeeper") paths.push_back(std::move(child));
        }
    }
    if (!session.failure().empty()) return Complaint{session.failure()};
    return keys;
}

}  // namespace

Result<ZooKeeperAddress, Complaint> parse_zookeeper_address(const std::string& text) {
    if (text.find("://") != std::string::npos)
        return Complaint{"'" + text + "' is not a ZooKeeper connection string: remove the scheme"};
    const std::size_t slash = std::min(text.find('/'), text.size());
    ZooKeeperAddress address{.chroot = text.substr(slash)};
    while (address.chroot.ends_with('/')) address.chroot.pop_back();
    for (std::size_t begin = 0; begin <= slash;) {
        const std::size_t end = std::min(text.find(',', begin), slash);
        std::string server = text.substr(begin, end - begin);
        server.erase(0, server.find_first_not_of(' '));
        server.erase(server.find_last_not_of(' ') + 1);
        if (server.empty())
            return Complaint{"'" + text +
                             "' is not a ZooKeeper connection string: a host is missing"};
        if (server.find(':') == std::string::npos || server.ends_with(']')) server += ":2181";
        const auto parsed = parse_address(server);
        if (!parsed) return Complaint{parsed.error().what};
        address.servers.push_back(*parsed);
        begin = end + 1;
    }
    return address;
}

SourceKeys read_zookeeper(const std::string& address, const std::string& root) {
    const auto parsed = parse_zookeeper_address(address);
    if (!parsed) return parsed.error();
    std::string errors;
    for (const Address& server : parsed->servers) {
        const std::string subject = "ZooKeeper at " + to_string(server) + ": ";
        ZooSession session(parsed->chroot);
        session.open(server);
        if (!session.failure().empty()) {
            errors += (errors.empty() ? "" : "; ") + subject + session.failure();
            continue;
        }
        auto keys = read_tree(session, parsed->chroot, root);
        if (!keys) return Complaint{subject + keys.error().text};
        return keys;
    }
    return Complaint{errors};
}

}  // namespace gavel::cli
