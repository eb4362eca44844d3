#include "daemon/startup/join.h"

#include <fcntl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <fstream>
#include <iterator>
#include <limits>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <system_error>
#include <utility>

#include "base/descriptor.h"
#include "base/hex.h"
#include "core/membership/roster.h"
#include "daemon/logging/complaint.h"
#include "daemon/process/signals.h"
#include "daemon/startup/bootstrap.h"
#include "daemon/tls/tls_manager.h"
#include "net/dial.h"
#include "net/http_client.h"
#include "persistence/folder.h"
#include "statemachine/levels.h"

namespace gavel::daemon {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr std::chrono::milliseconds answer_within{10'000};
constexpr std::chrono::milliseconds probe_within{2'000};
constexpr std::chrono::milliseconds join_pause{250};

fs::path registration_in(const fs::path& folder) { return folder / ".joining"; }

ConfigError failed(const fs::path& file, const std::string& to_what) {
    return {file.string() + ": cannot be " + to_what + ": " +
            std::generic_category().message(errno)};
}

Result<void, ConfigError> write_durably(const fs::path& file, const std::string& text) {
    const Descriptor opened(::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    if (opened.get() < 0) return failed(file, "created");
    const bool whole = ::write(opened.get(), text.data(), text.size()) == std::ssize(text);
    if (!whole || ::fsync(opened.get()) != 0) return failed(file, "written");
    return {};
}

// The incarnation that this directory is to have: kept from an earlier try, or drawn now.
Result<std::uint64_t, ConfigError> incarnation_for(const fs::path& folder) {
    if (const auto unfit = persistence::unfit_for_new_member(folder)) {
        return ConfigError{unfit->what};
    }
    std::uint64_t number = 0;
    std::ifstream(registration_in(folder)) >> std::hex >> number;
    if (number == 0) number = random_number() | 1;
    if (const auto error = persistence::make_folder(folder)) return ConfigError{error->what};
    // Written again in its place, for the sync of an earlier try may have failed.
    if (auto written = write_durably(registration_in(folder), hex(number) + '\n'); !written) {
        return written.error();
    }
    if (const auto error = persistence::sync_folder(folder)) return ConfigError{error->what};
    return number;
}

// Why a cluster said no, from its RFC 9457 problem.
std::string reason_in(const net::HttpResponse& response) {
    const json problem = json::parse(response.body, nullptr, false);
    for (const char* field : {"detail", "title"}) {
        const auto text = problem.find(field);
        if (problem.is_object() && text != problem.end() && text->is_string()) {
            return text->get<std::string>();
        }
    }
    return "HTTP " + std::to_string(response.status);
}

ConfigError no_answer_of_ours() {
    return {"unexpected response: the server is not a gaveld that supports --join"};
}

std::uint64_t number_in(const json& object, const char* field, std::uint64_t max) {
    const json& number = object.at(field);
    if (!number.is_number_unsigned() || number.get<std::uint64_t>() - 1 >= max) {
        throw std::out_of_range(field);
    }
    return number.get<std::uint64_t>();
}

paxos::MemberId member_in(const json& object) {
    constexpr std::uint64_t most = std::numeric_limits<std::uint16_t>::max();
    return {static_cast<std::uint16_t>(number_in(object, "member_id", most))};
}

Result<Newcomer, ConfigError> newcomer_from(const std::string& body,
                                            persistence::Identity identity) {
    std::map<std::uint16_t, std::uint64_t> incarnations;
    bool has_access_control = false;
    try {
        const json told = json::parse(body);
        has_access_control = told.value("access_control", false);
        identity.member = member_in(told).number;
        identity.name = told.at("name").get<std::string>();
        identity.cluster_id = told.at("cluster_id").get<std::string>();
        identity.alpha = number_in(told, "alpha", alpha_max);
        identity.initial_cluster = told.at("initial_cluster").get<std::string>();
        identity.format_level = number_in(told, "format_level", std::uint64_t{1} << 32);
        if (identity.format_level > statemachine::newest_level) {
            return ConfigError{"the cluster is at format level " +
                               std::to_string(identity.format_level) +
                               ", but this gaveld supports levels up to " +
                               std::to_string(statemachine::newest_level)};
        }
        std::map<paxos::MemberId, Address> contacts;
        for (const auto& member : told.at("members")) {
            const paxos::MemberId id = member_in(member);
            const auto address = parse_address(member.at("peer_address").get<std::string>());
            if (address && id.number != identity.member) contacts[id] = *address;
        }
        for (const auto& pin : told.value("directories", json::array())) {
            const auto incarnation = parse_hex(pin.at("incarnation").get<std::string>());
            if (incarnation) incarnations[member_in(pin).number] = *incarnation;
        }
        identity.contacts = core::contacts_text(contacts);
    } catch (const json::exception&) {
        return no_answer_of_ours();
    } catch (const std::out_of_range&) {
        return no_answer_of_ours();
    }
    if (identity.contacts.empty() || parse_initial_cluster(identity.initial_cluster).has_error()) {
        return no_answer_of_ours();
    }
    return Newcomer{std::move(identity), std::move(incarnations), has_access_control};
}

// Sends one request on a new connection, and returns early if the process is asked to stop. The
// address that was used goes last in `rotation`. Without a keyring, the request is in plaintext.
Result<net::HttpResponse, net::HttpFailure> call_member(
    const Address& member, net::HttpRequest request, net::AddressRotation& rotation,
    const std::shared_ptr<const tls::Keyring>& keyring) {
    const sigset_t stops = stop_signals();
    const int stop_fd = ::signalfd(-1, &stops, SFD_CLOEXEC);
    net::HttpClient client(net::HttpOptions{.interrupt_fd = stop_fd,
                                            .body_bytes_max = 1 << 20,
                                            .requires_revision = false,
                                            .extends_deadline = false,
                                            .fresh_within = std::chrono::milliseconds(50),
                                            .rotation = &rotation});
    if (stop_fd >= 0) ::close(stop_fd);

    net::HttpServer server{.address = member};
    if (keyring) server.load_keyring = [&keyring] { return keyring; };
    request.headers.emplace_back("Content-Type", "application/json");
    request.headers.emplace_back("Connection", "close");
    request.lookup_limit = probe_within;
    auto response = client.send(server, request);
    client.rotate_address();
    return response;
}

Result<net::HttpHeaders, ConfigError> field_of_token(const Options& options) {
    const std::string& file = options.access.join_token_file;
    if (file.empty()) return {};
    const auto& token = options.access.join_token.read(file);
    if (!token) return token.error();
    return net::HttpHeaders{{"Authorization", "Bearer " + *token}};
}

// Why the member is none to join for one that has the list of founders. It may be a host that has
// not yet got that list. A cluster of several that has shrunk remembers whom it removed.
std::optional<net::HttpFailure> doubt_of(const Options& options, const Address& member,
                                         net::AddressRotation& rotation,
                                         const std::shared_ptr<const tls::Keyring>& keyring) {
    if (!options.initial_cluster) return std::nullopt;
    const auto ask = [&](const net::HttpHeaders& fields) {
        return call_member(member,
                           {.target = "/v1/members", .headers = fields, .time_limit = probe_within},
                           rotation, keyring);
    };
    auto answer = ask({});
    // A lone host may have the same first token. An invitation reads nothing, but holds only in the
    // cluster that gave it.
    if (answer && (answer->status == 401 || answer->status == 403)) {
        if (const auto field = field_of_token(options); field && !field->empty())
            answer = ask(*field);
    }
    if (!answer) return answer.error();
    if (answer->status >= 500 || answer->status == 429)
        return net::HttpFailure{.cause = reason_in(*answer)};
    const json told = json::parse(answer->body, nullptr, false);
    if (!told.is_object() || !told.value("removed", json()).empty()) return std::nullopt;
    const json members = told.value("members", json());
    const bool is_alone = members.is_array() && members.size() == 1 && members[0].is_object() &&
                          members[0].value("member_id", json()) == 1;
    if (!is_alone) return std::nullopt;
    return net::HttpFailure{
        .cause = "it is a single-member cluster, not the cluster of --initial-cluster"};
}

// A 4xx is the cluster's word, but for "too many requests". A proxy before a dead member says 502.
bool is_worth_another_try(int status) {
    return status == 502 || status == 503 || status == 504 || status == 429;
}

}  // namespace

Result<Newcomer, ConfigError> join_cluster(const Options& options) {
    const auto peer_address = own_peer_address(options);
    if (!peer_address) return peer_address.error();
    Result<std::shared_ptr<tls::Keyring>, ConfigError> keyring;
    if (options.joins_by_tls) keyring = open_join_keyring(options.tls);
    if (!keyring) return keyring.error();
    const auto shown = field_of_token(options);
    if (!shown) return shown.error();
    net::HttpHeaders fields = *shown;
    const bool was_joining = is_joining(options.data_dir);
    const auto incarnation = incarnation_for(options.data_dir);
    if (!incarnation) return incarnation.error();

    persistence::Identity identity{
        .name = name_to_join_by(options).value_or("m-" + hex(*incarnation).substr(0, 8)),
        .incarnation = *incarnation,
        .peer_address = to_string(*peer_address)};
    const MemberNames own{identity.name, {peer_address->host}};
    if (auto lack = check_own_certificate(options.tls, own)) return *std::move(lack);
    const json wish{{"name", identity.name},
                    {"peer_address", identity.peer_address},
                    {"role", options.join_as.value_or("voter")},
                    {"incarnation", hex(*incarnation)}};
    fields.emplace_back("Gavel-Levels", "1-" + std::to_string(statemachine::newest_level));
    if (!options.join_as) fields.emplace_back("Prefer", "registered-role");
    const net::HttpRequest request{.method = "POST",
                                   .target = "/v1/members",
                                   .headers = fields,
                                   .body = wish.dump(),
                                   .time_limit = answer_within};
    std::vector<std::string> said(options.join.size());
    net::AddressRotation rotation;
    bool may_be_registered = was_joining;
    for (std::size_t at = 0;; at = (at + 1) % said.size()) {
        if (*keyring) (*keyring)->renew(tls::Keyring::When::at_once);
        const auto doubt = doubt_of(options, options.join[at], rotation, *keyring);
        const auto response =
            doubt ? *doubt : call_member(options.join[at], request, rotation, *keyring);
        if (response && response->status / 100 == 2) return newcomer_from(response->body, identity);
        if (!doubt && (response || response.error().was_sent)) may_be_registered = true;
        const std::string url = to_string(ClientUrl{options.join[at], options.joins_by_tls});
        const std::string reason = response ? reason_in(*response) : response.error().cause;
        if (response && !is_worth_another_try(response->status)) {
            const bool lacks_invitation = response->status == 401 ||
                                          response->body.find("\"forbidden\"") != std::string::npos;
            // It is not registered, so it may still found if the rest of that cluster goes, too.
            const bool is_unregistered =
                response->body.find("\"members-refused\"") != std::string::npos ||
                (lacks_invitation && !was_joining);
            if (is_founder(options) && is_unregistered)
                static_cast<void>(forget_registration(options.data_dir));
            return ConfigError{"--join: " + url + " rejected the request: " + reason +
                               (lacks_invitation
                                    ? "; create a join token with 'gavel member invite " +
                                          identity.name + "' and pass it with --join-token-file"
                                    : "")};
        }
        if (!is_stop_requested() && std::exchange(said[at], reason) != reason) {
            remark("waiting to join through " + url + ": " + reason);
        }
        if (is_stop_requested(join_pause / said.size())) {
            // No cluster has heard of it, so other options may still make it a founder.
            if (!may_be_registered) static_cast<void>(forget_registration(options.data_dir));
            return ConfigError{"--join: stopped before the cluster responded"};
        }
    }
}

std::optional<ConfigError> check_joining(const Options& options) {
    const auto address = own_peer_address(options);
    if (!address) return address.error();
    if (is_wildcard(*address))
        return ConfigError{"--peer-advertise: members cannot connect to the wildcard address " +
                           to_string(*address)};
    if (!options.joins_by_tls) return std::nullopt;
    const auto keyring = open_join_keyring(options.tls);
    return keyring ? std::nullopt : std::optional(keyring.error());
}

bool cluster_runs(const Options& options) {
    Result<std::shared_ptr<tls::Keyring>, ConfigError> keyring;
    if (options.joins_by_tls) keyring = open_join_keyring(options.tls);
    net::AddressRotation rotation;
    return keyring && std::ranges::any_of(options.join, [&](const Address& member) {
               const auto ready = call_member(
                   member, {.target = "/readyz", .time_limit = probe_within}, rotation, *keyring);
               return ready && ready->status == 200 &&
                      !doubt_of(options, member, rotation, *keyring);
           });
}

bool LateFounder::has_missed_the_founding() {
    using namespace std::chrono_literals;
    // The last founder begins a moment after the others are ready.
    constexpr int sightings_needed = 3;
    if (std::chrono::steady_clock::now() < next_look_) return false;
    sightings_ = cluster_runs(options_) ? sightings_ + 1 : 0;
    next_look_ = std::chrono::steady_clock::now() + 4s;
    return sightings_ >= sightings_needed;
}

bool is_joining(const fs::path& folder) {
    std::error_code ignored;
    return fs::exists(registration_in(folder), ignored);
}

Result<void, ConfigError> forget_registration(const fs::path& folder) {
    if (!is_joining(folder)) return {};
    if (::unlink(registration_in(folder).c_str()) != 0) {
        return failed(registration_in(folder), "removed");
    }
    if (const auto error = persistence::sync_folder(folder)) return ConfigError{error->what};
    return {};
}

}  // namespace gavel::daemon
