#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/options.h"
#include "base/address.h"
#include "base/result.h"
#include "daemon/config/security_options.h"
#include "daemon/logging/log.h"
#include "daemon/undecodable.h"
#include "paxos/messages.h"
#include "paxos/options.h"

namespace gavel::daemon {

// What an operator may set. daemon/config/settings.cc describes each option.
struct Options {
    // Who this member is. Kept in the data directory when that is made; what is given later must
    // agree with it, but for addresses. None: not given.
    std::optional<std::string> name{};
    std::optional<std::string> initial_cluster{};
    std::optional<std::string> cluster_token{};
    std::optional<std::uint64_t> alpha{};
    std::vector<Address> join{};  // Members of a running cluster, where they serve clients.
    bool joins_by_tls = false;
    std::optional<std::string> join_as{};  // None: as it was registered, and else a voter.
    bool begins_by_clock = true;  // A cluster that this member founds; false: at revision 1.

    std::string host_name{};  // Of this machine; no option.
    // A start that can never succeed exits with 78. Released scripts expect 1, so the unit asks.
    bool has_distinct_exit_codes = false;

    std::filesystem::path data_dir{};
    Address listen{"127.0.0.1", 7400};
    Address peer_listen{"127.0.0.1", 7500};
    std::optional<Address> consul_listen{};
    std::string consul_socket{};  // This is set instead if --consul-listen names a Unix socket.
    std::string socket{};         // An absolute path. Empty: none.
    bool is_socket_given = false;
    std::string advertise{};
    std::optional<Address> peer_advertise{};
    std::map<std::string, Address> peer_addresses{};  // By name.
    bool insecure_listen = false;
    TlsConfig tls{};
    AccessConfig access{};

    std::optional<log::Format> log_format{};  // None: what suits stderr.
    log::Level log_level = log::Level::info;
    bool logs_traces = false;
    std::chrono::milliseconds drain_time{};

    paxos::Options protocol{};
    std::uint64_t log_retention = 100'000;  // Commands that are kept for lagging members.
    std::uint64_t log_map_bytes = 16ULL << 30;
    std::uint64_t state_map_bytes = 16ULL << 30;
    std::uint64_t peer_queue_bytes = 32ULL << 20;
    Slots skipped_slots{};  // If their commands cannot be decoded.

    api::ServerOptions http{};
};

// Where a member serves clients: "http://HOST:PORT" or "https://HOST:PORT".
struct ClientUrl {
    Address address{};
    bool is_secure{};
};
std::optional<ClientUrl> parse_client_url(std::string_view text);
std::string to_string(const ClientUrl& url);

inline constexpr std::uint64_t alpha_max = 4'096;
inline constexpr std::uint64_t alpha_default = 512;
inline constexpr std::string_view name_default = "default";

}  // namespace gavel::daemon
