#include "cli/survey/survey.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <thread>
#include <tuple>

#include "alarms/catalogue.h"
#include "cli/client/api_call.h"
#include "cli/client/credentials.h"
#include "cli/common/duration.h"
#include "cli/common/json.h"
#include "cli/common/rfc3339.h"

namespace gavel::cli {

namespace {

using nlohmann::json;
using std::chrono::milliseconds;
using std::chrono::system_clock;

// No cluster has more members, nor anybody reason to give more endpoints.
constexpr std::size_t asked_max = 32;

PortStatus port_from(const json& document, const char* name) {
    const json told = object_in(object_in(document, "tls"), name);
    if (told.empty()) return {};
    PortStatus port{.mode = string_in(told, "mode"), .plain = texts_in(told, "plain")};
    for (const auto& each : array_in(told, "authorities")) {
        port.authorities.push_back({string_in(each, "subject"), string_in(each, "sha256"),
                                    string_in(each, "begins"), texts_in(each, "used_by")});
    }
    port.needs_certificate = flag_in(told, "needs_certificate");
    if (const auto watched = parse_duration(string_in(document["tls"], "watched")))
        port.watched = *watched;
    return port;
}

Alarm alarm_from(const json& object) {
    const auto code = alarm_code_named(string_in(object, "code"));
    Alarm alarm = make_alarm(code.value_or(AlarmCode::unknown));
    alarm.severity = severity_named(string_in(object, "severity")).value_or(alarm.severity);
    if (definition_of(alarm.code).scope == AlarmScope::peer)
        alarm.member = static_cast<std::uint16_t>(number_in(object, "member_id"));
    const json values = object_in(object, "values");
    for (const auto& [name, value] : values.items()) {
        if (value.is_number_unsigned()) alarm.values.emplace(name, value.get<std::uint64_t>());
        if (value.is_string()) alarm.values.emplace(name, value.get<std::string>());
    }
    if (!code)
        alarm.values = {{"text", string_in(object, "message")}};  // A later version has added it.
    return alarm;
}

MemberStatus status_from(const json& document) {
    MemberStatus status{.id = number_in(document, "member_id"),
                        .name = string_in(document, "name"),
                        .role = string_in(document, "role"),
                        .leader = number_in(document, "leader_id"),
                        .ballot = number_in(document, "ballot"),
                        .applied = number_in(document, "applied"),
                        .chosen = number_in(document, "chosen"),
                        .epoch = number_in(document, "epoch"),
                        .alpha = number_in(document, "alpha"),
                        .cluster = string_in(document, "cluster_id"),
                        .version = string_in(document, "version"),
                        .ready = flag_in(document, "ready", true),
                        .is_bootstrapping = flag_in(document, "founding"),
                        .sessions = number_in(document, "sessions"),
                        .keys = number_in(document, "keys"),
                        .key_bytes = number_in(document, "key_bytes"),
                        .waiting = number_in(document, "waiting"),
                        .watches = number_in(document, "watches"),
                        .log_bytes = number_in(document, "log_bytes"),
                        .log_bytes_max = number_in(document, "log_bytes_max"),
                        .state_bytes = number_in(document, "state_bytes"),
                        .state_bytes_max = number_in(document, "state_bytes_max"),
                        .elections = number_in(document, "elections"),
                        .commits = number_in(document, "commits"),
                        .proposals = number_in(document, "proposals"),
                        .reads = number_in(document, "reads")};
    status.level = std::max(status.level, number_in(document, "format_level"));
    status.newest_level = std::max(status.newest_level, number_in(document, "newest_level"));
    status.marked_level = std::max(status.marked_level, number_in(document, "marked_level"));
    status.compared = number_in(document, "compared");
    status.boot = number_in(document, "boot");
    for (const auto& each : array_in(document, "active_alarms"))
        status.alarms.push_back(alarm_from(each));
    if (const auto access = object_in(document, "access"); !access.empty()) {
        status.access = {.is_on = true,
                         .is_narrowed = flag_in(access, "narrowed"),
                         .refusals = number_in(access, "refusals"),
                         .anonymous_addresses = texts_in(access, "anonymous_addresses")};
    }
    status.clients = port_from(document, "clients");
    status.peers = port_from(document, "peers");
    return status;
}

KnownMember member_from(const json& object) {
    KnownMember member{.id = number_in(object, "member_id"),
                       .name = string_in(object, "name"),
                       .voter = string_in(object, "role") == "voter",
                       .wants_vote = flag_in(object, "wants_vote"),
                       .client_address = string_in(object, "client_address")};
    if (object.value("lag", json()).is_number_unsigned()) member.lag = number_in(object, "lag");
    const auto contact = parse_duration(string_in(object, "last_contact"));
    if (contact) member.last_contact = *contact;
    member.newest_level = number_in(object, "newest_level");
    if (object.contains("compared")) member.compared = number_in(object, "compared");
    member.is_connected = flag_in(object, "connected", true);
    for (const json& id : array_in(object, "unheard_by")) {
        if (id.is_number_unsigned()) member.unheard_by.push_back(id.get<std::uint64_t>());
    }
    return member;
}

// The member's clock was read at some time between sending and receiving.
void compare_clocks(const json& document, system_clock::time_point sent,
                    system_clock::time_point received, Asked& asked) {
    const auto time = parse_rfc3339(string_in(document, "time"));
    if (!time) return;
    const auto half = (received - sent) / 2;
    asked.clock_ahead = std::chrono::duration_cast<milliseconds>(*time - (sent + half));
    asked.clock_error = std::chrono::ceil<milliseconds>(half) + milliseconds{1};
}

bool is_misaddressed(const Failure& failure) {
    const bool is_refusal = failure.status != 0 && failure.status < 500;
    return is_refusal || failure.is_foreign || failure.is_barred ||
           failure.mismatch != Failure::Mismatch::none || failure.code == "bad-file";
}

bool is_list_of_another(const json& list, std::uint64_t member) {
    const std::uint64_t owner = number_in(list, "member_id");
    return owner != 0 && owner != member;
}

Asked ask_member(const Endpoint& endpoint, bool given, milliseconds patience, int interrupt_fd) {
    Asked asked{.url = endpoint.url(), .given = given};
    Client client = Client::of_member(endpoint, interrupt_fd);
    const auto get = [&](const char* target) {
        return call_json(client,
                         {.target = target, .attempt_limit = patience, .patience = patience});
    };
    const auto sent = system_clock::now();
    const auto status = get("/v1/status");
    const auto received = system_clock::now();
    if (!status || !status->is_object() || number_in(*status, "member_id") == 0) {
        asked.error = status ? "the server is not a Gavel member" : describe(status.error());
        asked.cause =
            status ? asked.error
                   : describe({.code = status.error().code, .detail = status.error().detail});
        if (!status) asked.mismatch = status.error().mismatch;
        asked.is_misaddressed = status || is_misaddressed(status.error());
        asked.has_no_listener = !asked.is_misaddressed && status.error().code == "unreachable" &&
                                !status.error().out_of_patience;
        asked.refuses_caller =
            !status && (status.error().code == "forbidden" || status.error().status == 401);
        return asked;
    }
    asked.status = status_from(*status);
    asked.status.url = asked.url;
    compare_clocks(*status, sent, received, asked);
    const auto get_list = [&] {
        return call_json(client, {.target = "/v1/members",
                                  .attempt_limit = patience,
                                  .patience = asked.status.ready ? patience : milliseconds{0}});
    };
    // A balancer may choose a member for each request.
    constexpr int tries_max = 64;
    auto members = get_list();
    for (int tries = 1; tries < tries_max && members && members->is_object() &&
                        is_list_of_another(*members, asked.status.id);
         ++tries)
        members = get_list();
    asked.lacks_state = !members && members.error().code == "not-ready";
    if (!members || !members->is_object()) {
        asked.error =
            members ? "the server returned an invalid member list" : describe(members.error());
        return asked;
    }
    for (const auto& member : array_in(*members, "members")) {
        if (!member.is_object()) continue;
        KnownMember& known = asked.members.emplace_back(member_from(member));
        // A connected member reports it within a second. Until then it may be draining.
        const bool is_due = known.newest_level != 0;
        known.is_ready = flag_in(member, "ready", !is_due || known.id == asked.status.id);
    }
    asked.has_pending = !array_in(*members, "pending").empty();
    return asked;
}

// A member that prefers TLS tells its plain address. Asked there, it would name this tool as a
// client that still has to move.
Asked ask_securely(const Endpoint& endpoint, milliseconds patience, int interrupt_fd) {
    Endpoint secure = endpoint;
    secure.is_secure = true;
    Asked asked = ask_member(secure, false, patience, interrupt_fd);
    if (endpoint.is_secure || asked.mismatch != Failure::Mismatch::no_tls) return asked;
    return ask_member(endpoint, false, patience, interrupt_fd);
}

// Null: the member did not refuse lately, or has gone since.
// A member that denied a request is only probed for liveness during the next minute, so that
// repeated surveys do not fill its audit log.
const Asked* lasting_refusal(Endpoint endpoint, const Survey& last, milliseconds patience,
                             int interrupt_fd) {
    for (const Asked& asked : last.asked) {
        const auto place = parse_endpoint(asked.url);
        if (!asked.refuses_caller || !place || !place->is_at(endpoint)) continue;
        if (std::chrono::steady_clock::now() - asked.at > std::chrono::minutes(1)) break;
        endpoint.is_secure = place->is_secure;
        Client client = Client::of_member(endpoint, interrupt_fd);
        const auto alive = client.call(
            {.target = "/livez", .attempt_limit = patience, .patience = milliseconds{0}});
        return alive ? &asked : nullptr;
    }
    return nullptr;
}

void ask_who_is_apart(const Endpoint& endpoint, milliseconds patience, int interrupt_fd,
                      Survey& survey) {
    Client client = Client::of_member(endpoint, interrupt_fd);
    const auto health = call_json(
        client, {.target = "/v1/health", .attempt_limit = patience, .patience = milliseconds{0}});
    if (!health || !health->is_object()) return;
    if (health->contains("alive")) survey.alive_told = number_in(*health, "alive");
    const auto& members = survey.best()->members;
    // Through a balancer it may be one of the two. That one knows only whom it does not hear.
    const std::uint64_t teller = number_in(*health, "member_id");
    const auto is_heard = [&members](std::uint64_t id) {
        const auto member = std::ranges::find(members, id, &KnownMember::id);
        return member != members.end() && member->is_heard();
    };
    for (const auto& member : array_in(*health, "members")) {
        if (!member.is_object() || teller == survey.best()->status.id) continue;
        const std::uint64_t id = number_in(member, "member_id");
        if (!flag_in(member, "heard", true) && is_heard(id) && is_heard(teller))
            survey.apart.emplace(std::minmax(teller, id));
    }
    for (const auto& finding : array_in(*health, "findings")) {
        if (!finding.is_object() || string_in(finding, "code") != "members-apart") continue;
        for (const KnownMember& one : members) {
            for (const KnownMember& other : members) {
                if (string_in(finding, "who") == one.name + ", " + other.name)
                    survey.apart.emplace(std::minmax(one.id, other.id));
            }
        }
    }
}

// An address that does not answer belongs to those who name it.
bool is_of_cluster(const Asked& address, const std::string& cluster,
                   const std::vector<Asked>& all) {
    if (address.answered()) return address.status.cluster == cluster;
    return std::ranges::any_of(all, [&](const Asked& one) {
        return one.status.cluster == cluster &&
               std::ranges::any_of(one.members, [&](const KnownMember& member) {
                   return same_place(member.client_address, address.url);
               });
    });
}

template <class Ask>
void ask_all(const std::vector<Endpoint>& endpoints, Ask ask, std::vector<Asked>& into) {
    const std::size_t before = into.size();
    into.resize(before + endpoints.size());
    std::vector<std::thread> threads;
    for (std::size_t i = 0; i < endpoints.size(); ++i) {
        threads.emplace_back([&, i] { into[before + i] = ask(endpoints[i]); });
    }
    for (auto& thread : threads) thread.join();
}

void add_unasked(const Endpoint& endpoint, const std::vector<Asked>& asked,
                 std::vector<Endpoint>& endpoints) {
    const bool known = std::ranges::find(endpoints, endpoint) != endpoints.end() ||
                       std::ranges::any_of(asked, [&](const Asked& a) {
                           const auto other = parse_endpoint(a.url);
                           return other && other->is_at(endpoint);
                       });
    if (!known && asked.size() + endpoints.size() < asked_max) endpoints.push_back(endpoint);
}

Endpoint as_named(Endpoint endpoint, const std::vector<Endpoint>& given) {
    endpoint.credentials = given.front().credentials;
    endpoint.is_hearsay = !std::ranges::all_of(given, &Endpoint::is_on_this_machine);
    return endpoint;
}

// Whom the answers so far name, and nobody has asked yet.
std::vector<Endpoint> named_in(const Survey& survey, const std::vector<Endpoint>& given) {
    std::vector<Endpoint> named;
    const Asked* best = survey.best();
    // It has answered at its socket already.
    const auto would_refuse = [&survey](const KnownMember& member) {
        return survey.is_by_socket_alone &&
               std::ranges::any_of(survey.asked, [&](const Asked& one) {
                   return one.given && one.status.id == member.id &&
                          (one.status.clients.mode != "off" || one.status.access.is_on);
               });
    };
    for (const auto& each : survey.asked) {
        // A stranger at a member's address does not lead this tool on to its own cluster.
        if (!each.given && (best == nullptr || each.status.cluster != best->status.cluster))
            continue;
        for (const auto& member : each.members) {
            if (would_refuse(member)) continue;
            const auto endpoint = parse_endpoint(member.client_address);
            // A server does not send this tool to the sockets of the caller's machine.
            if (!member.client_address.empty() && endpoint && !endpoint->is_socket()) {
                add_unasked(as_named(*endpoint, given), survey.asked, named);
            }
        }
    }
    return named;
}

}  // namespace

const Asked* Survey::best() const {
    const Asked* best = nullptr;
    // Ballots and slots of two clusters say nothing about each other.
    const auto rank = [this](const Asked& each) {
        const auto endpoints = std::ranges::count_if(asked, [&](const Asked& other) {
            return other.given && is_of_cluster(other, each.status.cluster, asked);
        });
        return std::tuple(endpoints, each.status.role == "leader" ? each.status.ballot : 0,
                          each.status.applied);
    };
    for (const auto& each : asked) {
        if (each.lacks_state) continue;
        if (each.answered() && (best == nullptr || rank(*best) < rank(each))) best = &each;
    }
    return best;
}

const Asked* Survey::find(std::uint64_t member) const {
    const Asked* known = best();
    const auto found = std::ranges::find_if(asked, [&](const Asked& each) {
        return each.answered() && each.status.id == member &&
               each.status.cluster == known->status.cluster;
    });
    return found == asked.end() ? nullptr : &*found;
}

bool Survey::is_hidden(const KnownMember& member) const {
    if (member.client_address.empty() || find(member.id) != nullptr) return false;
    const auto answered_there = [&](const Asked& one) {
        const auto& members = best()->members;
        return one.answered() && one.status.cluster == best()->status.cluster &&
               std::ranges::find(members, one.status.id, &KnownMember::id) != members.end() &&
               same_place(one.url, member.client_address);
    };
    const auto answered_elsewhere = [&](const KnownMember& other) {
        return same_place(other.client_address, member.client_address) && find(other.id) != nullptr;
    };
    return std::ranges::any_of(asked, answered_there) ||
           std::ranges::any_of(best()->members, answered_elsewhere);
}

bool Survey::cannot_ask(const KnownMember& member) const {
    return is_hidden(member) || std::ranges::any_of(asked, [&](const Asked& each) {
               return lacks_files_for(each) && same_place(each.url, member.client_address);
           });
}

bool Survey::is_partial() const {
    const Asked* known = best();
    const auto is_hidden_one = [this](const KnownMember& member) { return is_hidden(member); };
    if (known != nullptr && std::ranges::any_of(known->members, is_hidden_one)) return true;
    return std::ranges::any_of(asked, [&](const Asked& each) { return lacks_files_for(each); });
}

Survey take_survey_of(const std::vector<Endpoint>& endpoints, milliseconds patience) {
    Survey survey;
    ask_all(
        endpoints, [&](const Endpoint& each) { return ask_member(each, true, patience, -1); },
        survey.asked);
    return survey;
}

Survey take_survey(const std::vector<Endpoint>& endpoints, milliseconds patience, int interrupt_fd,
                   const Survey& last) {
    Survey survey;
    std::vector<Endpoint> given;
    for (const auto& endpoint : endpoints) add_unasked(endpoint, {}, given);
    const auto ask_given = [&](const Endpoint& each) {
        const Asked* refusal = lasting_refusal(each, last, patience, interrupt_fd);
        return refusal != nullptr ? *refusal : ask_member(each, true, patience, interrupt_fd);
    };
    ask_all(given, ask_given, survey.asked);

    survey.is_by_socket_alone = std::ranges::all_of(given, [](const Endpoint& each) {
        return each.is_socket() && !(each.credentials && each.credentials->has_files());
    });
    // A socket has no scheme, so its member tells what the ports speak.
    const bool is_secure =
        std::ranges::any_of(given, &Endpoint::is_secure) ||
        std::ranges::any_of(survey.asked, [](const Asked& each) {
            return each.url.starts_with("unix:") && each.status.clients.mode != "off";
        });
    const auto ask_named = [&](const Endpoint& each) {
        if (const Asked* refusal = lasting_refusal(each, last, patience, interrupt_fd))
            return *refusal;
        return is_secure ? ask_securely(each, patience, interrupt_fd)
                         : ask_member(each, false, patience, interrupt_fd);
    };
    // A member that has restarted knows only the addresses of those whom it has met since.
    for (auto named = named_in(survey, given); !named.empty(); named = named_in(survey, given))
        ask_all(named, ask_named, survey.asked);
    // A newcomer lists no members yet. Its status is worth showing beside the list of another.
    const bool has_list = survey.best() != nullptr;
    for (auto& each : survey.asked) {
        if (has_list && each.lacks_state) each.error.clear();
    }
    if (has_list && survey.is_partial()) {
        const std::string& url = survey.best()->url;
        const auto as_given = std::ranges::find(given, url, &Endpoint::url);
        if (as_given != given.end()) {
            ask_who_is_apart(*as_given, patience, interrupt_fd, survey);
        } else if (const auto named = parse_endpoint(url)) {
            ask_who_is_apart(as_named(*named, given), patience, interrupt_fd, survey);
        }
    }
    return survey;
}

}  // namespace gavel::cli
