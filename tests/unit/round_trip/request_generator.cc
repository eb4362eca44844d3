#include "tests/unit/round_trip/request_generator.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "api/consul/entries.h"
#include "api/consul/messages.h"
#include "api/durations.h"
#include "api/numbers.h"
#include "base/address.h"
#include "base/hex.h"
#include "statemachine/access/access_state.h"
#include "statemachine/limits.h"
#include "statemachine/locks/holder_limit.h"

namespace gavel {

using api::Method;
using statemachine::Machine;
using std::chrono::milliseconds;

namespace {

constexpr statemachine::Limits state_limits{};

std::string text_of(std::string_view text) { return '"' + std::string(text) + '"'; }

std::string field(std::string_view name, std::string_view json) {
    return text_of(name) + ':' + std::string(json);
}

std::string joined(const std::vector<std::string>& parts) {
    std::string all;
    for (const auto& part : parts) all += (all.empty() ? "" : ",") + part;
    return all;
}

}  // namespace

DrawnRequest RequestGenerator::next(const Machine& state) {
    drawn_ = {};
    has_long_names_ = state.globals().level >= statemachine::long_names_level;
    has_key_ttls_ = state.globals().level >= statemachine::key_ttl_level;
    if (state.globals().level >= statemachine::consul_level && prng_.chance(25)) {
        consul_request(state);
        return std::move(drawn_);
    }
    if (state.globals().level >= statemachine::tree_level && prng_.chance(10)) {
        change_tree();
        return std::move(drawn_);
    }
    if (state.globals().level >= statemachine::job_level && prng_.chance(10)) {
        run_job(state);
        return std::move(drawn_);
    }
    const bool knows_access = state.globals().level >= statemachine::access_level;
    switch (prng_.below(knows_access ? 19 : 16)) {
        case 16:
        case 17:
        case 18:
            change_access(state);
            break;
        case 0:
            open_session();
            break;
        case 1:
            end_session(state);
            break;
        case 2:
        case 3:
            acquire(state);
            break;
        case 4:
            acquire_several(state);
            break;
        case 5:
            release(state);
            break;
        case 6:
        case 7:
            put_key(state);
            break;
        case 8:
            delete_key(state);
            break;
        case 9:
        case 10:
        case 11:
            transact(state);
            break;
        case 12:
            roll_back(state);
            break;
        case 13:
            set_schema(state);
            break;
        case 14:
            set_quota();
            break;
        default:
            change_members(state);
    }
    if (prng_.chance(40)) {
        add_header("idempotency-key",
                   std::string(around(1, statemachine::idempotency_key_bytes_max),
                               static_cast<char>('a' + prng_.below(20))));
    }
    return std::move(drawn_);
}

// Returns a number near the ends of the range, or rarely one just above it.
std::uint64_t RequestGenerator::around(std::uint64_t least, std::uint64_t most) {
    switch (prng_.below(16)) {
        case 0:
            drawn_.fits = false;
            return most + 1;
        case 1:
        case 2:
            return most;
        case 3:
            return std::max(most - 1, least);
        default:
            return prng_.between(least, std::min(least + 8, most));
    }
}

std::string RequestGenerator::text(std::size_t most) {
    std::string text(around(1, most), 'x');
    if (text.size() > 1 && prng_.chance(30)) text.replace(0, 2, "\xC3\xA9");
    return text;
}

// There are only a few names of each length, so that requests interact.
std::string RequestGenerator::name(char kind) {
    std::string name = std::string(1, kind) + '/' + std::to_string(prng_.below(3));
    name.resize(kind == 'l' ? around(3, statemachine::name_bytes_max) : key_name_size(3), 'n');
    return name;
}

std::string RequestGenerator::metadata() {
    const std::string empty = R"({"m":""})";
    const auto size = around(empty.size(), statemachine::metadata_bytes_max);
    return R"({"m":")" + std::string(size - empty.size(), 'm') + R"("})";
}

std::string RequestGenerator::duration(milliseconds least, milliseconds most) {
    const auto ms =
        around(static_cast<std::uint64_t>(least.count()), static_cast<std::uint64_t>(most.count()));
    return api::format_duration(milliseconds(ms));
}

std::string RequestGenerator::key_ttl() {
    return duration(milliseconds(statemachine::key_ttl_ms_min),
                    milliseconds(statemachine::key_ttl_ms_max));
}

// The longest host names do not fit with every port.
std::string RequestGenerator::host_and_port() {
    const std::string port = ":" + std::to_string(prng_.chance(50) ? 65'535 : 1);
    std::string host = "h" + std::to_string(added_members_) + '-';
    host.resize(
        std::max(around(1, std::min(host_bytes_max, statemachine::address_bytes_max - port.size())),
                 host.size()),
        'h');
    return host + port;
}

std::string RequestGenerator::session(const Machine& state) {
    const auto& all = state.sessions();
    if (all.empty()) return "s99";
    return api::session_id(
        std::next(all.begin(), static_cast<long>(prng_.below(all.size())))->first);
}

void RequestGenerator::add_header(std::string_view name, std::string value) {
    drawn_.request.headers.push_back({std::string(name), std::move(value)});
}

void RequestGenerator::add_note() {
    if (prng_.chance(50)) add_header("gavel-author", text(statemachine::label_bytes_max));
    if (prng_.chance(50)) add_header("gavel-reason", text(statemachine::label_bytes_max));
}

// The guard usually names a held lock, because otherwise nothing would be written.
void RequestGenerator::add_guard(const Machine& state) {
    if (!prng_.chance(20)) return;
    const auto locks = state.locks("", "", 10, {});
    const auto held =
        std::ranges::find_if(locks, [](const auto& one) { return !one.holders.empty(); });
    if (held == locks.end() || prng_.chance(20)) {
        return add_header("gavel-lock", name('l') + ";token=1");
    }
    const auto& holder = *held->holders.front();
    add_header("gavel-lock", holder.lock + ";token=" + std::to_string(holder.token) +
                                 ";session=" + api::session_id(holder.session));
}

void RequestGenerator::add_condition(const Machine& state) {
    if (!prng_.chance(30)) return;
    std::string tags;
    for (auto count = around(1, 128); count > 0; --count) {
        tags += (tags.empty() ? "\"" : ",\"") + std::to_string(state.revision() + count) + '"';
    }
    add_header(prng_.chance(20) ? "if-match" : "if-none-match", tags);
}

// No log of an earlier level has a long name.
std::size_t RequestGenerator::key_name_size(std::size_t least) {
    if (!has_long_names_) return statemachine::name_bytes_max;
    return around(least, statemachine::key_name_bytes_max);
}

std::string RequestGenerator::mode_and_limit() {
    if (prng_.chance(50)) return field("mode", text_of(prng_.chance(50) ? "shared" : "exclusive"));
    return field("limit",
                 std::to_string(around(1, holders_max(state_limits, statemachine::newest_level))));
}

void RequestGenerator::open_session() {
    std::vector<std::string> fields;
    if (prng_.chance(70))
        fields.push_back(field("name", text_of(text(statemachine::label_bytes_max))));
    if (prng_.chance(70)) fields.push_back(field("metadata", metadata()));
    if (prng_.chance(70)) {
        fields.push_back(field("ttl", text_of(duration(options_.ttl_min, options_.ttl_max))));
    }
    if (prng_.chance(50)) {
        fields.push_back(
            field("lock_delay", text_of(duration(milliseconds(0), options_.lock_delay_max))));
    }
    if (prng_.chance(20)) fields.push_back(field("ends_with_locks", "true"));
    drawn_.request = {
        .method = Method::post, .target = "/v1/sessions", .body = '{' + joined(fields) + '}'};
}

void RequestGenerator::end_session(const Machine& state) {
    drawn_.request = {.method = Method::remove, .target = "/v1/sessions/" + session(state)};
    if (state.globals().level < statemachine::one_holder_level || prng_.chance(30)) return;
    if (prng_.chance(40)) {
        drawn_.request.target = "/v1/lock-pause";
        drawn_.is_at_socket = true;
        return;
    }
    drawn_.request.target +=
        "?force=true&reason=" + percent_encode(text(statemachine::label_bytes_max)) +
        "&author=" + percent_encode(text(statemachine::label_bytes_max));
}

void RequestGenerator::acquire(const Machine& state) {
    std::vector<std::string> fields{mode_and_limit()};
    std::string query = "?wait=" + duration(milliseconds(0), options_.wait_max);
    if (prng_.chance(20)) {
        query += "&ttl=" + duration(options_.ttl_min, options_.ttl_max);
        if (state.globals().level >= statemachine::sequence_level)
            fields.push_back(field("session_name", text_of(text(statemachine::label_bytes_max))));
    } else {
        fields.push_back(field("session", text_of(session(state))));
    }
    if (prng_.chance(50)) fields.push_back(field("metadata", metadata()));
    drawn_.request = {.method = Method::put,
                      .target = "/v1/locks/" + name('l') + query,
                      .body = '{' + joined(fields) + '}'};
}

void RequestGenerator::acquire_several(const Machine& state) {
    std::vector<std::string> locks;
    for (auto count = around(1, statemachine::locks_per_command_max); count > 0; --count) {
        std::string lock = "l/" + std::to_string(count % 10) + std::to_string(count);
        if (prng_.chance(20)) lock.resize(around(lock.size(), statemachine::name_bytes_max), 'n');
        locks.push_back('{' + field("name", text_of(lock)) + ',' + mode_and_limit() + '}');
    }
    std::vector<std::string> fields{field("locks", '[' + joined(locks) + ']')};
    if (prng_.chance(20)) {
        fields.push_back(field("ttl", text_of(duration(options_.ttl_min, options_.ttl_max))));
    } else {
        fields.push_back(field("session", text_of(session(state))));
    }
    if (prng_.chance(50)) fields.push_back(field("metadata", metadata()));
    if (prng_.chance(50)) {
        fields.push_back(field("wait", text_of(duration(milliseconds(0), options_.wait_max))));
    }
    drawn_.request = {
        .method = Method::post, .target = "/v1/locks", .body = '{' + joined(fields) + '}'};
}

void RequestGenerator::release(const Machine& state) {
    std::string query = "?session=" + session(state);
    if (prng_.chance(50)) {
        query = "?force=true&reason=" + percent_encode(text(statemachine::label_bytes_max)) +
                "&author=" + percent_encode(text(statemachine::label_bytes_max));
        if (state.globals().level < statemachine::graceful_locks_level || prng_.chance(50))
            query += "&ask_first=false";
    }
    const auto locks = state.locks("", "", 5, {});
    const std::string lock = locks.empty() || prng_.chance(30) ? name('l') : locks.back().name;
    drawn_.request = {.method = Method::remove, .target = "/v1/locks/" + lock + query};
}

void RequestGenerator::put_key(const Machine& state) {
    drawn_.request = {.method = Method::put, .target = "/v1/config/" + name('k')};
    if (prng_.chance(20)) {
        drawn_.request.target += "?session=" + session(state);
    } else if (has_key_ttls_ && prng_.chance(30)) {
        drawn_.request.target += "?ttl=" + key_ttl();
    }
    drawn_.request.body.assign(prng_.chance(10) ? around(1, statemachine::value_bytes_max) : 3,
                               'v');
    std::string type = "a/b";
    type.resize(around(type.size(), statemachine::label_bytes_max), 'b');
    add_header("content-type", type);
    add_note();
    add_guard(state);
    add_condition(state);
}

void RequestGenerator::delete_key(const Machine& state) {
    const bool recursive = prng_.chance(40);
    drawn_.request = {.method = Method::remove,
                      .target = "/v1/config/" + (recursive && prng_.chance(50) ? "k" : name('k')) +
                                (recursive ? "?recursive=true" : "")};
    add_note();
    add_guard(state);
    if (!recursive) add_condition(state);
}

std::string RequestGenerator::condition(const Machine& state) {
    const auto kind = prng_.below(4);
    if (kind == 0) return '{' + field("lock", text_of(name('l'))) + ',' + field("token", "1") + '}';
    const std::string key = field("key", text_of(name('k')));
    switch (kind) {
        case 1:
            return '{' + key + ',' + field("revision", std::to_string(state.revision())) + '}';
        case 2:
            return '{' + key + ',' + field("value", text_of("v")) + '}';
        default:
            return '{' + key + ',' + field("exists", "false") + '}';
    }
}

std::string RequestGenerator::operation(const std::string& key, bool must_write) {
    const std::string of = field("key", text_of(key));
    if (!must_write && prng_.chance(30)) return '{' + field("get", '{' + of + '}') + '}';
    if (prng_.chance(20)) return '{' + field("delete", '{' + of + '}') + '}';
    std::string put = of + ',' + field("value", text_of(std::string(prng_.below(5), 'v')));
    if (prng_.chance(20)) {
        std::string type = "a/b";
        type.resize(around(type.size(), statemachine::label_bytes_max), 'b');
        put += ',' + field("content_type", text_of(type));
    }
    if (has_key_ttls_ && prng_.chance(5)) put += ',' + field("ttl", text_of(key_ttl()));
    return '{' + field("put", '{' + put + '}') + '}';
}

// The transaction has up to the maximum number of parts, spread over its three lists, and sometimes
// the largest body.
void RequestGenerator::transact(const Machine& state) {
    const std::uint64_t parts = around(1, statemachine::transaction_parts_max);
    const std::uint64_t conditions = prng_.chance(30) ? parts - 1 : prng_.below(parts);
    const std::uint64_t otherwise = prng_.chance(50) ? 0 : prng_.below(parts - conditions);
    std::vector<std::string> lists[3];
    for (std::uint64_t part = 0; part < parts; ++part) {
        if (part < conditions) {
            lists[0].push_back(condition(state));
            continue;
        }
        // Each key is written at most once in a branch.
        std::string key = "k/" + std::to_string(part % 10) + std::to_string(part);
        if (prng_.chance(10)) key.resize(key_name_size(key.size()), 'n');
        // A transaction without a write is a read, and would produce no command.
        lists[part < conditions + otherwise ? 1 : 2].push_back(operation(key, part + 1 == parts));
    }
    const auto body = [&](const std::string& put) {
        auto then = lists[2];
        if (!put.empty()) then.back() = put;
        return '{' + field("if", '[' + joined(lists[0]) + ']') + ',' +
               field("else", '[' + joined(lists[1]) + ']') + ',' +
               field("then", '[' + joined(then) + ']') + '}';
    };
    drawn_.request = {.method = Method::post, .target = "/v1/transactions", .body = body("")};
    if (drawn_.fits && prng_.chance(5)) {
        const auto put = [](std::size_t size) {
            return R"({"put":{"key":"k/large","value":")" + std::string(size, 'v') + R"("}})";
        };
        const std::size_t room =
            options_.body_bytes_max - std::min(options_.body_bytes_max, body(put(0)).size());
        drawn_.request.body = body(put(std::min(room, statemachine::value_bytes_max)));
    }
    add_note();
    add_guard(state);
}

void RequestGenerator::roll_back(const Machine& state) {
    const bool one = prng_.chance(50);
    std::vector<std::string> fields{
        field(one ? "key" : "prefix", text_of(one || prng_.chance(50) ? name('k') : "k/")),
        field("to_revision",
              std::to_string(state.revision() - std::min(state.revision(), prng_.below(60))))};
    if (prng_.chance(50)) {
        fields.push_back(field("reason", text_of(text(statemachine::label_bytes_max))));
    }
    drawn_.request = {
        .method = Method::post, .target = "/v1/rollback", .body = '{' + joined(fields) + '}'};
    if (prng_.chance(50)) add_header("gavel-author", text(statemachine::label_bytes_max));
    add_guard(state);
}

void RequestGenerator::change_tree() {
    if (prng_.chance(50)) {
        const std::string tag(around(1, statemachine::tag_name_bytes_max), 't');
        drawn_.request = {.method = prng_.chance(70) ? Method::put : Method::remove,
                          .target = "/v1/tags/" + tag + "?prefix=t/"};
        return;
    }
    const auto put =
        field("key", text_of(std::to_string(prng_.below(3)))) + ',' +
        field("value", text_of(std::string(around(0, statemachine::value_bytes_max), 'v')));
    drawn_.request = {.method = Method::post,
                      .target = "/v1/apply",
                      .body = R"({"prefix":"t/","prune":true,"keys":[{)" + put + "}]}"};
    if (prng_.chance(50)) add_header("gavel-reason", text(statemachine::label_bytes_max));
}

// Starts a run, reports the result of the one that is running, or forgets the job.
void RequestGenerator::run_job(const Machine& state) {
    const auto locks = state.locks("j/", "", 10, {});
    const auto held =
        std::ranges::find_if(locks, [](const auto& one) { return !one.holders.empty(); });
    drawn_.is_at_socket = true;
    if (held != locks.end() && prng_.chance(60)) {
        const std::string result =
            prng_.chance(20)
                ? "started=false"
                : "exit_code=" + std::to_string(around(0, statemachine::exit_code_max));
        drawn_.request = {.method = Method::remove,
                          .target = "/v1/locks/" + held->name + "?token=" +
                                    std::to_string(held->holders.front()->token) + '&' + result};
        return;
    }
    std::string lock = "j/";
    lock.resize(prng_.chance(50) ? 3 : around(3, statemachine::name_bytes_max), 'n');
    if (prng_.chance(25)) {
        drawn_.request = {.method = Method::remove, .target = "/v1/runs/" + lock};
        return;
    }
    std::vector<std::string> fields{
        field("attempts", std::to_string(around(1, statemachine::run_attempts_max)))};
    const bool has_period = prng_.chance(50);
    if (has_period) {
        const std::uint64_t every = around(1, statemachine::job_period_ms_max / 1'000);
        fields.push_back(field("every", text_of(std::to_string(every) + 's')));
        fields.push_back(field("offset", text_of(std::to_string(around(0, every - 1)) + 's')));
    }
    if (!has_period || prng_.chance(50))
        fields.push_back(field("once", text_of(text(statemachine::run_label_bytes_max))));
    fields.push_back(field("session_name", text_of(text(statemachine::label_bytes_max))));
    drawn_.request = {.method = Method::put,
                      .target = "/v1/locks/" + lock + "?ttl=15s",
                      .body = '{' + joined(fields) + '}'};
}

// Some schemas apply to keys whose values are not JSON.
void RequestGenerator::set_schema(const Machine& state) {
    const std::string target = "/v1/schemas/" + name(prng_.chance(30) ? 'k' : 's');
    if (prng_.chance(40)) {
        drawn_.request = {.method = Method::remove, .target = target};
        return;
    }
    const std::string empty = R"({"description":""})";
    const bool is_extended = state.globals().level >= statemachine::one_holder_level;
    const auto size = around(empty.size(), is_extended ? statemachine::extended_schema_bytes_max
                                                       : statemachine::schema_bytes_max);
    drawn_.request = {
        .method = Method::put,
        .target = target + "?force=true",
        .body = R"({"description":")" + std::string(size - empty.size(), 'd') + R"("})"};
}

void RequestGenerator::set_quota() {
    const bool of_everything = prng_.chance(20);
    const std::string target = "/v1/quotas" + (of_everything ? "" : '/' + name('q'));
    if (prng_.chance(30)) {
        drawn_.request = {.method = Method::remove, .target = target};
        return;
    }
    std::vector<std::string> fields;
    // A small global quota would block all later requests.
    const std::uint64_t least = of_everything ? 1'000 : 0;
    fields.push_back(field("keys", std::to_string(around(least, state_limits.keys))));
    if (!of_everything && prng_.chance(50)) {
        fields.push_back(field("bytes", std::to_string(around(least, state_limits.key_bytes))));
    }
    if (of_everything) {
        fields.push_back(field("sessions", std::to_string(around(least, state_limits.sessions))));
    }
    drawn_.request = {.method = Method::put, .target = target, .body = '{' + joined(fields) + '}'};
}

void RequestGenerator::change_members(const Machine& state) {
    const auto& members = state.globals().epochs.back().members;
    // The first member is avoided, because it serves all requests of this test.
    const auto& someone = members[std::min(members.size() - 1, 1 + prng_.below(members.size()))];
    const std::string target = "/v1/members/" + std::to_string(someone.id);
    switch (someone.id == 1 ? 7 : prng_.below(8)) {
        case 0:
            drawn_.request = {.method = Method::post, .target = target + "/promote?force=true"};
            return;
        case 1:
            drawn_.request = {.method = Method::post, .target = target + "/demote?force=true"};
            return;
        case 2:
        case 3:
            drawn_.request = {.method = Method::remove, .target = target + "?force=true"};
            return;
        case 4: {
            std::vector<std::string> voters;
            for (auto count = around(1, state_limits.members); count > 0; --count) {
                voters.push_back(std::to_string(count));
            }
            drawn_.request = {.method = Method::put,
                              .target = "/v1/members?force=true",
                              .body = '{' + field("voters", '[' + joined(voters) + ']') + '}'};
            return;
        }
        default:
            break;
    }
    std::string name = "m" + std::to_string(++added_members_) + '-';
    name.resize(std::max(around(1, statemachine::member_name_bytes_max), name.size()), 'm');
    std::vector<std::string> fields{field("name", text_of(name)),
                                    field("peer_address", text_of(host_and_port()))};
    if (prng_.chance(50)) fields.push_back(field("role", text_of("voter")));
    if (prng_.chance(50))
        fields.push_back(
            field("incarnation", text_of(std::string(15, 'f') + std::to_string(prng_.below(9)))));
    drawn_.request = {.method = Method::post,
                      .target = "/v1/members?force=true",
                      .body = '{' + joined(fields) + '}'};
}

void RequestGenerator::change_access(const Machine& state) {
    using statemachine::access_name_bytes_max;
    const auto access_name = [this] { return std::string(around(1, access_name_bytes_max), 'a'); };
    const auto several = [this](std::size_t most, const auto& element) {
        return '[' + joined(std::vector<std::string>(around(1, most), element)) + ']';
    };
    api::Request& request = drawn_.request;
    const bool knows_issuers = state.globals().level >= statemachine::tenant_level;
    if (state.access()->is_on() && knows_issuers && prng_.chance(30)) return set_issuer();
    switch (state.access()->is_on() ? prng_.below(4) : 4) {
        case 0: {
            const std::string rule =
                '{' + field("config", text_of(name('k'))) + R"(,"allow":["read"]})";
            request = {
                .method = Method::put,
                .target = "/v1/access/policies/" + access_name(),
                .body =
                    '{' + field("rules", several(statemachine::rules_per_policy_max, rule)) + '}'};
            break;
        }
        case 1: {
            std::string listed = "cn:";
            listed.resize(around(4, statemachine::label_bytes_max), 'c');
            const auto all = several(statemachine::listed_per_identity_max, text_of(listed));
            request = {.method = Method::put,
                       .target = "/v1/access/identities/" + access_name(),
                       .body = '{' + field("certificates", all) + '}'};
            break;
        }
        case 2: {
            const auto ttl =
                duration(milliseconds(1'000), milliseconds(statemachine::token_ttl_ms_max));
            request = {.method = Method::post,
                       .target = "/v1/access/tokens",
                       .body = '{' +
                               joined({field("identity", text_of(access_name())),
                                       field("note", text_of(text(statemachine::label_bytes_max))),
                                       field("ttl", text_of(ttl))}) +
                               '}'};
            break;
        }
        case 3:
            request = {.method = Method::remove, .target = "/v1/history?key=" + name('k')};
            break;
        default:
            request = {.method = Method::post, .target = "/v1/access/enable"};
    }
    drawn_.is_at_socket = true;
}

void RequestGenerator::set_issuer() {
    const auto some_text = [this] { return text_of(text(statemachine::issuer_text_bytes_max)); };
    const std::string pattern = some_text();
    std::vector<std::string> claims;
    for (auto count = around(1, statemachine::claims_per_rule_max); count > 0; --count)
        claims.push_back(field("c" + std::to_string(count), pattern));
    const std::string rule =
        '{' + field("claims", '{' + joined(claims) + '}') + R"(,"identity":"a${c1}"})";
    const std::vector rules(around(1, statemachine::rules_per_issuer_max), rule);
    const std::string key =
        R"({"kty":"OKP","crv":"Ed25519","x":")" + std::string(42, 'B') + R"(A"})";
    const auto ttl = duration(milliseconds(1'000), milliseconds(statemachine::sign_in_ttl_ms_max));
    const std::string name(around(1, statemachine::access_name_bytes_max), 'j');
    drawn_.request = {.method = Method::put,
                      .target = "/v1/access/issuers/" + name,
                      .body = '{' +
                              joined({field("issuer", some_text()), field("audience", some_text()),
                                      field("keys", R"({"keys":[)" + key + "]}"),
                                      field("rules", '[' + joined(rules) + ']'),
                                      field("token_ttl", text_of(ttl))}) +
                              '}'};
    drawn_.is_at_socket = true;
}

void RequestGenerator::consul_request(const Machine& state) {
    drawn_.speaks_consul = drawn_.is_at_socket = true;
    api::Request& request = drawn_.request;
    request.method = Method::put;
    const auto& all = state.sessions();
    const auto session = std::ranges::find_if(
        all, [&](const auto& one) { return state.session(one.first)->consul.has_value(); });
    if (session == all.end() || prng_.chance(10)) {
        request.target = "/v1/session/create";
        request.body = '{' + field("Name", text_of(text(statemachine::label_bytes_max))) + '}';
    } else if (prng_.chance(20)) {
        request.target = "/v1/session/destroy/" + api::consul::uuid_of(session->first);
    } else if (prng_.chance(70)) {
        request.target = "/v1/kv/" + name('c') + "?flags=18446744073709551615&acquire=" +
                         api::consul::uuid_of(session->first);
        request.body.assign(around(0, api::consul::body_bytes_max), 'v');
    } else {
        const std::string set = R"({"KV":{"Verb":"set","Key":")" + name('c') + R"("}})";
        request.target = "/v1/txn";
        request.body = '[' + joined(std::vector(around(1, 64), set)) + ']';
    }
}

statemachine::Command RequestGenerator::internal_command(const Machine& state) {
    using namespace statemachine;  // NOLINT(google-build-using-namespace)
    const auto& sessions = state.sessions();
    const SessionId first = sessions.empty() ? 0 : sessions.begin()->first;
    const Revision started = state.globals().leader_start;
    const auto waiters = state.waiters();
    const auto delayed = state.delayed_locks();
    if (const auto ends = state.ends_of_key_delays(); !ends.empty()) return ends.front();
    if (state.globals().level >= key_ttl_level && prng_.chance(10)) return ExpireKeys{};
    if (state.globals().level >= tree_level && prng_.chance(20)) {
        const std::string prefix = std::string(key_name_bytes_max - 2, 't') + '/';
        if (prng_.chance(50))
            return DiscardPuts{prefix, std::vector<Revision>(staged_parts_max, 1)};
        return StagePuts{prefix, {{prefix + 'k', std::string(value_bytes_max, 'v')}}};
    }
    switch (prng_.below(state.globals().level < access_level ? 7 : 8)) {
        case 7:
            return NoteTokenUses{std::vector<TokenId>(noted_tokens_max, ~TokenId{0})};
        case 6:
            return RaiseLevel{newest_level, state.globals().epochs.back().number};
        case 0:
            return LeaderStart{1};
        case 1:
            return ExpireSession{first, started};
        case 2: {
            ExpireSessions expired{.sessions = {}, .leader_start = started};
            expired.sessions.assign(expired_sessions_max, first);
            return expired;
        }
        case 3:
            if (waiters.empty()) return LeaveQueue{std::string(name_bytes_max, 'l'), first, 1};
            return LeaveQueue{waiters.front()->lock, waiters.front()->session,
                              waiters.front()->attempt};
        case 4:
            if (delayed.empty()) return EndLockDelay{std::string(name_bytes_max, 'l'), 1};
            return EndLockDelay{delayed.front()->name, delayed.front()->delayed_at};
        default: {
            PinMembers pin;
            for (const auto& member : state.globals().epochs.back().members) {
                pin.pins.push_back({.member = member.id, .incarnation = member.id + 1U});
            }
            return pin;
        }
    }
}

}  // namespace gavel
