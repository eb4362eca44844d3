// These handlers look back at a prefix: GET /v1/revision, /v1/log, /v1/diff and /v1/deleted.

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "api/access/authorisation.h"
#include "api/durations.h"
#include "api/numbers.h"
#include "api/resources/key_response.h"
#include "api/resources/piecewise_read.h"
#include "api/resources/points.h"
#include "api/resources/resources.h"
#include "api/signin/person_name.h"
#include "api/text.h"
#include "statemachine/history/prefix_changes.h"
#include "statemachine/history/prefix_log.h"

namespace gavel::api {
namespace {

using statemachine::ChangedKey;
using statemachine::Machine;
using statemachine::NameRange;
using statemachine::Permission;
using statemachine::Revision;

// JSON may take six bytes for one of a name.
constexpr std::size_t log_text_bytes_max = page_bytes_max / 6;

// What the three lists have in common.
struct PrefixPage {
    std::string prefix{};
    Page page{};
    core::ReadOptions options{};
};

PrefixPage read_prefix_page(const Call& call, RequestReader& request) {
    return {.prefix = request.text("prefix", check_key_prefix).value_or(""),
            .page = request.take(page(call)),
            .options = request.take(read_options(call))};
}

// A part of a deployment would pass for the whole, so these lists need the right on all keys.
Permission read_permission(const std::string& prefix) {
    return {Permission::Kind::prefix, statemachine::Realm::config, statemachine::verb::read,
            prefix};
}

// A cursor carries the resolved points, so that all pages mean the same revisions. Its place is a
// word, some numbers and the rest, with blanks between them.
template <std::size_t Count>
std::optional<std::array<Revision, Count>> take_numbers(std::string_view& place,
                                                        std::string_view word) {
    if (take_part(place, ' ') != word) return std::nullopt;
    std::array<Revision, Count> numbers{};
    for (Revision& number : numbers) {
        const auto parsed = parse_number(take_part(place, ' '));
        if (!parsed) return std::nullopt;
        number = *parsed;
    }
    return numbers;
}

std::string place_of_numbers(std::string word, std::initializer_list<Revision> numbers) {
    for (const Revision number : numbers) word += ' ' + std::to_string(number);
    return word;
}

void write_changed_keys(JsonWriter& json, const auto& changes) {
    constexpr std::array<std::string_view, 3> kinds{"created", "changed", "deleted"};
    json.key("changes").open('[');
    for (const ChangedKey& change : changes) {
        json.open('{').text("key", change.key);
        json.text("kind", kinds.at(std::to_underlying(change.kind))).close('}');
    }
}

void write_origin(JsonWriter& json, statemachine::TimeMs at, const auto& signature) {
    json.text("time", format_time(at));
    if (!signature.identity.empty()) json.text("identity", signature.identity);
    if (!signature.author.empty()) json.text("author", signature.author);
    if (!signature.reason.empty()) json.text("reason", signature.reason);
}

// ---- /v1/log ----

struct LogRange {
    Revision since{};
    bool is_since_certain = true;
    std::optional<Revision> until{};    // The first piece sets this and the next one, if empty.
    std::optional<Revision> through{};  // The page starts here.
};

// One page of the log. The core thread and the HTTP thread use it in turn.
struct LogPage {
    PrefixPage asked{};
    std::optional<std::string> identity{};
    LogRange range{};
    std::optional<statemachine::PrefixLog> log{};
    std::optional<Problem> problem{};
    Revision granted{};  // The caller may see the changes after this revision.
    Revision floor{};

    bool read_piece(const Machine& state, const statemachine::Rights& rights) {
        const Revision readable_from = rights.readable_from(asked.prefix, true);
        // The caller's rights may shrink between two pieces.
        if (!log || readable_from > granted) start(state, readable_from);
        if (problem) return true;
        floor = state.history_floor({statemachine::Subject::Kind::key, asked.prefix}, true);
        return log->read_piece(*state.change_log());
    }

    void start(const Machine& state, Revision readable_from) {
        granted = readable_from;
        range.until = range.until.value_or(state.revision());
        const Revision latest = std::max(range.since, *range.until);
        if (state.change_log() == nullptr) {
            problem = to_problem(core::Failure{core::Failure::Kind::needs_level}, false);
        } else if (latest > state.revision()) {
            problem = in_the_future(latest, state.revision());
        }
        log.emplace(statemachine::PrefixLog::Query{.prefix = asked.prefix,
                                                   .after = std::max(range.since, granted),
                                                   .through = range.through.value_or(*range.until),
                                                   .identity = identity,
                                                   .revisions_max = asked.page.limit,
                                                   .bytes_max = log_text_bytes_max});
    }
};

Response log_response(const Call& call, const LogPage& page) {
    const LogRange& range = page.range;
    const Revision floor = std::max(page.floor, page.granted);
    JsonWriter json;
    json.open('{').number("revision", call.revision);
    json.number("since_revision", range.since).number("until_revision", *range.until);
    json.flag("complete", range.is_since_certain && floor <= range.since);
    json.number("complete_from", range.is_since_certain ? floor : std::max(floor, range.since));
    json.key("revisions").open('[');
    std::optional<Revision> next;
    for (const auto& revision : page.log->revisions()) {
        if (json.size() >= page_bytes_max) {
            next = revision.revision;
            break;
        }
        write_origin(json.open('{').number("revision", revision.revision), revision.at,
                     revision.signature);
        json.number("puts", revision.puts).number("deletes", revision.deletes);
        if (revision.is_expiry) json.flag("expired", true);
        write_changed_keys(json, revision.changes);
        json.close(']').close('}');
    }
    if (!next && page.log->has_more()) next = page.log->revisions().back().revision - 1;
    const std::string place =
        next ? place_of_numbers(
                   "log", {range.since, Revision{range.is_since_certain}, *range.until, *next})
             : "";
    return mark_partial_if(page.granted > range.since, end_page(json, call, place));
}

void read_log(const CallPtr& call, const std::shared_ptr<LogPage>& page) {
    const auto read_piece = [call, page](const Machine& state) {
        return page->read_piece(state, *rights_in(state, call->auth));
    };
    read_in_pieces(call, page->asked.options, read_piece, [page](const CallPtr& back) {
        if (page->problem) return respond(back, *page->problem);
        std::size_t bytes = page->log->bytes();
        for (const auto& revision : page->log->revisions())
            bytes += item_bytes + revision.changes.size() * item_bytes / 4;
        answer_in_turn(back, bytes, [back, page] { return log_response(*back, *page); });
    });
}

void continue_log(const CallPtr& call, const std::shared_ptr<LogPage>& page) {
    std::string_view place = page->asked.page.after;
    const auto numbers = take_numbers<4>(place, "log");
    if (!numbers || !place.empty()) return respond(call, foreign_cursor());
    const auto [since, is_certain, until, through] = *numbers;
    if (through > until) return respond(call, foreign_cursor());
    page->range = {since, is_certain != 0, until, through};
    reach(call, page->asked.options, until,
          [page](const CallPtr& back, const core::ReadOptions& reached) {
              page->asked.options = reached;
              read_log(back, page);
          });
}

void begin_log(const CallPtr& call, const std::shared_ptr<LogPage>& page, const Point& since,
               const std::optional<Point>& until) {
    const NameRange scope{page->asked.prefix, true};
    const auto with_until = [page](const CallPtr& back, const ResolvedPoints& revisions) {
        LogRange& range = page->range;
        range.until = revisions[0];
        if (range.until && range.is_since_certain && range.since > *range.until)
            return respond(back, bad_parameter("since", "must not be later than until"));
        read_log(back, page);
    };
    resolve_start(call, scope, since, [=](const CallPtr& back, Revision revision, bool is_certain) {
        page->range = {.since = revision, .is_since_certain = is_certain};
        resolve_points(back, scope, {until}, with_until);
    });
}

// ---- /v1/diff ----

struct DiffPage {
    statemachine::PrefixDiff::Query query{};
    bool is_to_now{};
    std::optional<statemachine::PrefixDiff> diff{};
    std::optional<Problem> problem{};

    bool read_piece(const Machine& state) {
        if (!diff) {
            if (is_to_now) query.to = state.revision();
            const Revision later = std::max(query.from, query.to);
            if (later > state.revision()) problem = in_the_future(later, state.revision());
            diff.emplace(query);
        }
        return problem || diff->read_piece(state);
    }
};

Response diff_response(const Call& call, const DiffPage& page) {
    const auto& [prefix, from, to, after, limit] = page.query;
    const auto& changes = page.diff->changes();
    JsonWriter json;
    json.open('{').number("from_revision", from).number("to_revision", to);
    write_changed_keys(json, changes);
    auto response = end_page(json, call,
                             page.diff->has_more()
                                 ? place_of_numbers("diff", {from, to}) + ' ' + changes.back().key
                                 : "");
    response.applied = std::max(from, to);
    return response;
}

void read_diff(const CallPtr& call, const PrefixPage& asked, Revision from,
               std::optional<Revision> to) {
    call->auth.needs.push_back(history_permission(asked.prefix, Permission::Kind::prefix,
                                                  std::min(from, to.value_or(from))));
    const auto page = std::make_shared<DiffPage>(
        DiffPage{.query = {asked.prefix, from, to.value_or(0), asked.page.after, asked.page.limit},
                 .is_to_now = !to});
    const auto read_piece = [page](const Machine& state) { return page->read_piece(state); };
    read_in_pieces(call, asked.options, read_piece, [page](const CallPtr& back) {
        if (page->problem) return respond(back, *page->problem);
        if (const auto& forgotten = page->diff->forgotten())
            return respond(back, compacted(forgotten->key, forgotten->oldest));
        std::size_t bytes = 0;
        for (const ChangedKey& change : page->diff->changes()) bytes += change.key.size() + 32;
        answer_in_turn(back, bytes, [back, page] { return diff_response(*back, *page); });
    });
}

void continue_diff(const CallPtr& call, PrefixPage asked) {
    std::string_view place = asked.page.after;
    const auto numbers = take_numbers<2>(place, "diff");
    if (!numbers || place.empty() || !place.starts_with(asked.prefix))
        return respond(call, foreign_cursor());
    asked.page.after = std::string(place);
    reach(call, asked.options, std::ranges::max(*numbers),
          [asked, revisions = *numbers](const CallPtr& back, const core::ReadOptions& reached) {
              read_diff(back, {asked.prefix, asked.page, reached}, revisions[0], revisions[1]);
          });
}

// ---- /v1/deleted ----

Response deleted_response(const Call& call, const statemachine::DeletedKeyList& list) {
    JsonWriter json;
    json.open('{').number("revision", call.revision).key("keys").open('[');
    for (const auto& deletion : list.deletions()) {
        json.open('{').text("key", deletion->key).number("revision", deletion->revision);
        write_origin(json, deletion->at, *deletion);
        json.close('}');
    }
    return end_page(json, call, list.has_more() ? place_of_name(list.deletions().back()->key) : "");
}

void read_deleted(const CallPtr& call, const PrefixPage& asked) {
    const auto list = std::make_shared<statemachine::DeletedKeyList>(
        statemachine::DeletedKeyList::Query{asked.prefix, asked.page.after, asked.page.limit});
    const auto granted = std::make_shared<Revision>();
    const auto read_piece = [call, list, granted, prefix = asked.prefix](const Machine& state) {
        *granted = rights_in(state, call->auth)->readable_from(prefix, true);
        return list->read_piece(state, *granted);
    };
    read_in_pieces(call, asked.options, read_piece, [list, granted](const CallPtr& back) {
        std::size_t bytes = 0;
        for (const auto& deletion : list->deletions())
            bytes += item_bytes + deletion->key.size() + deletion->reason.size();
        answer_in_turn(back, bytes, [back, list, granted] {
            return mark_partial_if(*granted > 0, deleted_response(*back, *list));
        });
    });
}

// ---- /v1/revision ----

void respond_with_revision(const CallPtr& call, const ResolvedPoints& revisions) {
    read(
        call, [](const Machine& state) { return state.revision(); },
        [revision = *revisions[0]](const Call& back, Revision newest) {
            if (revision > newest) return problem_response(back, in_the_future(revision, newest));
            JsonWriter json;
            return json_response(200,
                                 json.open('{').number("revision", revision).close('}').take());
        });
}

}  // namespace

void get_revision(const CallPtr& call) {
    RequestReader request(*call);
    const auto at = request.take(point_parameter(*call, "at"));
    const auto prefix = request.text("prefix", check_key_prefix);
    const auto key = request.text("key", check_key_name);
    if (!at) request.reject("at", "is required");
    if (prefix && key) request.reject("key", "cannot be combined with prefix");
    if (request.problem()) return respond(call, *request.problem());
    const NameRange scope{key.value_or(prefix.value_or("")), !key};
    require_rights(call,
                   {{key ? Permission::Kind::name : Permission::Kind::some,
                     statemachine::Realm::config, statemachine::verb::read, scope.text}},
                   [scope, at](const CallPtr& allowed) {
                       resolve_points(allowed, scope, {at}, respond_with_revision);
                   });
}

void get_log(const CallPtr& call) {
    RequestReader request(*call);
    const auto page = std::make_shared<LogPage>(
        LogPage{.asked = read_prefix_page(*call, request),
                .identity = request.text("identity", signin::check_identity_name)});
    const Point since = request.take(point_parameter(*call, "since")).value_or(Point{});
    const auto until = request.take(point_parameter(*call, "until"));
    if (request.problem()) return respond(call, *request.problem());
    require_rights(call, {read_permission(page->asked.prefix)}, [=](const CallPtr& allowed) {
        if (allowed->parameters.find("cursor") != nullptr) return continue_log(allowed, page);
        begin_log(allowed, page, since, until);
    });
}

void get_diff(const CallPtr& call) {
    RequestReader request(*call);
    const PrefixPage asked = read_prefix_page(*call, request);
    const auto from = request.take(point_parameter(*call, "from"));
    const auto to = request.take(point_parameter(*call, "to"));
    if (!from) request.reject("from", "is required");
    if (request.problem()) return respond(call, *request.problem());
    require_rights(call, {read_permission(asked.prefix)}, [=](const CallPtr& allowed) {
        if (allowed->parameters.find("cursor") != nullptr) return continue_diff(allowed, asked);
        resolve_points(allowed, {asked.prefix, true}, {from, to},
                       [asked](const CallPtr& back, const ResolvedPoints& revisions) {
                           read_diff(back, asked, *revisions[0], revisions[1]);
                       });
    });
}

void list_deleted_keys(const CallPtr& call) {
    RequestReader request(*call);
    PrefixPage asked = read_prefix_page(*call, request);
    asked.page = request.take(page_of_names(*call, asked.prefix));
    if (request.problem()) return respond(call, *request.problem());
    require_rights(call, {read_permission(asked.prefix)},
                   [asked](const CallPtr& allowed) { read_deleted(allowed, asked); });
}

}  // namespace gavel::api
