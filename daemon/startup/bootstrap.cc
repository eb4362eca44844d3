#include "daemon/startup/bootstrap.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <random>
#include <set>
#include <span>

#include "base/hash.h"
#include "base/hex.h"
#include "statemachine/levels.h"
#include "statemachine/limits.h"

namespace gavel::daemon {
namespace {

constexpr std::size_t members_max = statemachine::Limits{}.voters;

// The members as the options give them; without a list this member is alone.
Result<std::vector<InitialMember>, ConfigError> initial_members(const Options& options) {
    if (options.initial_cluster) {
        auto members = parse_initial_cluster(*options.initial_cluster);
        if (members.has_error()) return members;
        for (const auto& member : *members) {
            const auto error = check_peer_address(member.peer_address, "--initial-cluster");
            if (error) return *error;
        }
        return members;
    }
    const auto address = own_peer_address(options);
    if (!address) return address.error();
    return std::vector<InitialMember>{{.id = {1},
                                       .name = options.name.value_or(std::string(name_default)),
                                       .peer_address = *address}};
}

std::string_view first_label(std::string_view host) { return host.substr(0, host.find('.')); }

// The member that is called like the host, or else the only one whose address names the host.
std::optional<InitialMember> member_on_host(const std::vector<InitialMember>& members,
                                            std::string_view host) {
    const auto only = [&](const auto& fits) -> std::optional<InitialMember> {
        if (std::ranges::count_if(members, fits) != 1) return std::nullopt;
        return *std::ranges::find_if(members, fits);
    };
    const auto named =
        only([&](const InitialMember& each) { return same_host(each.name, first_label(host)); });
    if (named) return named;
    return only([&](const InitialMember& each) {
        const std::string& there = each.peer_address.host;
        return !is_numeric(each.peer_address) &&
               (same_host(there, host) || same_host(first_label(there), host) ||
                same_host(there, first_label(host)));
    });
}

// Which of the members this one is.
Result<InitialMember, ConfigError> own_entry(const Options& options,
                                             const std::vector<InitialMember>& members) {
    if (options.name) {
        const auto found = std::ranges::find(members, *options.name, &InitialMember::name);
        if (found != members.end()) return *found;
        return ConfigError{"--initial-cluster does not include this member, '" + *options.name +
                           "'"};
    }
    if (members.size() == 1) return members.front();
    if (const auto found = member_on_host(members, options.host_name)) return *found;
    return ConfigError{"--initial-cluster lists several members, and none matches the host name '" +
                       options.host_name + "'; set --name to select one"};
}

std::optional<InitialMember> own_entry_in_list(const Options& options) {
    const auto members = parse_initial_cluster(options.initial_cluster.value_or(""));
    if (!members) return std::nullopt;
    const auto own = own_entry(options, *members);
    return own ? std::optional(*own) : std::nullopt;
}

// The cluster's id and its first state are made from the list, so all founders need one spelling.
std::vector<InitialMember> in_lower_case(std::vector<InitialMember> members) {
    for (InitialMember& member : members) {
        std::string& host = member.peer_address.host;
        // The name of an interface, behind '%', has case.
        for (char& c : std::span(host).first(std::min(host.size(), host.find('%')))) {
            c = absl::ascii_tolower(static_cast<unsigned char>(c));
        }
    }
    return members;
}

std::string made_with(const std::string& option, const std::string& kept,
                      const std::string& given) {
    return "the data directory was created with --" + option + " '" + kept + "', not '" + given +
           "'";
}

}  // namespace

std::optional<ConfigError> check_peer_address(const Address& address, std::string_view option) {
    const std::string text = to_string(address);
    if (text.size() <= statemachine::address_bytes_max) return std::nullopt;
    return ConfigError{std::string(option) + ": the peer address '" + text + "' is longer than " +
                       std::to_string(statemachine::address_bytes_max) + " bytes"};
}

bool is_member_name(std::string_view name) {
    return !name.empty() && name.size() <= statemachine::member_name_bytes_max &&
           std::ranges::all_of(name, [](char c) {
               return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
           });
}

Result<std::vector<InitialMember>, ConfigError> parse_initial_cluster(std::string_view text) {
    std::vector<InitialMember> members;
    std::set<Address> addresses;
    for (std::string_view rest = text;;) {
        const auto comma = rest.find(',');
        const std::string_view entry = rest.substr(0, comma);
        const auto equals = entry.find('=');
        if (equals == std::string_view::npos || !is_member_name(entry.substr(0, equals))) {
            return ConfigError{
                "'" + std::string(entry) +
                "' is not NAME=HOST:PORT, where NAME is 1 to 63 characters from a-z, 0-9 and '-'"};
        }
        auto address = parse_address(entry.substr(equals + 1));
        if (address.has_error()) return address.error();
        if (!addresses.insert(*address).second) {
            return ConfigError{"two members have the address " + to_string(*address)};
        }
        members.push_back({.name = std::string(entry.substr(0, equals)), .peer_address = *address});
        if (comma == std::string_view::npos) break;
        rest.remove_prefix(comma + 1);
    }
    if (members.size() > members_max) {
        return ConfigError{"a cluster must have 1 to 7 initial members, not " +
                           std::to_string(members.size())};
    }
    std::ranges::sort(members, {}, &InitialMember::name);
    for (std::size_t i = 0; i < members.size(); ++i) {
        if (i > 0 && members[i - 1].name == members[i].name) {
            return ConfigError{"two members have the name '" + members[i].name + "'"};
        }
        members[i].id = {static_cast<std::uint16_t>(i + 1)};
    }
    return members;
}

std::string to_string(const std::vector<InitialMember>& members) {
    std::string text;
    for (const auto& member : members) {
        if (!text.empty()) text += ',';
        text += member.name + '=' + to_string(member.peer_address);
    }
    return text;
}

std::vector<statemachine::Member> founders_of(const persistence::Identity& identity) {
    std::vector<statemachine::Member> founders;
    const auto members = parse_initial_cluster(identity.initial_cluster);
    if (!members) return founders;
    for (const auto& member : *members) {
        founders.push_back({.id = member.id.number,
                            .name = member.name,
                            .peer_address = to_string(member.peer_address)});
    }
    return founders;
}

std::string cluster_id(const std::vector<InitialMember>& members, std::uint64_t alpha,
                       std::string_view token) {
    const std::string whole =
        to_string(members) + '\n' + std::to_string(alpha) + '\n' + std::string(token);
    return hex(hash64(whole, 1)) + hex(hash64(whole, 2));
}

bool is_founder(const Options& options) { return own_entry_in_list(options).has_value(); }

bool is_lone_founder(const persistence::Identity& identity) {
    // A cluster that was recovered begins with a higher number.
    return identity.member == 1 && identity.contacts.empty() && founders_of(identity).size() == 1;
}

std::optional<std::string> name_to_join_by(const Options& options) {
    if (options.name || !options.initial_cluster) return options.name;
    if (const auto own = own_entry_in_list(options)) return own->name;
    std::string name(first_label(options.host_name));
    absl::AsciiStrToLower(&name);
    return is_member_name(name) ? std::optional(name) : std::nullopt;
}

std::string without_wildcard(const std::string& client_url, const Address& peer_address,
                             const std::string& host_name) {
    auto url = parse_client_url(client_url);
    if (!url || !is_wildcard(url->address)) return client_url;
    const auto is_ipv6 = [](const Address& address) {
        return address.host.find(':') != std::string::npos;
    };
    const bool is_served_there = !is_wildcard(peer_address) && !is_loopback(peer_address) &&
                                 (is_ipv6(url->address) || !is_ipv6(peer_address));
    url->address.host = is_served_there ? peer_address.host : host_name;
    const std::string text = to_string(*url);
    const bool can_be_told = parse_client_url(text) && text.size() <= statemachine::label_bytes_max;
    return can_be_told ? text : client_url;
}

Result<Address, ConfigError> own_peer_address(const Options& options) {
    const auto listed = options.peer_addresses.find(name_to_join_by(options).value_or(""));
    if (!options.peer_advertise && is_wildcard(options.peer_listen) &&
        listed != options.peer_addresses.end())
        return listed->second;
    // Hosts that share one file can say nothing of themselves in it.
    if (!options.peer_advertise && is_wildcard(options.peer_listen) && options.initial_cluster) {
        const auto own = own_entry_in_list(options);
        return own ? own->peer_address : Address{options.host_name, options.peer_listen.port};
    }
    const bool advertised = options.peer_advertise.has_value();
    const Address& address = advertised ? *options.peer_advertise : options.peer_listen;
    const auto error =
        check_peer_address(address, advertised ? "--peer-advertise" : "--peer-listen");
    if (error) return *error;
    return address;
}

Result<persistence::Identity, ConfigError> new_identity(const Options& options,
                                                        std::uint64_t incarnation) {
    const auto given = initial_members(options);
    if (given.has_error()) return given.error();
    const auto members = in_lower_case(*given);
    const auto own = own_entry(options, members);
    if (own.has_error()) return own.error();
    if (options.peer_advertise && own->peer_address != *options.peer_advertise) {
        return ConfigError{"--peer-advertise " + to_string(*options.peer_advertise) +
                           " differs from the address in --initial-cluster for '" + own->name +
                           "'"};
    }
    const std::uint64_t alpha = options.alpha.value_or(alpha_default);
    return persistence::Identity{
        .cluster_id = cluster_id(members, alpha, options.cluster_token.value_or("")),
        .name = own->name,
        .member = own->id.number,
        .incarnation = incarnation,
        .alpha = alpha,
        .format_level = statemachine::first_level,
        .initial_cluster = to_string(members),
        .peer_address = to_string(own->peer_address)};
}

core::ConfiguredAddresses given_addresses(const Options& options,
                                          const persistence::Identity& identity) {
    core::ConfiguredAddresses given{.listen = options.peer_listen,
                                    .advertise = options.peer_advertise,
                                    .by_name = options.peer_addresses};
    const auto founders = parse_initial_cluster(options.initial_cluster.value_or(""));
    if (!founders) return given;
    // A member that has joined may have another list than the founders had.
    for (const statemachine::Member& founder : founders_of(identity)) {
        const auto listed = std::ranges::find(*founders, founder.name, &InitialMember::name);
        if (listed != founders->end()) given.initial_members[founder.id] = listed->peer_address;
    }
    return given;
}

std::uint64_t random_number() {
    std::random_device device;
    return static_cast<std::uint64_t>(device()) << 32 | device();
}

std::optional<std::string> contradiction(const Options& options,
                                         const persistence::Identity& kept) {
    if (options.name && *options.name != kept.name) {
        return made_with("name", kept.name, *options.name);
    }
    // Whoever has joined never used the list, and its cluster may have been recovered since.
    const bool has_joined = !options.join.empty() && !kept.contacts.empty();
    if (options.alpha && *options.alpha != kept.alpha && !has_joined) {
        return made_with("alpha", std::to_string(kept.alpha), std::to_string(*options.alpha));
    }
    if (options.initial_cluster && !has_joined) {
        const auto given = initial_members(options);
        if (!given) return given.error().what;
        for (const InitialMember& member : *given) {
            const std::string at = to_string(member.peer_address);
            if (is_wildcard(member.peer_address) &&
                kept.initial_cluster.find('=' + at) == std::string::npos)
                return "--initial-cluster: members cannot connect to the wildcard address " + at;
        }
        if (!std::ranges::equal(*given, founders_of(kept), {}, &InitialMember::name,
                                &statemachine::Member::name)) {
            return made_with("initial-cluster", kept.initial_cluster, to_string(*given)) +
                   "; only the addresses may change";
        }
    }
    if (options.peer_advertise && to_string(*options.peer_advertise) != kept.peer_address) {
        if (is_wildcard(*options.peer_advertise))
            return "--peer-advertise: members cannot connect to the wildcard address " +
                   to_string(*options.peer_advertise);
        if (auto error = check_peer_address(*options.peer_advertise, "--peer-advertise"))
            return error->what;
    }
    if (options.cluster_token && !has_joined) {
        const auto members = parse_initial_cluster(kept.initial_cluster);
        if (cluster_id(*members, kept.alpha, *options.cluster_token) != kept.cluster_id) {
            return "the data directory was created with a different --cluster-token";
        }
    }
    return std::nullopt;
}

}  // namespace gavel::daemon
