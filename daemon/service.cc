#include "daemon/service.h"

#include <grp.h>
#include <pthread.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "api/durations.h"
#include "api/server/server.h"
#include "api/signin/key_refresher.h"
#include "base/text_format.h"
#include "core/membership/address_book.h"
#include "daemon/config/settings.h"
#include "daemon/logging/complaint.h"
#include "daemon/logging/log.h"
#include "daemon/logging/request_log.h"
#include "daemon/node/node.h"
#include "daemon/process/manager_patience.h"
#include "daemon/process/notify.h"
#include "daemon/process/signals.h"
#include "daemon/startup/bootstrap.h"
#include "daemon/startup/data_directory.h"
#include "daemon/startup/join.h"
#include "daemon/startup/listening.h"
#include "daemon/tls/credential_checks.h"
#include "daemon/tls/tls_manager.h"
#include "persistence/failure.h"
#include "tls/token.h"

namespace gavel::daemon {
namespace {

using std::chrono::milliseconds;

constexpr int removed_signal = SIGUSR1;  // From this process to itself: it is no member any more.
constexpr int exit_for_good = 78;        // EX_CONFIG of sysexits.h.
constexpr milliseconds hand_over_patience{2'000};
constexpr milliseconds drain_bound{5'000};
constexpr std::size_t own_descriptors = 128;  // Peers, the files of the directory, the log.

// Below these a member works, but forgets the past of keys early or makes others fetch its state.
constexpr std::uint64_t log_map_bytes_advised = 256ULL << 20;
constexpr std::uint64_t state_map_bytes_advised = 512ULL << 20;

// LeakSanitizer runs only at an ordinary exit.
bool looks_for_leaks() {
#ifdef GAVEL_LOOKS_FOR_LEAKS
    const char* options = std::getenv("ASAN_OPTIONS");
    return options == nullptr ||
           std::string_view(options).find("detect_leaks=0") == std::string_view::npos;
#else
    return false;
#endif
}

// A member keeps to its maps by cutting and refusing. What was chosen it must store all the same,
// and a leader with larger maps may have chosen much. So the log's LMDB map gets 32 GiB more.
// That is address space: a file has it only when needed.
std::uint64_t bytes_beyond_a_map(const Options& options) {
    constexpr std::uint64_t wanted = 32ULL << 30;
    rlimit limit{};
    if (getrlimit(RLIMIT_AS, &limit) != 0) return wanted;
    const std::uint64_t left =
        limit.rlim_cur - std::min<std::uint64_t>(limit.rlim_cur, options.log_map_bytes);
    return std::min(wanted, left / 16 >> 20 << 20);
}

void warn_of_a_small_map(const char* option, std::uint64_t bytes, std::uint64_t advised) {
    if (bytes >= advised) return;
    log::write(log::map_too_small,
               {{"option", option}, {"bytes", bytes}, {"advised_bytes", advised}});
}

int refuse(const std::string& what) {
    complain(what);
    return exit_failure;
}

int refuse(const Options& options, const persistence::StorageError& error) {
    complain(error.what);
    return error.is_final && options.has_distinct_exit_codes ? exit_for_good : exit_failure;
}

// The stores are mapped files, so a page that the disk does not give, or that a damaged one takes
// to lie behind the end of its file, shows itself as SIGBUS, in the middle of anything. So does a
// full volume that copies on write.
extern "C" void end_for_want_of_a_page(int) {
    persistence::end_process(
        "gaveld: cannot read a page of the data directory. If the volume is full, free disk space "
        "and restart. Otherwise the disk is failing or a file is corrupt; remove this member and "
        "rejoin it with an empty data directory.\n");
}

// What is damaged in a page may lead LMDB anywhere. While the stores are read whole that is what a
// segmentation fault means.
class DamageWatch {
public:
    DamageWatch() { std::signal(SIGSEGV, end_for_want_of_a_page); }
    ~DamageWatch() { std::signal(SIGSEGV, SIG_DFL); }
    DamageWatch(const DamageWatch&) = delete;
    DamageWatch& operator=(const DamageWatch&) = delete;
};

// As many descriptors as the system allows; fewer clients when that is too little for all.
void make_room_for_connections(api::ServerOptions& http) {
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = limit.rlim_max;
    static_cast<void>(setrlimit(RLIMIT_NOFILE, &limit));
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    const std::size_t files = std::max<std::size_t>(limit.rlim_cur, own_descriptors + 1);
    http.connections_max = std::min(http.connections_max, files - own_descriptors);
}

// Clients may use each name that the cluster knows, also without its domain.
void allow_own_names(Options& options, const persistence::LogStore& log) {
    const persistence::Identity& identity = log.identity();
    const core::AddressBook book(
        {identity.name, identity.member, identity.peer_address, identity.contacts},
        given_addresses(options, identity), log.addresses());
    std::vector<std::string> names{book.own().host, options.host_name, options.listen.host};
    for (const statemachine::Member& member : founders_of(identity)) {
        if (const auto address = parse_address(member.peer_address)) names.push_back(address->host);
    }
    for (const auto& [name, address] : options.peer_addresses) names.push_back(address.host);
    if (options.consul_listen) names.push_back(options.consul_listen->host);
    if (const auto url = parse_client_url(options.advertise)) names.push_back(url->address.host);
    for (const Address& member : options.join) names.push_back(member.host);

    std::vector<std::string>& hosts = options.http.hosts;
    options.http.checks_host_on_every_listener = !hosts.empty();
    for (const std::string& name : names) {
        if (name.empty() || is_numeric({name})) continue;
        hosts.insert(hosts.end(), {name, name.substr(0, name.find('.'))});
    }
}

Result<std::optional<gid_t>, ConfigError> socket_group_of(const Options& options) {
    using Group = std::optional<gid_t>;
    const std::string& name = options.access.socket_group;
    if (name.empty()) return Group();
    if (const group* found = ::getgrnam(name.c_str())) return Group(found->gr_gid);
    if (const auto id = parse_integer<gid_t>(name)) return id;
    return ConfigError{"--socket-group: the group '" + name +
                       "' does not exist; create it, or remove the option"};
}

// LMDB identifies a reader by its process ID, which a member in another container may have too.
int check_in_child_process(const Options& options) {
    const pid_t child = ::fork();
    if (child == 0) {
        const auto error = check_directory(options);
        std::_Exit(error ? refuse(options, *error) : 0);
    }
    int status = 0;
    if (child > 0 && ::waitpid(child, &status, 0) == child && WIFEXITED(status))
        return WEXITSTATUS(status);
    return refuse(options.data_dir.string() + ": is in use by a member, and could not be checked");
}

// Called by the core's loop: it turns, so the watchdog may know.
class Pulse {
public:
    void operator()(const core::Status& status) {
        const auto now = std::chrono::steady_clock::now();
        if (interval_ && now - fed_at_ >= *interval_ / 2) {
            fed_at_ = now;
            notify::watchdog();
        }
        std::string text = status.role + " of " + std::to_string(status.members.size()) + ", " +
                           (status.ready ? "ready" : "not ready: " + status.not_ready_reason);
        if (text == said_) return;
        said_ = std::move(text);
        notify::status(said_);
    }

private:
    std::optional<std::chrono::microseconds> interval_ = notify::watchdog_interval();
    std::chrono::steady_clock::time_point fed_at_{};
    std::string said_{};
};

Node::Options node_options(const Options& options, const persistence::Identity& identity) {
    return {.initial_members = founders_of(identity),
            .given = given_addresses(options, identity),
            .client_address = options.advertise,
            .host_name = options.host_name,
            .version = GAVEL_VERSION,
            .protocol = options.protocol,
            .log_retain = options.log_retention,
            .peer_queue_bytes = options.peer_queue_bytes,
            .skipped_slots = options.skipped_slots,
            .begins_by_clock = options.begins_by_clock,
            // The main thread waits for signals; this is one more reason to stop.
            .on_removed = [] { ::kill(::getpid(), removed_signal); },
            .alive = Pulse()};
}

Result<std::optional<statemachine::AddToken>, ConfigError> first_operator_of(
    const Options& options) {
    using First = std::optional<statemachine::AddToken>;
    std::optional<tls::TokenDigest> proof = options.access.first_token_digest;
    // The file may be deleted after the bootstrap, which alone requires it
    // (daemon/startup/data_directory.cc).
    std::error_code unknown;
    if (const std::string& path = options.access.first_token_file;
        std::filesystem::exists(path, unknown)) {
        const auto& token = options.access.first_token.read(path);
        if (!token) return token.error();
        proof = tls::digest_token(*token);
    }
    if (!proof) return First();
    return First({.id = proof->id,
                  .digest = std::string(proof->digest_text()),
                  .identity = "admin",
                  .note = "the first token"});
}

void connect_audit(Options& options, const std::shared_ptr<AuditLog>& audit) {
    api::AccessOptions& access = options.http.access;
    access.peers_need_tls = options.tls.peers.mode() == api::TlsMode::require;
    access.audit = std::bind_front(&AuditLog::write, audit);
    access.alarms = std::bind_front(&AuditLog::alarms, audit);
    if (options.access.audit_is_required)
        access.audit_stops_service = std::bind_front(&AuditLog::is_broken, audit);
}

void connect_key_refresher(api::AccessOptions& access) {
    access.key_refresher = std::make_shared<api::signin::KeyRefresher>(access.audit);
    access.alarms = [others = access.alarms, refresher = access.key_refresher] {
        std::vector<Alarm> alarms = refresher->alarms();
        std::ranges::move(others(), std::back_inserter(alarms));
        return alarms;
    };
}

using NodeResult = Result<std::unique_ptr<Node>, persistence::StorageError>;

// Recovery: from nothing to a member that listens for its peers.
NodeResult open_node(Options& options, const std::vector<Address>& peer_listen,
                     TlsManager& tls_manager) {
    const ManagerPatience patience;
    const DamageWatch watch;
    auto first_operator = first_operator_of(options);
    if (!first_operator) return persistence::StorageError{first_operator.error().what};
    auto log = open_member_log(options, bytes_beyond_a_map(options));
    if (!log) return log.error();
    // The file may have come just in time for the founding.
    if (!*first_operator) first_operator = first_operator_of(options);
    if (!first_operator) return persistence::StorageError{first_operator.error().what};
    std::optional<ExitOnStopSignal> stop(std::in_place);
    const persistence::Identity identity = log->store.identity();
    auto state = persistence::StateStore::open(
        {.folder = options.data_dir, .owner = identity, .map_bytes = options.state_map_bytes});
    if (!state) return state.error();
    allow_own_names(options, log->store);
    auto of_node = node_options(options, identity);
    of_node.requires_access = options.access.is_required;
    of_node.joins_with_access =
        log->has_joined_with_access || !options.access.join_token_file.empty();
    of_node.first_operator = *first_operator;
    of_node.listener_alarms = open_listener_alarms(options);
    of_node.peer_listen = peer_listen;
    of_node.peer_tls = {.keyring = tls_manager.for_peers(),
                        .allows_plain = options.tls.peers.mode() != api::TlsMode::require};
    of_node.client_keyring = tls_manager.client_keyring();
    of_node.on_peer_encryption = std::bind_front(&TlsManager::update_members, &tls_manager);
    of_node.audit_alarms = options.http.access.alarms;
    of_node.other_alarms = [of_tls = options.http.tls.status,
                            of_audit = options.http.access.alarms] {
        std::vector<Alarm> alarms = of_audit();
        if (of_tls) std::ranges::move(of_tls().alarms, std::back_inserter(alarms));
        return alarms;
    };
    // Its threads would inherit that they take the signals.
    of_node.on_recovered = [&stop] { stop.reset(); };
    return Node::open(std::move(of_node), std::move(log->store), std::move(*state));
}

// SIGHUP: what may change while it runs is read again.
void reload(const Options& given, const ReadOptionsAgain& read_again, TlsManager& tls_manager) {
    notify::reloading();
    const auto again = read_again();
    if (again) {
        log::set_level(again->options.log_level);
        tls_manager.reload(again->options.tls);
        log::write(log::reloaded, {{"log_level", to_string(again->options.log_level)}});
        for (const std::string& name : changes_that_need_a_restart(given, again->options))
            log::write(log::restart_required, {{"option", name}});
    } else {
        log::write(log::reload_failed, {{"reason", again.error().what}});
    }
    notify::ready();
}

sigset_t handled_signals() {
    sigset_t set = stop_signals();
    for (const int signal : {SIGHUP, removed_signal}) sigaddset(&set, signal);
    return set;
}

enum class End { asked, removed, missed_the_founding };

End wait_for_the_end(const Options& options, const Node& node, const ReadOptionsAgain& read_again,
                     TlsManager& tls_manager, AuditLog& audit) {
    const sigset_t set = handled_signals();
    constexpr timespec pause{
        .tv_sec = 0, .tv_nsec = std::chrono::nanoseconds(TlsManager::poll_interval).count()};
    LateFounder founder(options);
    const auto may_be_late = [&] {
        return !options.join.empty() && options.initial_cluster && node.waits_for_founders();
    };
    for (;;) {
        const bool has_chores = tls_manager.has_tls() || may_be_late();
        siginfo_t sender{};
        const int signal = sigtimedwait(&set, &sender, has_chores ? &pause : nullptr);
        if (signal < 0) {
            if (tls_manager.has_tls()) tls_manager.poll();
            if (may_be_late() && founder.has_missed_the_founding() && may_be_late())
                return End::missed_the_founding;
            continue;
        }
        if (signal == removed_signal && sender.si_pid != ::getpid()) {
            log::write(log::signal_ignored);
            continue;
        }
        if (signal == SIGHUP) {
            audit.reopen();
            reload(options, read_again, tls_manager);
            continue;
        }
        log::write(log::stopping, {signal == removed_signal ? log::Field("reason", "removed")
                                                            : log::Field("signal", signal)});
        // Whoever asks twice does not want to wait; that the member was removed is no second time.
        unblock_stop_signals();
        return signal == removed_signal ? End::removed : End::asked;
    }
}

// Proxies ask /readyz only now and then, and send requests until they have.
void drain(Node& node, milliseconds time) {
    if (time == milliseconds(0)) return;
    node.announce_stop();
    log::write(log::draining, {{"for", api::format_duration(time)}});
    std::this_thread::sleep_for(time);
}

// The next start finds an empty directory, and joins.
int give_up_founding(const Options& options) {
    const auto discarded = has_met_all_initial_members(options.data_dir)
                               ? Result<bool, persistence::StorageError>(false)
                               : discard_if_unused(options.data_dir);
    if (!discarded) return refuse(options, discarded.error());
    return refuse(std::string("a cluster is already running at --join, and this initial member "
                              "cannot take part in it: ") +
                  (*discarded ? "it will join the cluster at its next start"
                              : "check the logs of the other members"));
}

}  // namespace

int check_service(const Options& options) {
    std::signal(SIGBUS, end_for_want_of_a_page);
    if (uses_hidden_credentials(options.tls)) {
        complain(
            "the TLS files are not checked, because this process has no access to the unit's "
            "credentials");
    } else if (const auto tls_manager = TlsManager::open(options.tls); !tls_manager) {
        return refuse(tls_manager.error().what);
    }
    const auto first_operator = first_operator_of(options);
    if (!first_operator) return refuse(first_operator.error().what);
    if (const auto error = AuditLog::check(options.access.audit_file)) return refuse(error->what);
    if (const auto group = socket_group_of(options); !group) return refuse(group.error().what);
    const auto error = check_directory(options);
    if (error && error->is_in_use) return check_in_child_process(options);
    return error ? refuse(options, *error) : 0;
}

int run_service(Options options, const ReadOptionsAgain& read_again) {
    const Options given = options;
    reap_orphans();
    // Before any thread starts, so that all of them leave signals to the main thread.
    const sigset_t set = handled_signals();
    pthread_sigmask(SIG_BLOCK, &set, nullptr);
    std::signal(SIGPIPE, SIG_IGN);
    std::signal(SIGXFSZ, SIG_IGN);  // The call fails instead, and says why.
    std::signal(SIGBUS, end_for_want_of_a_page);
    make_room_for_connections(options.http);
    options.http.access_log = std::bind_front(log_request, options.logs_traces);
    log::set_format(options.log_format.value_or(log::format_for_stderr()));
    const auto socket_group = socket_group_of(options);
    if (!socket_group) return refuse(socket_group.error().what);
    options.http.access.socket_group = *socket_group;
    const auto tls_manager = TlsManager::open(options.tls);
    if (!tls_manager) return refuse(tls_manager.error().what);
    options.http.tls = (*tls_manager)->for_clients();
    const auto audit = AuditLog::open(options.access.audit_file);
    if (!audit) return refuse(audit.error().what);
    connect_audit(options, *audit);
    connect_key_refresher(options.http.access);

    const auto for_clients = addresses_to_bind(options.listen);
    const auto for_peers = addresses_to_bind(options.peer_listen);
    std::vector listeners{for_clients, for_peers};
    if (options.consul_listen) listeners.push_back(addresses_to_bind(*options.consul_listen));
    if (std::ranges::any_of(listeners, &std::vector<Address>::empty)) return 0;
    const std::vector sockets{options.is_socket_given ? options.socket : "", options.consul_socket};
    if (const auto free = can_listen(listeners, sockets); !free) return refuse(free.error().what);
    auto node = open_node(options, for_peers, **tls_manager);
    if (!node) return refuse(options, node.error());
    auto server = std::make_unique<api::Server>(**node, options.http);
    const auto port = server->listen(for_clients);
    if (!port) return refuse(port.error().what);
    if (options.consul_listen) {
        const auto other = server->listen(listeners.back(), api::Server::Api::consul);
        if (!other) return refuse(other.error().what);
    } else if (!options.consul_socket.empty()) {
        const auto other = server->listen_at(options.consul_socket, api::Server::Api::consul);
        if (!other) return refuse(other.error().what);
    }
    const auto socket =
        options.socket.empty() ? Result<void, ConfigError>() : server->listen_at(options.socket);
    if (!socket && options.is_socket_given) return refuse(socket.error().what);

    // Only now: a start that fails says one line, and nothing else.
    log::start(log::format(), options.log_level);
    {
        const ManagerPatience patience;  // The log behind the state is executed again.
        (*node)->start();
    }
    options.http.access.key_refresher->start(**node);
    server->start();
    (*node)->monitor_memory();
    log::write(log::serving, {{"version", GAVEL_VERSION},
                              {"listen", to_string(options.listen)},
                              {"peer_listen", to_string(options.peer_listen)},
                              {"data_dir", options.data_dir.string()},
                              {"max_connections", options.http.connections_max},
                              {"applied", (*node)->applied()}});
    if (!socket) log::write(log::socket_unavailable, {{"reason", socket.error().what}});
    warn_of_a_small_map("--log-map-size", options.log_map_bytes, log_map_bytes_advised);
    warn_of_a_small_map("--state-map-size", options.state_map_bytes, state_map_bytes_advised);
    warn_if_unreachable("--listen", options.listen, for_clients);
    warn_if_unreachable("--peer-listen", options.peer_listen, for_peers);
    if (options.consul_listen) {
        log::write(log::serving_consul, {{"listen", to_string(*options.consul_listen)}});
        warn_if_unreachable("--consul-listen", *options.consul_listen, listeners.back());
    } else if (!options.consul_socket.empty()) {
        log::write(log::serving_consul, {{"listen", "unix:" + options.consul_socket}});
    }
    notify::ready();

    const End end = wait_for_the_end(given, **node, read_again, **tls_manager, **audit);
    notify::stopping();
    const ManagerPatience patience;
    if (end == End::asked) drain(**node, options.drain_time);
    (*node)->hand_over(hand_over_patience);
    options.http.access.key_refresher->stop();
    server->stop(drain_bound);
    (*node)->stop();
    log::write(log::stopped);
    int code = 0;
    if (end == End::missed_the_founding) {
        server.reset();
        node->reset();
        code = give_up_founding(options);
    }
    persistence::end_soon(code);  // Though the line may find no reader.
    (*audit)->stop();
    log::stop();
    server.reset();
    // The node would wait for a commit under way, and free a large state key by key.
    if (!looks_for_leaks()) std::_Exit(code);
    return code;
}

}  // namespace gavel::daemon
