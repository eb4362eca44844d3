#include "daemon/config/settings.h"

#include <algorithm>
#include <array>

#include "api/durations.h"
#include "api/names.h"
#include "api/server/door.h"
#include "base/append_all.h"
#include "daemon/peers/frame.h"
#include "daemon/startup/bootstrap.h"
#include "net/sockets.h"
#include "persistence/folder.h"
#include "statemachine/limits.h"

namespace gavel::daemon {
namespace {

struct Unit {
    std::string_view name;
    std::uint64_t bytes;
};
constexpr std::array<Unit, 4> units{
    {{"GiB", 1ULL << 30}, {"MiB", 1ULL << 20}, {"KiB", 1ULL << 10}, {"B", 1}}};

std::optional<std::uint64_t> bytes_from(std::string_view text) {
    std::uint64_t unit = 1;
    for (const auto& each : units) {
        if (!text.ends_with(each.name)) continue;
        text.remove_suffix(each.name.size());
        unit = each.bytes;
        break;
    }
    const auto count = parse_integer(text);
    if (!count || *count > (1ULL << 50) / unit) return std::nullopt;
    return *count * unit;
}

std::string show_bytes(std::uint64_t bytes) {
    for (const auto& unit : units) {
        if (bytes >= unit.bytes && bytes % unit.bytes == 0) {
            return std::to_string(bytes / unit.bytes) + std::string(unit.name);
        }
    }
    return "0B";
}

std::optional<std::uint64_t> milliseconds_from(std::string_view text) {
    const auto duration = api::parse_duration(text);
    return duration ? std::optional<std::uint64_t>(duration->count()) : std::nullopt;
}

// The notation of a numeric option.
struct Quantity {
    const char* type;
    const char* noun;
    const char* example;
    std::optional<std::uint64_t> (*parse)(std::string_view);
    std::string (*show)(std::uint64_t);
};
constexpr Quantity as_count{"N", "a number", "", parse_integer<std::uint64_t>,
                            [](std::uint64_t count) { return std::to_string(count); }};
constexpr Quantity as_bytes{"SIZE", "a size", ", such as 64MiB", bytes_from, show_bytes};
constexpr Quantity as_milliseconds{
    "DURATION", "a duration", ", such as 250ms or 2m", milliseconds_from,
    [](std::uint64_t count) { return api::format_duration(std::chrono::milliseconds(count)); }};

// The field is an integer or std::chrono::milliseconds.
template <class Field>
Binding bind_number(Field& field, Quantity quantity, std::uint64_t low, std::uint64_t high) {
    const std::string range = quantity.show(low) + " to " + quantity.show(high);
    const auto set = [=, &field](const std::string& text) -> OptionError {
        const auto number = quantity.parse(text);
        if (!number || *number < low || *number > high)
            return std::string("expected ") + quantity.noun + " from " + range + quantity.example;
        field = static_cast<Field>(*number);
        return std::nullopt;
    };
    const auto show = [&field, quantity] {
        return quantity.show(static_cast<std::uint64_t>(field / Field{1}));
    };
    return {quantity.type, set, show, " Range: " + range + '.'};
}

// The field is an Address, or an optional one.
template <class Field>
Binding bind_address(Field& field) {
    const auto set = [&field](const std::string& text) -> OptionError {
        const auto parsed = parse_address(text);
        if (!parsed) return parsed.error().what;
        field = *parsed;
        return std::nullopt;
    };
    const auto show = [&field] {
        const std::optional<Address>& address = field;
        return address ? to_string(*address) : "";
    };
    return {"HOST:PORT", set, show};
}

OptionError check_member_name(const std::string& text) {
    if (is_member_name(text)) return std::nullopt;
    return "expected 1 to 63 characters from a-z, 0-9 and '-'";
}

OptionError check_cluster_token(const std::string& text) {
    return text.size() <= 256 ? OptionError() : "expected at most 256 bytes";
}

OptionError check_cluster_name(const std::string& text) {
    if (text.size() <= 64 && !api::check_label(text)) return std::nullopt;
    return "expected one line of at most 64 bytes of UTF-8";
}

OptionError check_datacenter(const std::string& text) {
    constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz0123456789-_";
    if (text.empty() || text.size() > 64 || text.find_first_not_of(letters) != std::string::npos)
        return "expected 1 to 64 characters from a-z, 0-9, '-' and '_'";
    return std::nullopt;
}

bool is_host_name(const std::string& name) { return parse_address(name + ":1").has_value(); }

// `lead` is the part of the expected form that precedes the path.
OptionError check_socket_path(std::string_view path, const std::string& lead) {
    if (path.starts_with('/') && path.size() <= net::socket_path_bytes_max &&
        !path.contains('\0')) {
        return std::nullopt;
    }
    return "expected " + lead + "an absolute path of up to " +
           std::to_string(net::socket_path_bytes_max) + " bytes";
}

OptionError set_socket(Options& options, const std::string& text) {
    options.socket = text;
    options.is_socket_given = true;
    return text.empty() ? std::nullopt : check_socket_path(text, "");
}

OptionError set_initial_cluster(Options& options, const std::string& text) {
    const std::string plain = join_list(split_list(text), ",");
    const auto members = parse_initial_cluster(plain);
    if (members.has_error()) return members.error().what;
    options.initial_cluster = plain;
    return std::nullopt;
}

OptionError set_join(Options& options, const std::string& text) {
    constexpr const char* form =
        "expected up to 32 comma-separated URLs, either all http://HOST:PORT or all "
        "https://HOST:PORT";
    options.join.clear();
    for (const std::string& entry : split_list(text)) {
        const auto url = parse_client_url(entry);
        if (!url || options.join.size() == statemachine::Limits{}.members) return form;
        if (!options.join.empty() && url->is_secure != options.joins_by_tls) return form;
        options.joins_by_tls = url->is_secure;
        options.join.push_back(url->address);
    }
    return options.join.empty() ? form : OptionError{};
}

std::string show_join(const Options& options) {
    std::vector<std::string> urls;
    urls.reserve(options.join.size());
    for (const Address& each : options.join)
        urls.push_back(to_string(ClientUrl{each, options.joins_by_tls}));
    return join_list(urls, ",");
}

OptionError set_peer_addresses(Options& options, const std::string& text) {
    options.peer_addresses.clear();
    for (const std::string& entry : split_list(text)) {
        const auto one = parse_initial_cluster(entry);
        if (!one) return one.error().what;
        const auto& [id, name, at] = one->front();
        if (const auto error = check_peer_address(at, name)) return error->what;
        for (const auto& other : options.peer_addresses) {
            if (other.second == at) return "two members have the address " + to_string(at);
        }
        if (is_wildcard(at))
            return "members cannot connect to the wildcard address " + to_string(at);
        if (options.peer_addresses.size() == statemachine::Limits{}.members)
            return "at most 32 members are allowed";
        if (!options.peer_addresses.emplace(name, at).second)
            return "'" + name + "' is listed twice";
    }
    return std::nullopt;
}

std::string show_peer_addresses(const Options& options) {
    std::vector<std::string> entries;
    entries.reserve(options.peer_addresses.size());
    for (const auto& [name, at] : options.peer_addresses)
        entries.push_back(name + '=' + to_string(at));
    return join_list(entries, ",");
}

OptionError set_alpha(Options& options, const std::string& text) {
    const auto number = parse_integer(text);
    if (!number || *number < 1 || *number > alpha_max) {
        return "expected a number from 1 to " + std::to_string(alpha_max);
    }
    options.alpha = number;
    return std::nullopt;
}

OptionError set_learner_mode(Options& options, const std::string& text) {
    using Kind = paxos::LearnerMode::Kind;
    constexpr std::string_view set = "set:";
    if (text == "leader" || text == "broadcast") {
        options.protocol.learner_mode = {.kind = text == "leader" ? Kind::leader : Kind::broadcast};
        return std::nullopt;
    }
    const auto size = text.starts_with(set)
                          ? parse_integer<std::uint16_t>(std::string_view(text).substr(set.size()))
                          : std::nullopt;
    if (!size || *size < 1 || *size > statemachine::Limits{}.voters) {
        return "expected leader, broadcast or set:K, with K from 1 to 7";
    }
    options.protocol.learner_mode = {.kind = Kind::set, .size = *size};
    return std::nullopt;
}

std::string show_learner_mode(const Options& options) {
    switch (options.protocol.learner_mode.kind) {
        case paxos::LearnerMode::Kind::set:
            return "set:" + std::to_string(options.protocol.learner_mode.size);
        case paxos::LearnerMode::Kind::broadcast:
            return "broadcast";
        case paxos::LearnerMode::Kind::leader:
            break;
    }
    return "leader";
}

OptionError set_advertise(Options& options, const std::string& text) {
    const auto url = parse_client_url(text);
    if (text.size() > statemachine::label_bytes_max || !url) {
        return "expected http://HOST:PORT or https://HOST:PORT";
    }
    // Clients get this URL, and some of them accept only a lower-case scheme.
    options.advertise = (url->is_secure ? "https" : "http") + text.substr(text.find("://"));
    options.tls.advertised_host = url->is_secure ? url->address.host : "";
    return std::nullopt;
}

OptionError set_data_dir(Options& options, const std::string& text) {
    if (text.contains('\0')) return "expected a path";
    // Behind a link, ".." would lead the stores to one place and everything else to another.
    options.data_dir = persistence::plain(text);
    return std::nullopt;
}

OptionError set_skip_slots(Options& options, const std::string& text) {
    const auto slots = parse_slots(text);
    if (!slots) {
        return "expected comma-separated slot numbers, at most " +
               std::to_string(skipped_slots_max);
    }
    options.skipped_slots = *slots;
    return std::nullopt;
}

OptionError set_consul_listen(Options& options, const std::string& text) {
    options.consul_listen.reset();
    options.consul_socket.clear();
    if (text.empty()) return std::nullopt;
    if (!text.starts_with("unix:") || parse_address(text))
        return bind_address(options.consul_listen).set(text);
    // Consul's own configuration spells the address as unix://PATH.
    options.consul_socket = text.substr(text.starts_with("unix://") ? 7 : 5);
    return check_socket_path(options.consul_socket, "unix: followed by ");
}

std::string show_consul_listen(const Options& options) {
    if (!options.consul_socket.empty()) return "unix:" + options.consul_socket;
    return options.consul_listen ? to_string(*options.consul_listen) : "";
}

OptionError set_consul_ttl_min(Options& options, const std::string& text) {
    using std::chrono::seconds;
    const auto ttl = api::parse_duration(text);
    if (!ttl || *ttl < seconds(1) || *ttl > seconds(3'600) || ttl->count() % 1'000 != 0)
        return "expected whole seconds from 1s to 1h";
    options.http.consul.session_ttl_min = std::chrono::floor<seconds>(*ttl);
    return std::nullopt;
}

std::vector<Setting> identity_settings(Options& o) {
    return {
        {"name",
         "Name of this member: 1 to 63 characters from a-z, 0-9 and '-'. It is stored at the first "
         "start. If it is omitted with --initial-cluster, the host name selects the entry.",
         bind_text("NAME", o.name, check_member_name, name_default)},
        {"initial-cluster",
         "Names and peer addresses of the 1 to 7 initial members of a new cluster. Use the same "
         "list on each of them. Default: a single-member cluster.",
         {"NAME=HOST:PORT,…", with_field(o, set_initial_cluster),
          [&o] { return o.initial_cluster.value_or(""); }}},
        {"join",
         "Client URLs of up to 32 members of a running cluster. A member with an empty data "
         "directory joins through the first one that responds.",
         {"URL,…", with_field(o, set_join), with_field(o, show_join)}},
        {"join-as",
         "Role that a joining member takes once it has caught up. A member added with gavel member "
         "add --voter always becomes a voter. Default: voter, unless the member was added as a "
         "learner.",
         bind_choice(o.join_as, {{"voter", "voter"}, {"learner", "learner"}})},
        {"cluster-token",
         "Text of up to 256 bytes that distinguishes clusters with the same initial members. It is "
         "not a credential. Default: empty.",
         bind_text("TEXT", o.cluster_token, check_cluster_token)},
        {"cluster-name",
         "Name of the cluster in the web UI, such as production. Up to 64 bytes; it may change at "
         "any start. Default: none.",
         bind_text("TEXT", o.http.cluster_name, check_cluster_name)},
        {"first-revision",
         "Where the revisions, fencing tokens and session IDs of a new cluster start. clock "
         "derives the number from the current time. 1 on any initial member gives short numbers, "
         "which may repeat those of an earlier cluster. It has no effect on an existing cluster.",
         bind_choice(o.begins_by_clock, {{"clock", true}, {"1", false}})},
        {"alpha",
         "Maximum number of slots being replicated at once (the pipeline window). It must be "
         "the same on all initial members and cannot be changed later. Range: 1 to 4096.",
         {"N", with_field(o, set_alpha),
          [&o] { return std::to_string(o.alpha.value_or(alpha_default)); }}},
        {"data-dir",
         "Directory for this member's replicated log and state. Default: $STATE_DIRECTORY, "
         "otherwise $XDG_STATE_HOME/gavel, otherwise ~/.local/state/gavel.",
         {"DIR", with_field(o, set_data_dir), [&o] { return o.data_dir.string(); }}},
    };
}

std::vector<Setting> network_settings(Options& o) {
    return {
        {"listen", "Address to listen on for clients and the web UI.", bind_address(o.listen)},
        {"socket",
         "Absolute path, up to 107 bytes, of a Unix socket for local clients. Enabling access "
         "control requires it. An empty value as a flag or in the file disables it. Default: "
         "gaveld.sock in $RUNTIME_DIRECTORY if that directory is named gavel, otherwise none.",
         {"PATH", with_field(o, set_socket), [&o] { return o.socket; }}},
        {"peer-listen", "Address to listen on for other members.", bind_address(o.peer_listen)},
        {"advertise",
         "URL at which clients reach this member, as shown in the member list. Default: the "
         "address of --listen, with https:// if --tls is require and http:// otherwise.",
         {"URL", with_field(o, set_advertise), [&o] { return o.advertise; }}},
        {"peer-advertise",
         "Address at which other members reach this member. It is stored in the data directory. "
         "Default: this member's address in --initial-cluster, otherwise --peer-listen.",
         bind_address(o.peer_advertise)},
        {"peer-addresses",
         "New peer addresses of up to 32 members that have moved. Default: none.",
         {"NAME=HOST:PORT,…", with_field(o, set_peer_addresses),
          with_field(o, show_peer_addresses)}},
        {"insecure-listen",
         "Allow listening on non-loopback addresses without TLS and authentication. Use it only on "
         "a trusted network. Each such listener raises the alarm listener-open.",
         bind_switch(o.insecure_listen)},
        {"hosts",
         "Additional host names accepted in the Host header. IP addresses, localhost, this host's "
         "name and the names in the members' addresses are always accepted. TLS connections from "
         "other hosts are checked only if this option is set.",
         bind_list("NAME,…", o.http.hosts, is_host_name, "expected comma-separated host names")},
        {"origins",
         "Origins of web sites that may call the API from a browser (CORS), such as "
         "https://ui.example. Default: none.",
         bind_list("ORIGIN,…", o.http.origins, api::is_origin,
                   "expected comma-separated origins such as https://ui.example or "
                   "http://localhost:3000")},
    };
}

std::vector<Setting> logging_settings(Options& o) {
    using enum log::Format;
    using enum log::Level;
    return {
        {"log-format", "Format of log messages. Default: detected from where standard error goes.",
         bind_enum(o.log_format, {text, json, journal})},
        {"log-level",
         "Minimum level of log messages: debug, info, warning or error. debug includes an access "
         "log. SIGHUP applies a change.",
         with_type("LEVEL", bind_enum(o.log_level, {debug, info, warning, error}))},
        {"log-traces", "Log each request whose traceparent header marks it as sampled.",
         bind_switch(o.logs_traces)},
    };
}

std::vector<Setting> replication_settings(Options& o) {
    return {
        {"heartbeat", "Interval between leader heartbeats.",
         bind_number(o.protocol.heartbeat_ms, as_milliseconds, 10, 10'000)},
        {"election-timeout",
         "Time without contact from the leader before a leader election starts. It must be at "
         "least twice --heartbeat.",
         bind_number(o.protocol.election_timeout_ms, as_milliseconds, 50, 60'000)},
        {"learner-mode",
         "Which members the voters notify of accepted commands while this member is the leader. "
         "leader: only the leader, which then informs all members. set:K: the leader and K-1 other "
         "voters (K from 1 to 7), each of which informs all members. broadcast: all members, which "
         "is fastest for followers but sends the most messages.",
         {"leader|broadcast|set:K", with_field(o, set_learner_mode),
          with_field(o, show_learner_mode)}},
        {"log-retention",
         "Number of applied commands that the log keeps for lagging members to catch up without a "
         "snapshot. Up to 8 times as many are kept for a lagging member that is connected.",
         bind_number(o.log_retention, as_count, 1'000, 100'000'000)},
        {"log-map-size",
         "Disk space budget for the replicated log. Entries kept for other members use at most "
         "half of it. The file may exceed it when necessary. A value below 256MiB causes a "
         "warning.",
         bind_number(o.log_map_bytes, as_bytes, 16ULL << 20, 1ULL << 40)},
        {"state-map-size",
         "Disk space budget for the state. When the state reaches half of it, writes that add data "
         "are rejected. The files may exceed it during compaction, backups and snapshot transfers. "
         "A value below 512MiB reduces key history and causes a warning.",
         bind_number(o.state_map_bytes, as_bytes, 16ULL << 20, 1ULL << 40)},
        // A message that does not fit into an empty queue would be requested again and again.
        {"peer-queue",
         "Maximum amount of bulk data queued for one member. Data beyond it is dropped and "
         "requested again. A member uses less if this exceeds 1/32 of its memory limit.",
         bind_number(o.peer_queue_bytes, as_bytes, frame_payload_max, 1ULL << 30)},
        {"skip-slots",
         "Slots to skip if their commands cannot be decoded, at most 1000. Use the same list on "
         "all members. See docs/recovery.md. Default: none.",
         {"N,…", with_field(o, set_skip_slots), [&o] { return to_string(o.skipped_slots); }}},
    };
}

std::vector<Setting> http_settings(Options& o) {
    constexpr std::size_t many = 1'000'000;
    return {
        {"http-threads", "Number of threads that handle client requests.",
         bind_number(o.http.threads, as_count, 1, 64)},
        {"max-connections",
         "Maximum number of client connections. It is lowered if the limit on open files is too "
         "small. Root and the user that runs gaveld have 16 more on the Unix socket.",
         bind_number(o.http.connections_max, as_count, 1, many)},
        {"max-waits", "Maximum number of requests waiting for a lock or a change.",
         bind_number(o.http.waits_max, as_count, 1, many)},
        {"max-watches", "Maximum number of open watch streams.",
         bind_number(o.http.watches_max, as_count, 1, many)},
        {"watch-buffer",
         "Maximum amount of data buffered for one watch. A watch that falls further behind is "
         "closed.",
         bind_number(o.http.stream_bytes_max, as_bytes, 4'096, 1U << 30)},
        {"header-timeout", "Time limit for receiving the headers of a request.",
         bind_number(o.http.header_time, as_milliseconds, 100, 3'600'000)},
        {"body-timeout", "Time limit for receiving each 64 KiB of a request body.",
         bind_number(o.http.body_time, as_milliseconds, 100, 3'600'000)},
        {"idle-timeout", "Time after which an idle client connection is closed.",
         bind_number(o.http.idle_time, as_milliseconds, 100, 86'400'000)},
        {"request-timeout",
         "Time limit for processing a request, in addition to any wait that the request specifies.",
         bind_number(o.http.request_timeout, as_milliseconds, 100, 600'000)},
        {"drain-time",
         "Time during a graceful shutdown for which /readyz fails while the member still serves, "
         "so that load balancers can stop sending requests.",
         bind_number(o.drain_time, as_milliseconds, 0, 600'000)},
    };
}

std::vector<Setting> consul_settings(Options& o) {
    return {
        {"consul-listen",
         "Address for the Consul-compatible API, such as 127.0.0.1:8500, or unix:PATH for a Unix "
         "socket. Default: disabled.",
         {"HOST:PORT", with_field(o, set_consul_listen), with_field(o, show_consul_listen)}},
        {"consul-datacenter", "Datacenter name that the Consul-compatible API reports and accepts.",
         bind_text("NAME", o.http.consul.datacenter, check_datacenter)},
        {"consul-session-ttl-min",
         "Minimum TTL of sessions created through the Consul-compatible API. Range: 1s to 1h.",
         {"DURATION", with_field(o, set_consul_ttl_min),
          [&o] { return api::format_duration(o.http.consul.session_ttl_min); }}},
    };
}

}  // namespace

std::vector<SettingGroup> setting_groups(Options& options) {
    return {
        {"Member and cluster", identity_settings(options)},
        {"Network", network_settings(options)},
        {"TLS", tls_settings(options.tls)},
        {"Access control and audit", access_settings(options.access, options.http.access)},
        {"Logging", logging_settings(options)},
        {"Replication and storage", replication_settings(options)},
        {"Client limits and timeouts", http_settings(options)},
        {"Consul compatibility", consul_settings(options)},
    };
}

std::vector<Setting> settings_of(Options& options) {
    std::vector<Setting> all;
    for (SettingGroup& group : setting_groups(options)) append_all(all, std::move(group.settings));
    return all;
}

const std::vector<Setting>& settings() {
    static Options defaults;
    static const std::vector<Setting> all = settings_of(defaults);
    return all;
}

std::vector<std::string> changes_that_need_a_restart(Options running, Options read) {
    // TLS applies what it can, and raises an alarm for the rest.
    read.tls = running.tls;
    read.log_level = running.log_level;
    const std::vector<Setting> before = settings_of(running);
    const std::vector<Setting> after = settings_of(read);
    std::vector<std::string> names;
    for (std::size_t at = 0; at < before.size(); ++at) {
        if (before[at].value.show() != after[at].value.show()) names.push_back(before[at].name);
    }
    return names;
}

}  // namespace gavel::daemon
