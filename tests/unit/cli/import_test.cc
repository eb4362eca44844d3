#include <gmock/gmock.h>
#include <sys/mman.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <functional>
#include <thread>

#include "cli/import/source.h"
#include "tests/unit/cli/fake_server.h"
#include "tests/unit/cli/run.h"

namespace gavel::cli {
namespace {

namespace asio = boost::asio;
using namespace std::string_literals;
using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;

// Returns the keys as "name=value;", or the error.
std::string summarise(const std::function<SourceKeys()>& read) {
    return test::text_or_failure([&read] {
        std::string text;
        for (const SourceKey& key : read()) text += key.name + '=' + key.value + ';';
        return text;
    });
}

std::string read_with(SourceKeys (*reader)(const std::string&), const std::string& bytes) {
    const int file = ::memfd_create("export", 0);
    EXPECT_EQ(::write(file, bytes.data(), bytes.size()), std::ssize(bytes));
    auto text = summarise([&] { return reader("/proc/self/fd/" + std::to_string(file)); });
    ::close(file);
    return text;
}

std::string from_consul(const std::string& bytes) { return read_with(read_consul_export, bytes); }
std::string from_etcd(const std::string& bytes) { return read_with(read_etcd_export, bytes); }

TEST(ImportExports, ReadsValidExportsIncludingEmptyOnes) {
    EXPECT_EQ(from_consul(R"([{"key":"a","flags":0,"value":"eA=="},{"key":"b"}])"), "a=x;b=;");
    EXPECT_EQ(from_etcd(R"({"header":{},"kvs":[{"key":"YQ==","value":"eA=="}],"count":1})"),
              "a=x;");
    EXPECT_EQ(from_consul("[]"), "");
    EXPECT_EQ(from_etcd(R"({"header":{}})"), "");
    EXPECT_EQ(from_etcd(R"({"header":{},"kvs":[],"count":"0"})"), "");
}

TEST(ImportExports, IdentifiesSnapshotsAndCompressedFilesAndNamesTheExportCommand) {
    EXPECT_THAT(
        from_consul("\x1F\x8B\x08\0\0"s),
        AllOf(HasSubstr("gzip"), HasSubstr("Consul snapshot"), EndsWith("consul kv export")));
    EXPECT_THAT(from_etcd(std::string(16, '\0') + "\xED\xDA\x0C\xED\x02"),
                AllOf(HasSubstr("etcd snapshot"), EndsWith("etcdctl get --prefix '' -w json")));
    EXPECT_THAT(from_consul(std::string(257, '\0') + "ustar\0"s), HasSubstr("tar archive"));
    EXPECT_THAT(from_etcd("\x28\xB5\x2F\xFD"), HasSubstr("zstd"));
    EXPECT_THAT(from_etcd("/key\nvalue\n"),
                AllOf(HasSubstr("not valid JSON"), EndsWith("-w json")));
    EXPECT_THAT(from_consul("\n"), HasSubstr("is empty"));
}

TEST(ImportExports, NamesTheKeyAndTheFieldOfAnInvalidEntry) {
    EXPECT_THAT(from_consul(R"([{"key":"a","value":"plain text"}])"),
                HasSubstr("key 'a': field \"value\" is not valid base64"));
    EXPECT_THAT(from_consul(R"([{"key":"a","value":"eHh4\neA=="}])"),
                HasSubstr("key 'a': field \"value\" contains line breaks"));
    EXPECT_THAT(from_consul(R"([{"key":"a","value":7}])"), HasSubstr("its type is number"));
    EXPECT_THAT(from_consul(R"([{"key":"a","flags":"0"}])"),
                HasSubstr("key 'a': field \"flags\" must be an unsigned integer, not \"0\""));
    EXPECT_THAT(from_consul(R"([{"key":"a"},7])"), HasSubstr("entry 2: field \"key\""));
    EXPECT_THAT(from_etcd(R"({"header":{},"kvs":[{"key":"YQ==","value":"!"}]})"),
                HasSubstr("key 'a': field \"value\" is not valid base64"));
    EXPECT_THAT(from_etcd(R"({"header":{},"kvs":[{"key":"!"}]})"),
                HasSubstr("entry 1: field \"key\" is not valid base64"));
}

TEST(ImportExports, RejectsOtherEtcdResponses) {
    EXPECT_THAT(from_etcd(R"({"header":{},"members":[{"ID":1}]})"), HasSubstr("\"members\""));
    EXPECT_THAT(from_etcd(R"({"header":{},"count":3})"), HasSubstr("--count-only"));
    EXPECT_THAT(from_etcd(R"({"header":{},"kvs":{}})"), HasSubstr("must be an array"));
    EXPECT_THAT(from_etcd(R"({"header":{},"kvs":[],"more":true})"), HasSubstr("--limit"));
    EXPECT_THAT(from_etcd(R"({"header":{},"kvs":[{"key":"YQ=="}],"count":2})"),
                HasSubstr("differs from its count"));
}

// Returns the servers and the chroot, separated by spaces, or the error.
std::string parsed(const std::string& text) {
    return test::text_or_failure([&text] {
        const auto address = parse_zookeeper_address(text);
        std::string servers;
        for (const Address& server : address.servers) servers += to_string(server) + ' ';
        return servers + address.chroot;
    });
}

TEST(ImportZooKeeper, ParsesConnectionStrings) {
    EXPECT_EQ(parsed("zk1:2181,zk2:2182"), "zk1:2181 zk2:2182 ");
    EXPECT_EQ(parsed("zk1:2181/kafka"), "zk1:2181 /kafka");
    EXPECT_EQ(parsed("zk1, [::1]/a,b/c/"), "zk1:2181 [::1]:2181 /a,b/c");
    EXPECT_EQ(parsed("zk1/"), "zk1:2181 ");
    EXPECT_THAT(parsed("zk1,/kafka"), HasSubstr("a host is missing"));
    EXPECT_THAT(parsed("ZK://zk1"), HasSubstr("remove the scheme"));
    EXPECT_THAT(parsed("zk1,zk2:x"), HasSubstr("'zk2:x'"));
}

std::string int32(std::size_t number) {
    std::string bytes;
    for (const unsigned shift : {24U, 16U, 8U, 0U}) bytes += static_cast<char>(number >> shift);
    return bytes;
}

std::string with_length(const std::string& bytes) { return int32(bytes.size()) + bytes; }

// Serves one session, in which /kafka has the single child /kafka/zookeeper with the value "x".
class FakeZooKeeper {
public:
    ~FakeZooKeeper() { thread_.join(); }
    const std::string& address() const { return address_; }

private:
    static std::string reply_to(const std::string& request) {
        const std::string success(16, '\0');
        const auto znode = [&](const std::string& value, std::size_t children) {
            return success + with_length(value) + std::string(56, '\0') + int32(children);
        };
        const bool lists_children = request[7] == 8;
        const std::string path = request.substr(12, request.size() - 13);
        if (path == "/kafka")
            return lists_children ? success + int32(1) + with_length("zookeeper") : znode("", 1);
        if (path == "/kafka/zookeeper") return znode("x", 0);
        return std::string(12, '\0') + "\xFF\xFF\xFF\x9B";  // The error code -101 means "no node".
    }

    void serve() {
        auto socket = acceptor_.accept();
        boost::system::error_code error;
        const auto receive = [&](std::size_t size) {
            std::string bytes(size, '\0');
            asio::read(socket, asio::buffer(bytes), error);
            return bytes;
        };
        for (bool is_handshake = true;; is_handshake = false) {
            const auto size = static_cast<unsigned char>(receive(4)[3]);
            if (error) return;
            const std::string request = receive(size);
            const std::string reply = with_length(is_handshake ? request : reply_to(request));
            asio::write(socket, asio::buffer(reply), error);
        }
    }

    asio::io_context io_;
    asio::ip::tcp::acceptor acceptor_{io_, {asio::ip::address_v4::loopback(), 0}};
    std::string address_ = "127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port());
    std::thread thread_{[this] { serve(); }};
};

TEST(ImportZooKeeper, TriesTheNextServerAndReadsRelativeToTheChroot) {
    FakeZooKeeper server;
    const std::string address =
        test::closed_endpoint().authority() + ',' + server.address() + "/kafka";

    EXPECT_EQ(summarise([&] { return read_zookeeper(address, "/"); }), "/zookeeper=x;");
}

TEST(ImportZooKeeper, RejectsAChrootThatDoesNotExist) {
    FakeZooKeeper server;

    EXPECT_THAT(summarise([&] { return read_zookeeper(server.address() + "/typo", "/"); }),
                HasSubstr("the chroot /typo does not exist"));
}

}  // namespace
}  // namespace gavel::cli
