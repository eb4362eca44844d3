#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "core/membership/address_book.h"
#include "daemon/config/options.h"
#include "paxos/types.h"
#include "persistence/identity.h"
#include "statemachine/types.h"

// How a cluster comes to be: every member is told the same list of names and peer addresses, and
// derives from it alone who it is, who the others are and which cluster this is.
namespace gavel::daemon {

struct InitialMember {
    paxos::MemberId id{};  // 1, 2, …: follows the sorted names.
    std::string name{};
    Address peer_address{};
    bool operator==(const InitialMember&) const = default;
};

bool is_member_name(std::string_view name);

// NAME=HOST:PORT,… with 1 to 7 members, whose names and addresses are all different; sorted.
Result<std::vector<InitialMember>, ConfigError> parse_initial_cluster(std::string_view text);
std::string to_string(const std::vector<InitialMember>& members);
// Those of whom a data directory was told when it was made.
std::vector<statemachine::Member> founders_of(const persistence::Identity& identity);

// The same wherever it is computed; `token` tells clusters with equal members apart.
// The ID is derived from the initial members, alpha and the cluster token. Member IDs follow the
// order of the sorted names.
std::string cluster_id(const std::vector<InitialMember>& members, std::uint64_t alpha,
                       std::string_view token);

// What is wrong with the address that `option` gives a member: the others could not be told of it.
std::optional<ConfigError> check_peer_address(const Address& address, std::string_view option);

// --initial-cluster has this member, by --name or by the host's name.
bool is_founder(const Options& options);
// The directory was made as a cluster of one, whoever has joined since.
bool is_lone_founder(const persistence::Identity& identity);
// None: a name is to be drawn.
std::optional<std::string> name_to_join_by(const Options& options);

// Nobody can dial a wildcard, so clients are told the host at which members reach this one.
std::string without_wildcard(const std::string& client_url, const Address& peer_address,
                             const std::string& host_name);

// Where the others reach a member that is alone or joins.
Result<Address, ConfigError> own_peer_address(const Options& options);

core::ConfiguredAddresses given_addresses(const Options& options,
                                          const persistence::Identity& identity);

// What a new data directory is to remember. `incarnation`: random.
Result<persistence::Identity, ConfigError> new_identity(const Options& options,
                                                        std::uint64_t incarnation);
std::uint64_t random_number();

// What was given and is not what the data directory was made with; nothing: they agree.
std::optional<std::string> contradiction(const Options& options, const persistence::Identity& kept);

}  // namespace gavel::daemon
