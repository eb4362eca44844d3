#include "daemon/config/consul_settings.h"

#include "api/durations.h"
#include "net/local_socket.h"

namespace gavel::daemon {
namespace {

// Consul's own configuration spells the address as unix://PATH.
std::optional<std::string> set_consul_socket(Options& options, std::string_view address) {
    const auto path = address.substr(address.starts_with("unix://") ? 7 : 5);
    if (!path.starts_with('/') || path.size() > net::socket_path_bytes_max ||
        path.find('\0') != std::string_view::npos) {
        return "expected unix: followed by an absolute path of up to " +
               std::to_string(net::socket_path_bytes_max) + " bytes";
    }
    options.consul_socket = path;
    return std::nullopt;
}

std::string show_consul_listen(const Options& options) {
    if (!options.consul_socket.empty()) return "unix:" + options.consul_socket;
    return options.consul_listen ? to_string(*options.consul_listen) : "";
}

std::optional<std::string> set_consul_listen(Options& options, const std::string& text) {
    options.consul_listen.reset();
    options.consul_socket.clear();
    if (text.empty()) return std::nullopt;
    if (text.starts_with("unix:") && !parse_address(text)) return set_consul_socket(options, text);
    const auto address = parse_address(text);
    if (!address) return address.error().what;
    options.consul_listen = *address;
    return std::nullopt;
}

std::optional<std::string> set_consul_datacenter(Options& options, const std::string& text) {
    constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz0123456789-_";
    if (text.empty() || text.size() > 64 || text.find_first_not_of(letters) != std::string::npos)
        return "expected 1 to 64 characters from a-z, 0-9, '-' and '_'";
    options.http.consul.datacenter = text;
    return std::nullopt;
}

std::optional<std::string> set_consul_ttl_min(Options& options, const std::string& text) {
    using std::chrono::seconds;
    const auto ttl = api::parse_duration(text);
    if (!ttl || *ttl < seconds(1) || *ttl > seconds(3'600) || ttl->count() % 1'000 != 0)
        return "expected whole seconds from 1s to 1h";
    options.http.consul.session_ttl_min = std::chrono::floor<seconds>(*ttl);
    return std::nullopt;
}

}  // namespace

std::vector<Setting> consul_settings() {
    return {
        {"consul-listen", "HOST:PORT",
         "Address for the Consul-compatible API, such as 127.0.0.1:8500, or unix:PATH for a Unix "
         "socket. Default: disabled.",
         set_consul_listen, show_consul_listen},
        {"consul-datacenter", "NAME",
         "Datacenter name that the Consul-compatible API reports and accepts.",
         set_consul_datacenter, [](const Options& o) { return o.http.consul.datacenter; }},
        {"consul-session-ttl-min", "DURATION",
         "Minimum TTL of sessions created through the Consul-compatible API. Range: 1s to 1h.",
         set_consul_ttl_min,
         [](const Options& o) { return api::format_duration(o.http.consul.session_ttl_min); }},
    };
}

}  // namespace gavel::daemon
