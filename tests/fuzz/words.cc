// This target covers the short texts in requests and options. A parsed value must survive
// formatting and parsing again.

#include <array>

#include "api/durations.h"
#include "api/etag.h"
#include "api/names.h"
#include "api/numbers.h"
#include "api/query.h"
#include "api/watch/position.h"
#include "base/address.h"
#include "base/base64.h"
#include "base/point.h"
#include "base/utf8.h"
#include "cli/client/endpoint.h"
#include "cli/command_failure.h"
#include "cli/common/duration.h"
#include "cli/common/rfc3339.h"
#include "cli/init/init_commands.h"
#include "core/membership/roster.h"
#include "daemon/startup/bootstrap.h"
#include "daemon/undecodable.h"
#include "tests/fuzz/target.h"
#include "tls/token.h"

namespace gavel::fuzz {
namespace {

void read_times(std::string_view text) {
    if (const auto time = api::parse_duration(text)) {
        demand(api::parse_duration(api::format_duration(*time)) == time, "a duration survives");
    }
    if (const auto time = cli::parse_duration(text)) {
        const auto again = cli::parse_duration(cli::format_duration(*time));
        demand(again && *again == *time, "a duration of the command line survives");
    }
    if (const auto time = cli::parse_rfc3339(text); time && time->time_since_epoch().count() >= 0) {
        const auto ms = std::chrono::floor<std::chrono::milliseconds>(time->time_since_epoch());
        demand(cli::parse_rfc3339(api::format_time(ms.count())) == time, "a time survives");
    }
}

void read_points(std::string_view text) {
    const auto point = read_point(text);
    if (!point) return;
    demand(std::holds_alternative<Point::Tag>(point->value) == is_tag_name(text),
           "only a tag starts with a letter");
    if (const auto* revision = std::get_if<std::uint64_t>(&point->value))
        demand(api::parse_number(text) == *revision, "a revision is a number of the API");
    if (const auto* age = std::get_if<Point::Age>(&point->value))
        demand(read_point(api::format_duration(age->before_now)) == point, "an age survives");
}

void read_names(std::string_view text) {
    if (const auto name = api::decode_name(text, api::check_key_name)) {
        demand(!api::check_key_name(*name) && !api::check_key_prefix(*name), "a name is a prefix");
        demand(name->size() <= 2'048 && valid_utf8(*name), "a key name is a bounded text");
    }
    if (const auto name = api::decode_name(text, api::check_lock_name)) {
        demand(!api::check_lock_name(*name) && !api::check_lock_prefix(*name),
               "a name is a prefix");
        demand(name->size() <= 400 && valid_utf8(*name), "a lock name is a short text");
    }
    if (const auto prefix = api::decode_name(text, api::check_prefix_in_path)) {
        demand(!api::check_key_prefix(*prefix), "a decoded prefix is one");
    }
    if (!api::check_content_type(text)) demand(!api::check_label(text), "a type is a label");
    constexpr std::array<std::string_view, 3> known{"key", "wait", "limit"};
    if (const auto given = api::Parameters::parse(text, known, std::span(known).first(1))) {
        for (const auto& key : given->all("key")) demand(valid_utf8(key), "a parameter is a text");
    }
}

void read_numbers(std::string_view text) {
    if (const auto number = api::parse_number(text)) {
        demand(std::to_string(*number) == text, "a number has one spelling");
    }
    if (const auto id = api::parse_session_id(text)) {
        demand(api::session_id(*id) == text, "a session has one spelling");
    }
    if (const auto position = api::parse_position(text)) {
        demand(api::parse_position(to_string(*position)) == position, "a position survives");
    }
    if (const auto tags = api::parse_if_none_match(text)) {
        demand(tags->revisions.size() <= 128, "tags are bounded");
    }
    if (const auto bytes = decode_base64(text)) {
        demand(base64(*bytes) == text, "bytes have one spelling");
    }
    demand(decode_base64(base64(text)) == text, "bytes survive");
    if (const auto after = decode_cursor(text)) {
        demand(decode_cursor(encode_cursor(*after)) == after, "a cursor survives");
    }
}

void read_addresses(std::string_view text) {
    if (const auto address = parse_address(text)) {
        const auto again = parse_address(to_string(*address));
        demand(again && *again == *address, "an address survives");
    } else {
        demand(api::check_address(text).has_value(), "the API takes only what members can dial");
    }
    if (const auto endpoint = cli::parse_endpoint(text)) {
        const auto again = cli::parse_endpoint(endpoint->url());
        demand(again && *again == *endpoint, "an endpoint survives");
    }
}

void read_lists(std::string_view text) {
    if (const auto members = daemon::parse_initial_cluster(text)) {
        const auto again = daemon::parse_initial_cluster(to_string(*members));
        demand(again && *again == *members && members->size() <= 7, "founders survive");
    }
    try {
        const cli::PlannedMember member = cli::parse_planned_members({std::string(text)}).front();
        const std::string entry = member.name + '=' + to_string(member.peer_address());
        demand(daemon::parse_initial_cluster(entry).has_value(), "gaveld takes a planned member");
    } catch (const cli::CommandFailure& failure) {
        demand(!failure.message.empty(), "a refusal has a reason");
    }
    if (const auto digest = tls::parse_token_digest(text)) {
        demand(to_string(*digest) == text, "a token's digest has one spelling");
    }
    if (const auto contacts = core::parse_contacts(text)) {
        const auto again = core::parse_contacts(core::contacts_text(*contacts));
        demand(again && *again == *contacts, "contacts survive");
    }
    if (const auto slots = daemon::parse_slots(text)) {
        demand(daemon::parse_slots(daemon::to_string(*slots)) == slots, "slots survive");
        demand(slots->size() <= daemon::skipped_slots_max, "slots are bounded");
    }
}

void read_words(std::string_view text) {
    read_times(text);
    read_points(text);
    read_names(text);
    read_numbers(text);
    read_addresses(text);
    read_lists(text);
}

Inputs some_words() {
    return {"1h30m1.5s250ms",
            "2026-01-31T12:00:00.000Z",
            "1d12h",
            "app/%C3%A4/b",
            "text/plain; a=b",
            "key=a%20b&key=c&wait=1s",
            "9007199254740991",
            "s12",
            "35.c1a2b3c4",
            "W/\"1\", \"2\"",
            "YWJjZA==",
            "http://host.example:7400/",
            "n1=a.example:7500,n2=[::1]:7500",
            "n1=[::1]:7400:7500",
            "0123456789abcdef:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef",
            "1=a.example:7500,2=10.0.0.2:7500",
            "6248774461046,7",
            "[::1]:7500"};
}

Inputs extreme_words() {
    Inputs texts;
    for (const char* piece : {"9", "1s", "%41", "a/", "key=&", ",", "\"1\",", "[", ":", " "}) {
        texts.push_back(repeated(piece, mib / 8));
    }
    texts.push_back(numbered("1", ",", 20'000) + "1");
    texts.push_back(numbered("1=host", ":1,", 20'000) + "1=host:1");
    return texts;
}

}  // namespace

Target words_target() { return {"words", read_words, some_words, extreme_words}; }

}  // namespace gavel::fuzz
