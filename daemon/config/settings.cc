#include "daemon/config/settings.h"

#include <algorithm>
#include <array>
#include <type_traits>

#include "api/durations.h"
#include "api/names.h"
#include "api/server/door.h"
#include "base/text_format.h"
#include "daemon/config/access_settings.h"
#include "daemon/config/consul_settings.h"
#include "daemon/config/tls_settings.h"
#include "daemon/peers/frame.h"
#include "daemon/startup/bootstrap.h"
#include "net/local_socket.h"
#include "persistence/folder.h"
#include "statemachine/limits.h"

namespace gavel::daemon {
namespace {

using Error = std::optional<std::string>;
using std::chrono::milliseconds;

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

std::string between(const std::string& low, const std::string& high) {
    return "from " + low + " to " + high;
}

std::string with_range(std::string help, const std::string& low, const std::string& high) {
    return std::move(help) + " Range: " + low + " to " + high + '.';
}

// A field of Options, which may stand within its `http`.
template <class Field>
using Get = Field& (*)(Options&);

template <class Field>
const Field& read(Get<Field> get, const Options& options) {
    return get(const_cast<Options&>(options));  // Only read.
}

template <class Number>
Setting count(std::string name, std::string help, Get<Number> get, Number low, Number high) {
    return {.name = std::move(name),
            .type = "N",
            .help = with_range(std::move(help), std::to_string(low), std::to_string(high)),
            .set = [get, low, high](Options& options, const std::string& text) -> Error {
                const auto number = parse_integer<Number>(text);
                if (!number || *number < low || *number > high) {
                    return "expected a number " +
                           between(std::to_string(low), std::to_string(high));
                }
                get(options) = *number;
                return std::nullopt;
            },
            .show = [get](const Options& o) { return std::to_string(read(get, o)); }};
}

Setting size(std::string name, std::string help, Get<std::uint64_t> get, std::uint64_t low,
             std::uint64_t high) {
    return {.name = std::move(name),
            .type = "SIZE",
            .help = with_range(std::move(help), show_bytes(low), show_bytes(high)),
            .set = [get, low, high](Options& options, const std::string& text) -> Error {
                const auto bytes = bytes_from(text);
                if (!bytes || *bytes < low || *bytes > high) {
                    return "expected a size " + between(show_bytes(low), show_bytes(high)) +
                           ", such as 64MiB";
                }
                get(options) = *bytes;
                return std::nullopt;
            },
            .show = [get](const Options& o) { return show_bytes(read(get, o)); }};
}

// `Ms` is the type of the option: milliseconds, or a plain number of them.
template <class Ms = milliseconds>
Setting duration(std::string name, std::string help, std::type_identity_t<Get<Ms>> get,
                 milliseconds low, milliseconds high) {
    return {
        .name = std::move(name),
        .type = "DURATION",
        .help = with_range(std::move(help), api::format_duration(low), api::format_duration(high)),
        .set = [get, low, high](Options& options, const std::string& text) -> Error {
            const auto value = api::parse_duration(text);
            if (!value || *value < low || *value > high) {
                return "expected a duration " +
                       between(api::format_duration(low), api::format_duration(high)) +
                       ", such as 250ms or 2m";
            }
            get(options) = static_cast<Ms>(value->count());
            return std::nullopt;
        },
        .show =
            [get](const Options& o) { return api::format_duration(milliseconds(read(get, o))); }};
}

Setting address(std::string name, std::string help, Get<Address> get) {
    return {.name = std::move(name),
            .type = "HOST:PORT",
            .help = std::move(help),
            .set = [get](Options& options, const std::string& text) -> Error {
                const auto parsed = parse_address(text);
                if (parsed.has_error()) return parsed.error().what;
                get(options) = *parsed;
                return std::nullopt;
            },
            .show = [get](const Options& o) { return to_string(read(get, o)); }};
}

Error set_name(Options& options, const std::string& text) {
    if (!is_member_name(text)) return "expected 1 to 63 characters from a-z, 0-9 and '-'";
    options.name = text;
    return std::nullopt;
}

Error set_socket(Options& options, const std::string& text) {
    const bool is_path = text.starts_with('/') && text.size() <= net::socket_path_bytes_max &&
                         text.find('\0') == std::string::npos;
    if (!text.empty() && !is_path) {
        return "expected an absolute path of up to " + std::to_string(net::socket_path_bytes_max) +
               " bytes";
    }
    options.socket = text;
    options.is_socket_given = true;
    return std::nullopt;
}

Error set_initial_cluster(Options& options, const std::string& text) {
    const std::string plain = join_list(split_list(text), ",");
    const auto members = parse_initial_cluster(plain);
    if (members.has_error()) return members.error().what;
    options.initial_cluster = plain;
    return std::nullopt;
}

Error set_join(Options& options, const std::string& text) {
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
    return options.join.empty() ? form : Error{};
}

std::string show_join(const Options& options) {
    std::vector<std::string> urls;
    for (const Address& each : options.join)
        urls.push_back(to_string(ClientUrl{each, options.joins_by_tls}));
    return join_list(urls, ",");
}

Error set_peer_addresses(Options& options, const std::string& text) {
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
    for (const auto& [name, at] : options.peer_addresses)
        entries.push_back(name + '=' + to_string(at));
    return join_list(entries, ",");
}

Error set_join_as(Options& options, const std::string& text) {
    if (text != "voter" && text != "learner") return "expected voter or learner";
    options.join_as = text;
    return std::nullopt;
}

Error set_first_revision(Options& options, const std::string& text) {
    if (text != "clock" && text != "1") return "expected clock or 1";
    options.begins_by_clock = text == "clock";
    return std::nullopt;
}

Error set_cluster_token(Options& options, const std::string& text) {
    if (text.size() > 256) return "expected at most 256 bytes";
    options.cluster_token = text;
    return std::nullopt;
}

Error set_cluster_name(Options& options, const std::string& text) {
    if (text.size() > 64 || api::check_label(text))
        return "expected one line of at most 64 bytes of UTF-8";
    options.http.cluster_name = text;
    return std::nullopt;
}

Error set_alpha(Options& options, const std::string& text) {
    const auto number = parse_integer(text);
    if (!number || *number < 1 || *number > alpha_max) {
        return "expected a number from 1 to " + std::to_string(alpha_max);
    }
    options.alpha = *number;
    return std::nullopt;
}

Error set_learner_mode(Options& options, const std::string& text) {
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

Error set_peer_advertise(Options& options, const std::string& text) {
    const auto parsed = parse_address(text);
    if (parsed.has_error()) return parsed.error().what;
    options.peer_advertise = *parsed;
    return std::nullopt;
}

Error set_advertise(Options& options, const std::string& text) {
    const auto url = parse_client_url(text);
    if (text.size() > statemachine::label_bytes_max || !url) {
        return "expected http://HOST:PORT or https://HOST:PORT";
    }
    // Clients get this URL, and some of them accept only a lower-case scheme.
    options.advertise = (url->is_secure ? "https" : "http") + text.substr(text.find("://"));
    options.tls.advertised_host = url->is_secure ? url->address.host : "";
    return std::nullopt;
}

Error set_data_dir(Options& options, const std::string& text) {
    if (text.find('\0') != std::string::npos) return "expected a path";
    // Behind a link, ".." would lead the stores to one place and everything else to another.
    options.data_dir = persistence::plain(text);
    return std::nullopt;
}

Error set_hosts(Options& options, const std::string& text) {
    const auto names = split_list(text);
    for (const auto& name : names) {
        if (parse_address(name + ":1").has_error()) return "expected comma-separated host names";
    }
    options.http.hosts = names;
    return std::nullopt;
}

Error set_origins(Options& options, const std::string& text) {
    const auto origins = split_list(text);
    if (!std::ranges::all_of(origins, api::is_origin)) {
        return "expected comma-separated origins such as https://ui.example or "
               "http://localhost:3000";
    }
    options.http.origins = origins;
    return std::nullopt;
}

Error set_skip_slots(Options& options, const std::string& text) {
    const auto slots = parse_slots(text);
    if (!slots) {
        return "expected comma-separated slot numbers, at most " +
               std::to_string(skipped_slots_max);
    }
    options.skipped_slots = *slots;
    return std::nullopt;
}

Error set_log_format(Options& options, const std::string& text) {
    options.log_format = log::format_from(text);
    return options.log_format ? Error{} : "expected text, json or journal";
}

Error set_log_level(Options& options, const std::string& text) {
    const auto level = log::level_from(text);
    if (!level) return "expected debug, info, warning or error";
    options.log_level = *level;
    return std::nullopt;
}

Error set_insecure_listen(Options& options, const std::string& text) {
    if (text != "true" && text != "false") return "expected true or false";
    options.insecure_listen = text == "true";
    return std::nullopt;
}

Error set_log_traces(Options& options, const std::string& text) {
    if (text != "true" && text != "false") return "expected true or false";
    options.logs_traces = text == "true";
    return std::nullopt;
}

std::vector<Setting> identity_settings() {
    return {
        {"name", "NAME",
         "Name of this member: 1 to 63 characters from a-z, 0-9 and '-'. It is stored at the first "
         "start. If it is omitted with --initial-cluster, the host name selects the entry.",
         set_name, [](const Options& o) { return o.name.value_or(std::string(name_default)); }},
        {"initial-cluster", "NAME=HOST:PORT,…",
         "Names and peer addresses of the 1 to 7 initial members of a new cluster. Use the same "
         "list on each of them. Default: a single-member cluster.",
         set_initial_cluster, [](const Options& o) { return o.initial_cluster.value_or(""); }},
        {"join", "URL,…",
         "Client URLs of up to 32 members of a running cluster. A member with an empty data "
         "directory joins through the first one that responds.",
         set_join, show_join},
        {"join-as", "voter|learner",
         "Role that a joining member takes once it has caught up. A member added with gavel member "
         "add --voter always becomes a voter. Default: voter, unless the member was added as a "
         "learner.",
         set_join_as, [](const Options& o) { return o.join_as.value_or(""); }},
        {"cluster-token", "TEXT",
         "Text of up to 256 bytes that distinguishes clusters with the same initial members. It is "
         "not a credential. Default: empty.",
         set_cluster_token, [](const Options& o) { return o.cluster_token.value_or(""); }},
        {"cluster-name", "TEXT",
         "Name of the cluster in the web UI, such as production. Up to 64 bytes; it may change at "
         "any start. Default: none.",
         set_cluster_name, [](const Options& o) { return o.http.cluster_name; }},
        {"first-revision", "clock|1",
         "Where the revisions, fencing tokens and session IDs of a new cluster start. clock "
         "derives the number from the current time. 1 on any initial member gives short numbers, "
         "which may repeat those of an earlier cluster. It has no effect on an existing cluster.",
         set_first_revision,
         [](const Options& o) { return std::string(o.begins_by_clock ? "clock" : "1"); }},
        {"alpha", "N",
         "Maximum number of commands being replicated at once (the pipeline window). It must be "
         "the same on all initial members and cannot be changed later. Range: 1 to 4096.",
         set_alpha,
         [](const Options& o) { return std::to_string(o.alpha.value_or(alpha_default)); }},
        {"data-dir", "DIR",
         "Directory for this member's replicated log and state. Default: $STATE_DIRECTORY, "
         "otherwise $XDG_STATE_HOME/gavel, otherwise ~/.local/state/gavel.",
         set_data_dir, [](const Options& o) { return o.data_dir.string(); }},
    };
}

std::vector<Setting> network_settings() {
    return {
        address("listen", "Address to listen on for clients and the web UI.",
                [](Options& o) -> Address& { return o.listen; }),
        {"socket", "PATH",
         "Absolute path, up to 107 bytes, of a Unix socket for local clients. Enabling access "
         "control requires it. An empty value as a flag or in the file disables it. Default: "
         "gaveld.sock in $RUNTIME_DIRECTORY if that directory is named gavel, otherwise none.",
         set_socket, [](const Options& o) { return o.socket; }},
        address("peer-listen", "Address to listen on for other members.",
                [](Options& o) -> Address& { return o.peer_listen; }),
        {"advertise", "URL",
         "URL at which clients reach this member, as shown in the member list. Default: the "
         "address of --listen, with https:// if --tls is require and http:// otherwise.",
         set_advertise, [](const Options& o) { return o.advertise; }},
        {"peer-advertise", "HOST:PORT",
         "Address at which other members reach this member. It is stored in the data directory. "
         "Default: this member's address in --initial-cluster, otherwise --peer-listen.",
         set_peer_advertise,
         [](const Options& o) { return o.peer_advertise ? to_string(*o.peer_advertise) : ""; }},
        {"peer-addresses", "NAME=HOST:PORT,…",
         "New peer addresses of up to 32 members that have moved. Default: none.",
         set_peer_addresses, show_peer_addresses},
        {"insecure-listen", "",
         "Allow listening on non-loopback addresses without TLS and authentication. Use it only on "
         "a trusted network.",
         set_insecure_listen,
         [](const Options& o) { return std::string(o.insecure_listen ? "true" : "false"); }},
        {"hosts", "NAME,…",
         "Additional host names accepted in the Host header. IP addresses, localhost and the names "
         "in --listen and --advertise are always accepted. Without this option, only loopback "
         "listeners and the Unix socket check the header; with it, every listener does.",
         set_hosts, [](const Options& o) { return join_list(o.http.hosts, ","); }},
        {"origins", "ORIGIN,…",
         "Origins of web sites that may call the API from a browser (CORS), such as "
         "https://ui.example. Default: none.",
         set_origins, [](const Options& o) { return join_list(o.http.origins, ","); }},
    };
}

std::vector<Setting> logging_settings() {
    return {
        {"log-format", "text|json|journal",
         "Format of log messages. Default: detected from where standard error goes.",
         set_log_format,
         [](const Options& o) {
             return std::string(o.log_format ? to_string(*o.log_format) : "");
         }},
        {"log-level", "LEVEL",
         "Minimum level of log messages: debug, info, warning or error. debug includes an access "
         "log. SIGHUP applies a change.",
         set_log_level, [](const Options& o) { return std::string(to_string(o.log_level)); }},
        {"log-traces", "", "Log each request whose traceparent header marks it as sampled.",
         set_log_traces,
         [](const Options& o) { return std::string(o.logs_traces ? "true" : "false"); }},
    };
}

std::vector<Setting> replication_settings() {
    return {
        duration<std::uint64_t>(
            "heartbeat", "Interval between leader heartbeats.",
            [](Options& o) -> std::uint64_t& { return o.protocol.heartbeat_ms; }, milliseconds(10),
            milliseconds(10'000)),
        duration<std::uint64_t>(
            "election-timeout",
            "Time without contact from the leader before a leader election starts. It must be at "
            "least twice --heartbeat.",
            [](Options& o) -> std::uint64_t& { return o.protocol.election_timeout_ms; },
            milliseconds(50), milliseconds(60'000)),
        {"learner-mode", "leader|broadcast|set:K",
         "Which members the voters notify of accepted commands while this member is the leader. "
         "leader: only the leader, which then informs all members. set:K: the leader and K-1 other "
         "voters (K from 1 to 7), each of which informs all members. broadcast: all members, which "
         "is fastest for followers but sends the most messages.",
         set_learner_mode, show_learner_mode},
        count<std::uint64_t>(
            "log-retention",
            "Number of applied log entries kept so that lagging members can catch up without a "
            "snapshot. Up to 8 times as many are kept for a lagging member that is connected.",
            [](Options& o) -> std::uint64_t& { return o.log_retention; }, 1'000, 100'000'000),
        size(
            "log-map-size",
            "Disk space budget for the replicated log. Entries kept for other members use at most "
            "half of it. The file may exceed it when necessary. A value below 256MiB causes a "
            "warning.",
            [](Options& o) -> std::uint64_t& { return o.log_map_bytes; }, 16ULL << 20, 1ULL << 40),
        size(
            "state-map-size",
            "Disk space budget for the state. When the state reaches half of it, writes that add "
            "data are rejected. The files may exceed it during compaction, backups and snapshot "
            "transfers. A value below 512MiB reduces key history and causes a warning.",
            [](Options& o) -> std::uint64_t& { return o.state_map_bytes; }, 16ULL << 20,
            1ULL << 40),
        size(
            "peer-queue",
            "Maximum amount of bulk data queued for one member. Data beyond it is dropped and "
            "requested again. A member uses less if this exceeds 1/32 of its memory limit.",
            // What does not fit into an empty queue would be asked for again and again.
            [](Options& o) -> std::uint64_t& { return o.peer_queue_bytes; }, frame_payload_max,
            1ULL << 30),
        {"skip-slots", "N,…",
         "Slots to skip if their commands cannot be decoded, at most 1000. Use the same list on "
         "all members. See docs/recovery.md. Default: none.",
         set_skip_slots, [](const Options& o) { return to_string(o.skipped_slots); }},
    };
}

std::vector<Setting> http_settings() {
    constexpr std::size_t many = 1'000'000;
    return {
        count<unsigned>(
            "http-threads", "Number of threads that handle client requests.",
            [](Options& o) -> unsigned& { return o.http.threads; }, 1, 64),
        count<std::size_t>(
            "max-connections",
            "Maximum number of client connections. It is lowered if the limit on open files is too "
            "small. Root and the user that runs gaveld have 16 more on the Unix socket.",
            [](Options& o) -> std::size_t& { return o.http.connections_max; }, 1, many),
        count<std::size_t>(
            "max-waits", "Maximum number of requests waiting for a lock or a change.",
            [](Options& o) -> std::size_t& { return o.http.waits_max; }, 1, many),
        count<std::size_t>(
            "max-watches", "Maximum number of open watch streams.",
            [](Options& o) -> std::size_t& { return o.http.watches_max; }, 1, many),
        size(
            "watch-buffer",
            "Maximum amount of data buffered for one watch. A watch that falls further behind is "
            "closed.",
            [](Options& o) -> std::uint64_t& { return o.http.stream_bytes_max; }, 4'096, 1U << 30),
        duration(
            "header-timeout", "Time limit for receiving the headers of a request.",
            [](Options& o) -> milliseconds& { return o.http.header_time; }, milliseconds(100),
            milliseconds(3'600'000)),
        duration(
            "body-timeout", "Time limit for receiving each 64 KiB of a request body.",
            [](Options& o) -> milliseconds& { return o.http.body_time; }, milliseconds(100),
            milliseconds(3'600'000)),
        duration(
            "idle-timeout", "Time after which an idle client connection is closed.",
            [](Options& o) -> milliseconds& { return o.http.idle_time; }, milliseconds(100),
            milliseconds(86'400'000)),
        duration(
            "request-timeout",
            "Time limit for processing a request, in addition to any wait that the request "
            "specifies.",
            [](Options& o) -> milliseconds& { return o.http.request_timeout; }, milliseconds(100),
            milliseconds(600'000)),
        duration(
            "drain-time",
            "Time during a graceful shutdown for which /readyz fails while the member still "
            "serves, so that load balancers can stop sending requests.",
            [](Options& o) -> milliseconds& { return o.drain_time; }, milliseconds(0),
            milliseconds(600'000)),
    };
}

struct SettingGroup {
    const char* title;
    std::vector<Setting> (*settings)();
};
constexpr std::array<SettingGroup, 8> setting_groups{{
    {"Member and cluster", identity_settings},
    {"Network", network_settings},
    {"TLS", tls_settings},
    {"Access control and audit", access_settings},
    {"Logging", logging_settings},
    {"Replication and storage", replication_settings},
    {"Client limits and timeouts", http_settings},
    {"Consul compatibility", consul_settings},
}};

// A default that depends on other options is described in the setting's own help.
HelpRow help_row(const Setting& setting, const Options& defaults) {
    const std::string standard = setting.show(defaults);
    return {"--" + setting.name + (setting.is_switch() ? "" : ' ' + setting.type),
            setting.help + (standard.empty() ? "" : " Default: " + standard + '.')};
}

HelpGroup general_help() {
    return {"General",
            {{"--config FILE",
              "TOML file with any of the other options. Default: gaveld.toml in "
              "$CONFIGURATION_DIRECTORY, if that directory is named gavel and has the file."},
             {"--print-config",
              "Print the value and source of every option in TOML format, then exit."},
             {"--check-config",
              "Validate the options, the files that they name and the data directory, then exit. "
              "It opens no port, and is safe while the member runs."},
             {"--version", "Print the version and the newest supported format level, then exit."},
             {"-h, --help", "Print the help, then exit."}}};
}

}  // namespace

std::vector<HelpGroup> option_help() {
    const Options defaults;
    std::vector<HelpGroup> groups;
    for (const SettingGroup& group : setting_groups) {
        HelpGroup& help = groups.emplace_back(HelpGroup{.title = group.title});
        for (const Setting& setting : group.settings()) {
            help.rows.push_back(help_row(setting, defaults));
        }
    }
    groups.push_back(general_help());
    return groups;
}

std::string_view option_syntax() {
    return "Set an option with a flag (--peer-listen), an environment variable "
           "(GAVELD_PEER_LISTEN) or a key in the file of --config (peer-listen), in that order of "
           "precedence. Write sizes as 64MiB, and durations as 250ms, 15s, 2m or 1h. In a path, ~/ "
           "is the home directory. A relative path in the configuration file is relative to the "
           "directory of that file.";
}

const std::vector<Setting>& settings() {
    static const std::vector<Setting> all = [] {
        std::vector<Setting> table;
        for (const SettingGroup& group : setting_groups) {
            for (auto& setting : group.settings()) table.push_back(std::move(setting));
        }
        return table;
    }();
    return all;
}

std::vector<std::string> changes_that_need_a_restart(const Options& running, const Options& read) {
    const std::vector<Setting> of_tls = tls_settings();
    std::vector<std::string> names;
    for (const Setting& setting : settings()) {
        // TLS takes over what it can, and raises an alarm for the rest.
        const bool is_of_tls = std::ranges::count(of_tls, setting.name, &Setting::name) > 0;
        if (setting.name != "log-level" && !is_of_tls &&
            setting.show(running) != setting.show(read))
            names.push_back(setting.name);
    }
    return names;
}

}  // namespace gavel::daemon
