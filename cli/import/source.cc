#include "cli/import/source.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>

#include "base/base64.h"
#include "base/hex.h"
#include "cli/client/endpoint.h"
#include "cli/command_failure.h"
#include "cli/common/json.h"
#include "cli/common/text.h"
#include "cli/files/files.h"
#include "cli/files/input.h"
#include "net/dial.h"
#include "net/http_client.h"
#include "tls/keyring.h"

namespace gavel::cli {
namespace {

using namespace std::string_view_literals;

constexpr std::size_t shown_name_columns = 100;
// The parsed form takes about eight times as much memory.
constexpr std::size_t export_bytes_max = 512U << 20U;

// Describes a binary format that users mistake for an export, and the magic bytes that identify it.
struct BinaryFormat {
    std::size_t offset;
    std::string_view magic;
    std::string_view description;
};

constexpr std::array binary_formats{
    BinaryFormat{0, "\x1F\x8B",
                 "this is a gzip file: either a Consul snapshot, which cannot be imported, or a "
                 "compressed export, which must be decompressed first"},
    BinaryFormat{0, "\x28\xB5\x2F\xFD", "this is a zstd file, which must be decompressed first"},
    BinaryFormat{0, "\xFD\x37zXZ", "this is an xz file, which must be decompressed first"},
    BinaryFormat{0, "BZh", "this is a bzip2 file, which must be decompressed first"},
    BinaryFormat{0, "PK\x03\x04", "this is a zip archive, which must be extracted first"},
    BinaryFormat{0, "ZKSN", "this is a ZooKeeper snapshot, which cannot be imported"},
    BinaryFormat{16, "\xED\xDA\x0C\xED",
                 "this is an etcd snapshot or another bbolt database, which cannot be imported"},
    BinaryFormat{
        257, "ustar\0"sv,
        "this is a tar archive, such as a decompressed Consul snapshot, which cannot be imported"},
    BinaryFormat{257, "ustar  \0"sv, "this is a tar archive, which cannot be imported"},
};

// `command` creates a valid export, and `keys_in` reads the keys of one.
SourceKeys read_export(const std::string& path, const std::string& command,
                       SourceKeys (*keys_in)(const nlohmann::json&)) {
    const std::string subject = input_name(path) + ": ";
    const std::string hint = "; create an export with: " + command;
    std::string text = read_input(path, export_bytes_max);
    const auto format = std::ranges::find_if(binary_formats, [&text](const BinaryFormat& each) {
        return text.size() > each.offset &&
               std::string_view(text).substr(each.offset).starts_with(each.magic);
    });
    if (format != binary_formats.end())
        throw CommandFailure(subject + std::string(format->description) + hint);
    const auto document =
        explained("", hint, [&] { return parse_saved_json(std::move(text), path); });
    if (!document) throw CommandFailure(subject + "the input is empty" + hint);
    return explained(subject, hint, [&] { return keys_in(*document); });
}

// Returns null if the entry lacks the field.
const nlohmann::json* entry_field(const nlohmann::json& entry,
                                  std::initializer_list<const char*> spellings) {
    for (const char* name : spellings) {
        const auto found = entry.find(name);
        if (found != entry.end() && !found->is_null()) return &*found;
    }
    return nullptr;
}

// The owner is a Consul session or an etcd lease.
bool has_owner(const nlohmann::json& entry, const char* name) {
    const auto* owner = entry_field(entry, {name});
    return owner != nullptr && *owner != 0 && *owner != "0" && *owner != nlohmann::json("");
}

// Decodes a base64 field. Exports omit an empty value, so a missing field is valid. `owner` names
// the entry in a message.
std::string decode_field(const nlohmann::json* field, const std::string& owner,
                         const std::string& name) {
    if (field == nullptr) return {};
    const std::string subject = owner + "field \"" + name + "\" ";
    if (!field->is_string())
        throw CommandFailure(subject + "must be a base64 string, but its type is " +
                             (field->is_binary() ? "number" : field->type_name()));
    const auto& text = field->get_ref<const std::string&>();
    if (auto bytes = decode_base64(text)) return *std::move(bytes);
    if (text.find_first_of("\r\n") != std::string::npos)
        throw CommandFailure(subject + "contains line breaks, but must be base64 on a single line");
    throw CommandFailure(subject + "is not valid base64");
}

std::string entry_label(std::size_t index) { return "entry " + std::to_string(index + 1) + ": "; }

std::string key_label(const std::string& key) {
    return "key '" + shorten(printable(key), shown_name_columns) + "': ";
}

SourceKey read_consul_entry(const nlohmann::json& entry, std::size_t index) {
    const auto* key = entry_field(entry, {"key", "Key"});
    if (key == nullptr || !key->is_string())
        throw CommandFailure(entry_label(index) + "field \"key\" is missing or not a string");
    const auto& name = key->get_ref<const std::string&>();
    auto value = decode_field(entry_field(entry, {"value", "Value"}), key_label(name), "value");
    const auto* flags = entry_field(entry, {"flags", "Flags"});
    if (flags != nullptr && !flags->is_number_unsigned()) {
        const std::string found =
            flags->is_primitive() ? write_json(*flags) : std::string("an ") + flags->type_name();
        throw CommandFailure(key_label(name) + "field \"flags\" must be an unsigned integer, not " +
                             shorten(found, shown_name_columns));
    }
    return {.name = name,
            .value = std::move(value),
            .flags = flags != nullptr ? flags->get<std::uint64_t>() : 0,
            .is_ephemeral = has_owner(entry, "Session")};
}

SourceKey read_etcd_entry(const nlohmann::json& entry, std::size_t index) {
    const auto name = decode_field(entry_field(entry, {"key"}), entry_label(index), "key");
    if (name.empty())
        throw CommandFailure(entry_label(index) + "field \"key\" is missing or empty");
    return {.name = name,
            .value = decode_field(entry_field(entry, {"value"}), key_label(name), "value"),
            .is_ephemeral = has_owner(entry, "lease")};
}

SourceKeys read_consul_entries(const nlohmann::json& document) {
    if (!document.is_array()) throw CommandFailure("expected a JSON array of keys");
    SourceKeys keys;
    for (const auto& entry : document) keys.push_back(read_consul_entry(entry, keys.size()));
    return keys;
}

// Every etcdctl response has a header, and an export of no keys has nothing else. This fails
// if a response without keys is not such an export.
void check_empty_etcd_export(const nlohmann::json& document) {
    for (const auto& field : document.items()) {
        const std::string& name = field.key();
        if (name == "header" || name == "kvs" || name == "more") continue;
        if (name != "count") {
            throw CommandFailure(
                "this is the output of a different etcdctl command: it has the field \"" +
                shorten(printable(name), shown_name_columns) + "\" and no keys");
        }
        if (field.value() != 0 && field.value() != "0")
            throw CommandFailure("it has a key count but no keys, as with --count-only");
    }
}

SourceKeys read_etcd_entries(const nlohmann::json& document) {
    if (!document.contains("header"))
        throw CommandFailure("expected a JSON object with the field \"header\"");
    const auto* more = entry_field(document, {"more"});
    if (more != nullptr && *more == true)
        throw CommandFailure("the export was truncated by --limit");
    const auto* entries = entry_field(document, {"kvs"});
    if (entries != nullptr && !entries->is_array())
        throw CommandFailure("field \"kvs\" must be an array");
    if (entries == nullptr || entries->empty()) {
        check_empty_etcd_export(document);
        return {};
    }
    const auto* count = entry_field(document, {"count"});
    const std::string listed = std::to_string(entries->size());
    if (count != nullptr && *count != entries->size() && *count != nlohmann::json(listed))
        throw CommandFailure("the export has " + listed + " keys, which differs from its count");
    SourceKeys keys;
    for (const auto& entry : *entries) keys.push_back(read_etcd_entry(entry, keys.size()));
    return keys;
}

std::string consul_variable(const char* name) {
    const char* value = ::getenv(name);
    return value == nullptr ? "" : value;
}

std::string consul_token() {
    const std::string file = consul_variable("CONSUL_HTTP_TOKEN_FILE");
    auto token = trimmed(file.empty() ? consul_variable("CONSUL_HTTP_TOKEN") : read_input(file));
    if (!std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; }))
        throw CommandFailure("the token for Consul must be one word of printable ASCII characters");
    return token;
}

Result<std::shared_ptr<const tls::Keyring>, ConfigError> consul_keyring() {
    const auto file = [](const char* name) { return tls::File{name, consul_variable(name)}; };
    const auto opened = tls::Keyring::open({.setup = {.certificate = file("CONSUL_CLIENT_CERT"),
                                                      .key = file("CONSUL_CLIENT_KEY"),
                                                      .authorities = file("CONSUL_CACERT"),
                                                      .rules = {.party = tls::Party::server}}});
    if (!opened) return opened.error();
    return std::shared_ptr<const tls::Keyring>(*opened);
}

// Takes the response to GET /v1/acl/token/self. Any further policy or role could deny a prefix.
bool token_reads_all_keys(const net::HttpResponse& response) {
    if (response.status == 401) return response.body.starts_with("ACL support disabled");
    const auto token = parse_json(response.body);
    if (response.status != 200 || !token.is_object()) return false;
    const auto policies = token.value("Policies", nlohmann::json());
    if (!token.value("Roles", nlohmann::json()).empty()) return false;
    if (policies.empty()) return text_of(token, "Type") == "management";
    // These are the built-in policies global-management and builtin/global-read-only.
    return std::all_of(policies.begin(), policies.end(), [](const nlohmann::json& policy) {
        const std::string id = policy.is_object() ? text_of(policy, "ID") : "";
        return id == "00000000-0000-0000-0000-000000000001" ||
               id == "00000000-0000-0000-0000-000000000002";
    });
}

// ZooKeeper has no export, so its tree is read through its own protocol, with a session, getData
// and getChildren. Numbers are big-endian, and each string and message has a length prefix.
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

    void open(const Address& address) {
        std::optional<net::DialResult> outcome;
        const auto dialling =
            net::dial(io_, {.addresses = {address}},
                      [&outcome](net::DialResult result) { outcome.emplace(std::move(result)); });
        io_.run();
        net::DialResult& dialled = outcome.value();
        if (!dialled) throw CommandFailure(dialled.error().why);
        socket_ = std::move(dialled->socket);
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
            throw CommandFailure("error " + std::to_string(error) + " while reading " + path);
        return {error, std::move(response)};
    }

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
            return ZooMessage(bytes);
        };
        const std::int32_t size = receive(4).int32();
        if (size < 0 || size > message_bytes_max)
            throw CommandFailure("the server does not use the ZooKeeper protocol");
        return receive(size);
    }

    template <class Begin>
    void await(Begin begin) {
        std::optional<boost::system::error_code> outcome;
        begin([&outcome](boost::system::error_code error, std::size_t) { outcome = error; });
        io_.restart();
        io_.run_for(std::chrono::seconds(10));
        if (outcome && *outcome)
            throw CommandFailure("the connection was closed: " + outcome->message());
        if (outcome) return;
        socket_.close();
        io_.run();
        throw CommandFailure("no response within 10 s");
    }

    std::string chroot_;
    boost::asio::io_context io_{1};
    boost::asio::ip::tcp::socket socket_{io_};
    std::size_t requests_{};
};

// Adds the znode to `keys`, and returns the paths of its children.
std::vector<std::string> read_znode(ZooSession& session, const std::string& path,
                                    SourceKeys& keys) {
    auto [error, data] = session.request(ZooSession::get_data, path);
    if (error == ZooSession::no_auth) keys.push_back({.name = path, .is_denied = true});
    if (error != 0) return {};
    SourceKey key{.name = path, .value = data.text()};
    data.take(44);  // This skips zxids, times and versions.
    key.is_ephemeral = data.take(8) != std::string(8, '\0');
    data.take(4);
    const bool has_children = data.int32() > 0;
    if (!data.is_complete()) throw CommandFailure("the response is truncated");
    if (!key.value.empty() || (!has_children && path != "/")) keys.push_back(std::move(key));

    std::vector<std::string> children;
    if (!has_children) return children;
    auto [list_error, listed] = session.request(ZooSession::get_children, path);
    if (list_error == ZooSession::no_auth) keys.push_back({.name = path + "/*", .is_denied = true});
    if (list_error != 0) return children;
    for (std::int32_t left = listed.int32(); left > 0 && listed.is_complete(); --left)
        children.push_back((path == "/" ? path : path + '/') + listed.text());
    if (!listed.is_complete()) throw CommandFailure("the response is truncated");
    return children;
}

SourceKeys read_znodes(ZooSession& session, const std::string& chroot, const std::string& root) {
    if (!chroot.empty() && session.request(ZooSession::get_data, "/").first == ZooSession::no_node)
        throw CommandFailure("the chroot " + chroot + " does not exist");
    SourceKeys keys;
    std::vector<std::string> paths{root};
    while (!paths.empty()) {
        const std::string path = std::move(paths.back());
        paths.pop_back();
        for (std::string& child : read_znode(session, path, keys)) {
            if (chroot + child != "/zookeeper") paths.push_back(std::move(child));
        }
    }
    return keys;
}

}  // namespace

SourceKeys read_consul_export(const std::string& path) {
    return read_export(path, "consul kv export", read_consul_entries);
}

SourceKeys read_etcd_export(const std::string& path) {
    return read_export(path, "etcdctl get --prefix '' -w json", read_etcd_entries);
}

// Consul omits the keys that a token may not read, and only some versions report that, and never to
// anonymous clients. So the token is checked too.
Source read_consul_agent(const std::string& url, const std::string& prefix) {
    const auto endpoint = parse_endpoint(url);
    // Without a port, the token would be sent to Gavel's default port.
    if (!endpoint || !url.contains(':' + endpoint->port))
        throw CommandFailure("'" + url +
                             "' is not the URL of a Consul agent, such as http://HOST:8500");
    const auto token = consul_token();

    net::HttpServer server{.address = endpoint->address()};
    if (endpoint->is_secure) server.load_keyring = consul_keyring;
    net::HttpClient client({.body_bytes_max = export_bytes_max, .requires_revision = false});
    const std::string subject = "Consul at " + url + ": ";
    const auto get = [&](const std::string& target) {
        net::HttpRequest request{.target = target, .time_limit = std::chrono::seconds(60)};
        if (!token.empty()) request.headers.emplace_back("X-Consul-Token", token);
        auto response = client.send(server, request);
        if (!response) throw CommandFailure(subject + response.error().message);
        return *std::move(response);
    };
    const auto self = get("/v1/acl/token/self");
    const auto listed = get("/v1/kv/" + percent_encode(prefix) + "?recurse&consistent");
    const bool has_no_keys = listed.status == 404 && listed.body.empty();
    if (listed.status != 200 && !has_no_keys) {
        throw CommandFailure(subject + "status " + std::to_string(listed.status) + ": " +
                             shorten(printable(trimmed(listed.body)), 200));
    }
    const auto document = parse_json(has_no_keys ? std::string_view("[]") : listed.body);
    Source source{explained(subject, "", [&] { return read_consul_entries(document); })};
    if (!token_reads_all_keys(self) ||
        listed.header("x-consul-results-filtered-by-acls") == "true") {
        source.doubt =
            "Consul omits the keys that its ACLs hide; set CONSUL_HTTP_TOKEN to a token that has "
            "only the policy global-management";
    }
    return source;
}

ZooKeeperAddress parse_zookeeper_address(const std::string& text) {
    if (text.contains("://"))
        throw CommandFailure("'" + text +
                             "' is not a ZooKeeper connection string: remove the scheme");
    const std::size_t slash = std::min(text.find('/'), text.size());
    ZooKeeperAddress address{.chroot = text.substr(slash)};
    while (address.chroot.ends_with('/')) address.chroot.pop_back();
    for (const auto entry : absl::StrSplit(text.substr(0, slash), ',')) {
        std::string server = trimmed(std::string(entry));
        if (server.empty())
            throw CommandFailure("'" + text +
                                 "' is not a ZooKeeper connection string: a host is missing");
        if (!server.contains(':') || server.ends_with(']')) server += ":2181";
        const auto parsed = parse_address(server);
        if (!parsed) throw CommandFailure(parsed.error().what);
        address.servers.push_back(*parsed);
    }
    return address;
}

SourceKeys read_zookeeper(const std::string& address, const std::string& root) {
    const auto parsed = parse_zookeeper_address(address);
    std::string errors;
    for (const Address& server : parsed.servers) {
        const std::string subject = "ZooKeeper at " + to_string(server) + ": ";
        ZooSession session(parsed.chroot);
        try {
            session.open(server);
        } catch (const CommandFailure& failure) {
            errors += (errors.empty() ? "" : "; ") + subject + failure.message;
            continue;
        }
        return explained(subject, "", [&] { return read_znodes(session, parsed.chroot, root); });
    }
    throw CommandFailure(errors);
}

}  // namespace gavel::cli
