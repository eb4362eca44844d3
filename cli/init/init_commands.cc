// `gavel init` writes the files of a new secure cluster, and contacts no member. `gavel member
// init` writes the folder of a member that will join such a cluster.

#include "cli/init/init_commands.h"

#include <absl/strings/str_cat.h>
#include <sys/stat.h>
#include <unistd.h>
#include <ranges>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <ostream>
#include <set>
#include <utility>

#include "base/text_format.h"
#include "cli/client/credentials.h"
#include "cli/client/destination.h"
#include "cli/commands.h"
#include "cli/commands/cert_commands.h"
#include "cli/common/json.h"
#include "cli/common/rfc3339.h"
#include "cli/common/text.h"
#include "cli/context.h"
#include "cli/files/files.h"
#include "cli/files/input.h"
#include "cli/output/render.h"
#include "cli/runner.h"
#include "tls/authority.h"
#include "tls/certificate.h"
#include "tls/token.h"

namespace gavel::cli {
namespace {

constexpr std::uint64_t member_certificate_days = 365;

// How a member gets into its cluster.
struct Admission {
    std::vector<std::pair<std::string, std::string>> options{};  // These go into gaveld.toml.
    std::string join_token{};                                    // An initial member has none.
};

struct MemberFolder {
    PlannedMember member{};
    std::filesystem::path path{};
    tls::Date expires{};
};

// The folder that `gavel init` writes. It stays with the administrator, who copies only
// hosts/NAME to each host. docs/deploy.md describes the layout. Only the owner can read any of it.
class ClusterFolder {
public:
    explicit ClusterFolder(std::filesystem::path path) : path_(std::move(path)) {}

    std::filesystem::path certificates() const { return path_ / "certs"; }
    std::filesystem::path member_ca() const { return certificates() / "member-ca.crt"; }
    std::filesystem::path admin_token() const { return path_ / "admin.token"; }

    // Fills the empty folder. Every member's certificate will also name the `aliases`.
    void create(const std::string& token, const std::vector<std::string>& aliases,
                std::uint64_t member_days) const;
    // Fails unless add_member() can issue certificates.
    void check() const;
    // Moves the files of an earlier member with this name into retired/, so that the next one gets
    // a new key.
    void retire(const std::string& name) const;
    MemberFolder add_member(const PlannedMember& member, const Admission& admission,
                            std::uint64_t days) const;

private:
    std::filesystem::path path_;
};

constexpr std::size_t planned_name_bytes_max = 63;
constexpr std::size_t planned_members_max = 7;

namespace fs = std::filesystem;

constexpr std::uint64_t authority_days_min = 3'650;

std::string member_config(const PlannedMember& member, const Admission& admission) {
    const std::string interface = is_loopback(member.peer_address()) ? member.host : "::";
    std::string text =
        "# The configuration of one member. Paths are relative to this file. See gaveld(8).\n";
    const auto add = [&text](const std::string& option, const std::string& value) {
        // A JSON string is also a TOML string.
        text += option + " = " + nlohmann::json(value).dump() + '\n';
    };
    add("name", member.name);
    add("listen", to_string(Address{interface, member.client_port}));
    add("advertise", member.url());
    add("peer-listen", to_string(Address{interface, member.peer_port}));
    add("peer-advertise", to_string(member.peer_address()));
    for (const auto& [option, value] : admission.options) add(option, value);
    if (!admission.join_token.empty()) add("join-token-file", "join.token");
    return text + R"(
require-access = true
tls-cert = "member.crt"
tls-key = "member.key"
tls-client-ca = "client-ca.crt"
tls-client = "optional"
peer-cert = "member.crt"
peer-key = "member.key"
peer-ca = "member-ca.crt"
)";
}

void ClusterFolder::create(const std::string& token, const std::vector<std::string>& aliases,
                           std::uint64_t member_days) const {
    make_authorities(certificates(),
                     validity_for(tls::date_now(), std::max(member_days, authority_days_min)));
    write_private_file(admin_token(), token + '\n');
    write_private_file(path_ / "aliases", join_list(aliases, "\n") + '\n');
}

void ClusterFolder::check() const {
    for (const fs::path& file : {path_ / "aliases", member_ca(), certificates() / "member-ca.key",
                                 certificates() / "client-ca.crt"}) {
        if (::access(file.c_str(), R_OK) == 0) continue;
        throw CommandFailure("cannot read " + file.string() + ": " + std::strerror(errno) +
                             "; use --dir to select the folder that gavel init wrote");
    }
}

void ClusterFolder::retire(const std::string& name) const {
    const fs::path target = path_ / "retired" / (name + '-' + random_id().substr(0, 8));
    const fs::path members = certificates() / "members";
    for (const fs::path& old :
         {path_ / "hosts" / name, members / (name + ".crt"), members / (name + ".key")}) {
        std::error_code error;
        if (!fs::exists(fs::symlink_status(old, error))) continue;
        make_private_folder(target.parent_path());
        make_private_folder(target);
        fs::rename(old, target / old.filename(), error);
        if (error) throw CommandFailure("cannot move " + old.string() + ": " + error.message());
    }
}

MemberFolder ClusterFolder::add_member(const PlannedMember& member, const Admission& admission,
                                       std::uint64_t days) const {
    tls::Subject subject{.name = member.name, .hosts = {member.host}};
    std::ifstream aliases(path_ / "aliases");
    for (std::string alias; aliases >> alias;) {
        const auto host = tls::read_host(alias);
        if (!host) throw CommandFailure((path_ / "aliases").string() + ": " + host.error().what);
        if (std::ranges::count(subject.hosts, *host) == 0) subject.hosts.push_back(*host);
    }
    const tls::Date now = tls::date_now();
    const auto issued =
        make_certificate(certificates(), {CertRole::member, subject, validity_for(now, days)}, now);

    std::vector<std::pair<std::string, std::string>> files{
        {"gaveld.toml", member_config(member, admission)}};
    if (!admission.join_token.empty())
        files.emplace_back("join.token", admission.join_token + '\n');
    for (const auto& [name, source] : {std::pair<const char*, fs::path>("member.crt", issued.file),
                                       {"member.key", issued.key_file},
                                       {"member-ca.crt", member_ca()},
                                       {"client-ca.crt", certificates() / "client-ca.crt"}}) {
        files.emplace_back(name, read_input(source));
    }
    const fs::path folder = path_ / "hosts" / member.name;
    make_private_folder(folder.parent_path());
    make_private_folder(folder);
    for (const auto& [name, text] : files) write_private_file(folder / name, text);
    return MemberFolder{member, folder, issued.certificate.validity().ends};
}

// Lists the folders, and says how to start their members.
void print_member_folders(const Context& context, const std::vector<MemberFolder>& folders) {
    auto items = nlohmann::json::array();
    for (const auto& [member, path, expires] : folders) {
        items.push_back({{"name", member.name},
                         {"client_address", member.url()},
                         {"peer_address", to_string(member.peer_address())},
                         {"folder", path.string()},
                         {"expires", write_rfc3339(expires)}});
    }
    print_list(context, items,
               {column("MEMBER", "name"), column("CLIENTS", "client_address"),
                column("FOLDER", "folder"), column("CERTIFICATE EXPIRES", "expires")},
               "folder");
    if (context.format != Format::table) return;
    context.out << "\nCopy " << (folders.size() == 1 ? "the" : "each")
                << " folder to its host, and run there: sudo gaveld-setup FOLDER\n";
}

struct InitOptions {
    std::string name{};
    std::vector<std::string> members{};
    std::vector<std::string> aliases{};
    std::string folder{};
    std::optional<std::uint64_t> days{};
};

struct ClusterPlan {
    std::string name{};
    std::filesystem::path folder{};
    std::vector<PlannedMember> members{};
    std::vector<std::string> aliases{};
    NamedCluster named{};
    std::uint64_t days{};
};

ClusterPlan plan_cluster(const InitOptions& options, const Target& flags) {
    if (!is_cluster_name(options.name)) {
        throw CommandFailure(
            "'" + options.name +
            "' is not a cluster name of 1 to 63 letters, digits, '-' or '_'; usage: "
            "gavel init CLUSTER NAME=HOST...");
    }
    const auto members = parse_planned_members(options.members);
    ClusterPlan plan{.name = options.name,
                     .folder = options.folder.empty() ? options.name : options.folder,
                     .members = members,
                     .days = options.days.value_or(member_certificate_days)};
    std::vector<std::string> aliases = options.aliases;
    for (const std::string& text : flags.endpoints) {
        const auto endpoint = require(parse_endpoint(text, true));
        if (endpoint.is_socket() || !endpoint.is_secure)
            throw CommandFailure("--endpoint: " + endpoint.url() + " must be an https:// URL");
        plan.named.endpoints.push_back(endpoint.url());
        aliases.push_back(endpoint.host);
    }
    if (aliases.size() >= cert_hosts_max) throw CommandFailure("at most 99 aliases are allowed");
    for (const std::string& alias : aliases) {
        const auto host = tls::read_host(alias);
        if (!host) throw CommandFailure("invalid alias: " + host.error().what);
        plan.aliases.push_back(*host);
    }
    if (flags.endpoints.empty()) {
        for (const PlannedMember& member : members) plan.named.endpoints.push_back(member.url());
    }
    std::error_code ignored;
    const ClusterFolder folder(std::filesystem::absolute(plan.folder, ignored).lexically_normal());
    plan.named.tls.authorities = folder.member_ca();
    plan.named.tls.token = folder.admin_token();
    return plan;
}

std::vector<MemberFolder> write_cluster_folder(const ClusterPlan& plan) {
    const ClusterFolder folder(plan.folder);
    const std::string token = tls::make_token();
    folder.create(token, plan.aliases, plan.days);

    std::vector<std::string> list;
    list.reserve(plan.members.size());
    for (const PlannedMember& member : plan.members)
        list.push_back(member.name + '=' + to_string(member.peer_address()));
    // The hosts get only a digest, so that one that leaves the cluster keeps no credential.
    Admission admission{
        .options = {{"initial-cluster", join_list(list, ",")},
                    {"first-token-digest", to_string(tls::digest_token(token).value())}}};
    // This makes gaveld reject a data directory of an earlier cluster with the same members. A
    // single member may keep its directory, which is how it moves onto the network.
    if (list.size() > 1) admission.options.emplace_back("cluster-token", random_id());

    std::vector<MemberFolder> written;
    written.reserve(plan.members.size());
    for (const PlannedMember& member : plan.members)
        written.push_back(folder.add_member(member, admission, plan.days));
    return written;
}

// An equal definition remains from an earlier run whose folder was deleted, and is reused.
void name_cluster(const ClusterPlan& plan, const SearchPaths& places) {
    const auto all = read_named_clusters(places.clusters_file, places.home);
    const auto known = all.by_name.find(plan.name);
    if (known == all.by_name.end()) {
        add_named_cluster(places.clusters_file, places.home, plan.name, plan.named);
    } else if (known->second.endpoints != plan.named.endpoints ||
               known->second.tls.authorities != plan.named.tls.authorities ||
               known->second.tls.token != plan.named.tls.token) {
        throw CommandFailure("cluster " + plan.name + " is already defined in " +
                             places.clusters_file + "; choose another name, or remove [clusters." +
                             plan.name + "] there");
    }
    // The new cluster cannot have the fingerprint of an earlier one with this name.
    std::error_code ignored;
    std::filesystem::remove(fingerprint_file_of(places.clusters_file, plan.name), ignored);
}

// Returns `read()`, whose failure is a mistake in the arguments.
template <class Read>
auto from_arguments(const Read& read) {
    try {
        return read();
    } catch (const CommandFailure& failure) {
        throw exit_with(exit_usage, failure.message);
    }
}

void init_cluster(const Context& context, const InitOptions& options) {
    const auto plan = from_arguments([&] { return plan_cluster(options, context.flags); });
    if (context.places.clusters_file.empty())
        throw CommandFailure("gavel init requires HOME or XDG_CONFIG_HOME to be set");
    const std::string folder = plan.folder;
    if (::mkdir(folder.c_str(), S_IRWXU) != 0) {
        throw CommandFailure(errno == EEXIST
                                 ? folder +
                                       " already exists; choose another name or --dir, or add "
                                       "a member with gavel member init NAME=HOST"
                                 : "cannot create " + folder + ": " + std::strerror(errno));
    }
    std::vector<MemberFolder> written;
    try {
        written = write_cluster_folder(plan);
        name_cluster(plan, context.places);
    } catch (const CommandFailure&) {
        std::error_code ignored;
        std::filesystem::remove_all(folder, ignored);
        throw;
    }
    print_member_folders(context, written);
    if (context.format == Format::table) {
        context.out << "Then check the cluster from here: gavel --cluster " << plan.name
                    << " doctor\nKeep " << printable(folder)
                    << " private: it has the CA keys and the administrator's access token.\n";
    }
}

struct MemberInitOptions {
    std::string member{};
    std::string folder{};
    std::optional<std::uint64_t> days{};
};

// Returns the client addresses at which `joiner` can join the cluster with these members.
std::vector<std::string> join_urls(const nlohmann::json& members, const PlannedMember& joiner) {
    std::vector<std::string> urls;
    for (const auto& member : members) {
        const std::string name = text_of(member, "name");
        const std::string url = text_of(member, "client_address");
        const auto peer = parse_address(text_of(member, "peer_address"));
        // A member that was registered with `gavel member add` has not started yet.
        if (name == joiner.name && url.empty() && peer && *peer == joiner.peer_address()) continue;
        if (name == joiner.name) {
            throw CommandFailure(absl::StrCat(name,
                                              " is already a member; choose another name, or to "
                                              "replace it, first run: gavel member rm ",
                                              name));
        }
        if (url == joiner.url() || (peer && *peer == joiner.peer_address()))
            throw CommandFailure("member " + name + " already uses this host and port");
        if (peer && is_loopback(*peer) != is_loopback(joiner.peer_address())) {
            throw CommandFailure("member " + name + " at " + to_string(*peer) + " and " +
                                 joiner.host +
                                 " cannot reach each other, because only one is on loopback");
        }
        if (url.starts_with("https://")) urls.push_back(url);
    }
    if (urls.empty())
        throw CommandFailure("no member of this cluster advertises an https:// address");
    return urls;
}

// A certificate from another cluster's CA could never join.
void check_same_ca(const Context& context, const ClusterFolder& folder) {
    if (!context.endpoints.front().is_secure) return;
    const std::vector urls(std::from_range,
                           std::views::transform(context.endpoints, &Endpoint::url));
    const auto endpoints = choose_endpoints(urls, TlsFiles{.authorities = folder.member_ca()});
    const auto response = Client(endpoints).call({.target = "/livez"});
    if (response) return;
    throw CommandFailure(folder.member_ca().string() + " does not verify this cluster: " +
                         describe(response.error()) + "; use --dir to select its folder");
}

void init_member(const Context& context, const MemberInitOptions& options) {
    const auto joiner = from_arguments([&] { return parse_planned_member(options.member); });
    const std::string path = options.folder.empty() ? context.cluster : options.folder;
    if (path.empty())
        throw exit_with(exit_usage, "give a named cluster, or the folder of gavel init with --dir");
    const ClusterFolder folder(path);
    folder.check();

    const auto listed = request(context, {.target = "/v1/members"});
    const auto urls = join_urls(array_in(listed, "members"), joiner);
    check_same_ca(context, folder);

    const auto invitation = request(
        context,
        write_call("POST", "/v1/access/invitations", nlohmann::json{{"name", joiner.name}}.dump()));
    // Only the first response contains the secret.
    if (!invitation.contains("token"))
        throw CommandFailure("the response with the join token was lost; try again");
    folder.retire(joiner.name);
    const auto written = folder.add_member(
        joiner,
        {.options = {{"join", join_list(urls, ",")}}, .join_token = text_of(invitation, "token")},
        options.days.value_or(member_certificate_days));
    print_member_folders(context, {written});
    if (context.format == Format::table) context.out << "Its join token expires in one hour.\n";
}

}  // namespace

PlannedMember parse_planned_member(std::string_view entry) {
    const std::size_t equals = entry.find('=');
    if (equals == entry.npos) throw CommandFailure("'" + std::string(entry) + "' is not NAME=HOST");
    const std::string_view name = entry.substr(0, equals);
    PlannedMember member{.name = std::string(name)};
    if (name.empty() || name.size() > planned_name_bytes_max || name.starts_with('-') ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != name.npos) {
        throw CommandFailure(
            "the member name '" + member.name +
            "' must be 1 to 63 characters from a-z, 0-9 and '-', and not start with '-'");
    }
    const auto invalid = [&](const std::string& why) {
        return CommandFailure("member " + member.name + ": " + why);
    };
    std::string host(entry.substr(equals + 1));
    if (parse_address(host)) {
        throw invalid("give both ports or none, as in HOST:7400:7500 for clients and members");
    }
    const std::size_t colon = host.rfind(':');
    if (const auto clients = parse_address(host.substr(0, colon))) {
        const auto peers = parse_address("host" + host.substr(colon));
        if (!peers) throw invalid("the peer port must be a number from 1 to 65535");
        if (peers->port == clients->port) throw invalid("the two ports must differ");
        host = clients->host;
        member.client_port = clients->port;
        member.peer_port = peers->port;
    }
    const auto valid_host = tls::read_host(host);
    if (!valid_host) throw invalid(valid_host.error().what);
    member.host = *valid_host;
    return member;
}

std::vector<PlannedMember> parse_planned_members(const std::vector<std::string>& entries) {
    if (entries.empty() || entries.size() > planned_members_max)
        throw CommandFailure("a cluster must have 1 to 7 initial members");
    std::vector<PlannedMember> members;
    std::set<Address> addresses;
    for (const std::string_view entry : entries) {
        const auto member = parse_planned_member(entry);
        if (std::ranges::count(members, member.name, &PlannedMember::name) > 0)
            throw CommandFailure("two members have the name '" + member.name + "'");
        for (const Address& address : {member.client_address(), member.peer_address()}) {
            if (!addresses.insert(address).second) {
                throw CommandFailure("two members have the address " + to_string(address) +
                                     "; give each its own host, or its own ports with "
                                     "NAME=HOST:CLIENT-PORT:PEER-PORT");
            }
        }
        if (!members.empty() &&
            is_loopback(members.front().peer_address()) != is_loopback(member.peer_address())) {
            throw CommandFailure(
                "other hosts cannot reach a member on a loopback address; give each member the "
                "name or address of its host");
        }
        members.push_back(member);
    }
    return members;
}

void add_init_command(Command& app) {
    auto& command = app.add_command(
        "init", "Write the certificates and configuration files of a new secure cluster",
        {.group = HelpGroup::cluster,
         .listed_before = "member",
         .reach = Reach::none,
         .examples = "gavel init prod n1=gavel1.example n2=gavel2.example n3=gavel3.example\n"
                     "gavel init lab n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --alias gavel.example",
         .footer = "Writes a folder for each host, and defines a named cluster for the "
                   "administrator. It\n"
                   "contacts no member and overwrites nothing. If you reach the members at other "
                   "addresses\n"
                   "than they reach each other, give those with --endpoints."});
    auto& options = command.runs(init_cluster);
    command.add_argument("CLUSTER", options.name, "Name of the new cluster, for --cluster");
    command
        .add_option("MEMBER", options.members,
                    "NAME=HOST, or NAME=HOST:CLIENT-PORT:PEER-PORT, for each of 1 to 7 members")
        ->delimiter(',')
        ->required();
    command.add_name("--dir", options.folder, "Folder to create (default: ./CLUSTER)")
        ->type_name("DIR");
    command
        .add_list("--alias", options.aliases,
                  "Further DNS name or IP address for all certificates, such as a load "
                  "balancer's; repeatable or comma-separated")
        ->type_name("HOST")
        ->delimiter(',');
    add_days_option(command, options.days, "Validity of the members' certificates",
                    member_certificate_days);
}

void add_member_init_command(Command& members) {
    auto& command = members.add_command(
        "init", "Write the certificate, configuration and join token of a further member",
        {.examples = "gavel --cluster prod member init n4=gavel4.example",
         .footer =
             "The cluster must come from gavel init. The join token expires after one hour."});
    auto& options = command.runs(init_member);
    command.add_argument("MEMBER", options.member, "NAME=HOST, or NAME=HOST:CLIENT-PORT:PEER-PORT");
    command
        .add_name("--dir", options.folder,
                  "Folder that gavel init wrote (default: ./CLUSTER for a named cluster)")
        ->type_name("DIR");
    add_days_option(command, options.days, "Validity of the certificate", member_certificate_days);
}

}  // namespace gavel::cli
