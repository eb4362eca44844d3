#include "api/resources/points.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "api/access/authorisation.h"
#include "api/durations.h"
#include "api/resources/piecewise_read.h"
#include "api/resources/resources.h"
#include "statemachine/clocks.h"
#include "statemachine/history/time_search.h"
#include "statemachine/trees/tags.h"

namespace gavel::api {
namespace {

using statemachine::Machine;
using statemachine::NameRange;
using statemachine::Permission;
using statemachine::Revision;
using statemachine::TimeMs;
using statemachine::TimeSearch;

// A client's clock may be this far ahead of the cluster's. Such a time means the present.
constexpr TimeMs client_clock_lead_ms_max = statemachine::step_back_ms_min;

struct ResolvedPoint {
    Revision revision{};
    std::optional<Problem> doubt{};  // This says why the revision of a time is not certain.
};
using OnResolved = std::function<void(const CallPtr& call, const ResolvedPoint& point)>;

std::optional<Problem> doubt_about(const TimeSearch& search, const NameRange& scope, TimeMs time) {
    const std::string when = format_time(time);
    switch (search.verdict()) {
        case TimeSearch::Verdict::certain:
            break;
        case TimeSearch::Verdict::forgotten:
            return Problem{ProblemCode::compacted,
                           "the history no longer shows what '" + scope.text + "' was at " + when +
                               "; use a later time, a tag or a revision",
                           ",\"oldest_revision\":" + std::to_string(search.floor())};
        case TimeSearch::Verdict::ambiguous:
            return Problem{ProblemCode::bad_parameter,
                           "the cluster's clock went back, so " + when + " may mean revision " +
                               std::to_string(search.revision()) + " or " +
                               std::to_string(search.witness()) + "; use a revision or a tag"};
        case TimeSearch::Verdict::hidden:
            return Problem{ProblemCode::forbidden,
                           when + " may be before the caller was allowed to read '" + scope.text +
                               "', which requires the permission history; use a revision"};
    }
    return std::nullopt;
}

void resolve_time(const CallPtr& call, const core::ReadOptions& options, const NameRange& scope,
                  const Point& point, const OnResolved& then) {
    const TimeMs now = call->services.gateway.time();
    if (now <= 0) {
        return respond(call,
                       {ProblemCode::not_ready,
                        "this member does not know the cluster's time yet; nothing was done"});
    }
    const auto* age = std::get_if<Point::Age>(&point.value);
    const TimeMs time =
        age != nullptr ? now - age->before_now.count() : std::get<Point::Time>(point.value).ms;
    if (time > now + client_clock_lead_ms_max) {
        return respond(call, {ProblemCode::bad_parameter,
                              format_time(time) + " is in the future; the cluster's time is " +
                                  format_time(now)});
    }
    // This stays empty below level 9.
    const auto search = std::make_shared<std::optional<TimeSearch>>();
    const auto read_piece = [call, scope, time, search](const Machine& state) {
        if (state.change_log() == nullptr) return true;
        if (!*search) search->emplace(scope, time);
        const auto rights = rights_in(state, call->auth);
        return (*search)->read_piece(state, rights->readable_from(scope.text, scope.is_prefix));
    };
    read_in_pieces(call, options, read_piece, [scope, time, search, then](const CallPtr& back) {
        if (!*search) return respond_to_failure(back, {core::Failure::Kind::needs_level});
        then(back, {(*search)->revision(), doubt_about(**search, scope, time)});
    });
}

void resolve_tag(const CallPtr& call, const core::ReadOptions& options, const NameRange& scope,
                 const std::string& name, const OnResolved& then) {
    query(
        call, options,
        [name, scope](const Machine& state) {
            const auto tag = state.tags().named(name, scope.text);
            return tag != nullptr ? std::optional(tag->revision) : std::nullopt;
        },
        [name, scope, then](const CallPtr& back, std::optional<Revision> revision, std::uint64_t) {
            if (revision) return then(back, {*revision});
            respond(back, {ProblemCode::tag_not_found,
                           "no tag named '" + name + "' covers '" + scope.text + "'"});
        });
}

void resolve_one(const CallPtr& call, const NameRange& scope, const Point& point,
                 const OnResolved& then) {
    if (const auto* revision = std::get_if<Revision>(&point.value)) return then(call, {*revision});
    const auto options = read_options(*call);
    if (!options) return respond(call, options.error());
    const auto restore_needs = [needs = call->auth.needs, then](const CallPtr& back,
                                                                const ResolvedPoint& resolved) {
        back->auth.needs = needs;
        then(back, resolved);
    };
    require_rights(call,
                   {{scope.is_prefix ? Permission::Kind::some : Permission::Kind::name,
                     statemachine::Realm::config, statemachine::verb::read, scope.text}},
                   [options = *options, scope, point, restore_needs](const CallPtr& allowed) {
                       if (const auto* tag = std::get_if<Point::Tag>(&point.value))
                           return resolve_tag(allowed, options, scope, tag->name, restore_needs);
                       resolve_time(allowed, options, scope, point, restore_needs);
                   });
}

void resolve_remaining(const CallPtr& call, const NameRange& scope,
                       const std::vector<std::optional<Point>>& points, ResolvedPoints done,
                       const std::function<void(const CallPtr&, const ResolvedPoints&)>& then) {
    while (done.size() < points.size() && !points[done.size()]) done.emplace_back();
    if (done.size() == points.size()) return then(call, done);
    resolve_one(call, scope, *points[done.size()],
                [scope, points, done, then](const CallPtr& back, const ResolvedPoint& resolved) {
                    if (resolved.doubt && resolved.doubt->code == ProblemCode::forbidden)
                        return deny_request(back, *resolved.doubt);
                    if (resolved.doubt) return respond(back, *resolved.doubt);
                    ResolvedPoints more = done;
                    more.emplace_back(resolved.revision);
                    resolve_remaining(back, scope, points, std::move(more), then);
                });
}

}  // namespace

Result<Point, Unfit> parse_point(std::string_view text) {
    if (auto point = read_point(text)) return *std::move(point);
    return Unfit{
        "must be a revision, a time such as 2027-01-08T22:00:00Z, an age such as 12h, or the name "
        "of a tag"};
}

as::Custom point_field(std::optional<Point>& target) {
    return [&target](const JsonField& field) -> FieldFault {
        // No other kind of value is a point, although true would pass for a tag.
        std::string_view text = field.kind == JsonField::Kind::number ? field.raw : "";
        if (field.kind == JsonField::Kind::text) text = field.text;
        auto point = parse_point(text);
        if (!point) return point.error();
        target = *std::move(point);
        return std::nullopt;
    };
}

Result<std::optional<Point>, Problem> point_parameter(const Call& call, std::string_view name) {
    const std::string* text = call.parameters.find(name);
    if (text == nullptr) return std::optional<Point>();
    auto point = parse_point(*text);
    if (point) return std::optional(*std::move(point));
    return bad_parameter(
        name, point.error().why + (text->contains(' ') ? "; in a query, write + as %2B" : ""));
}

void resolve_points(const CallPtr& call, const NameRange& scope,
                    const std::vector<std::optional<Point>>& points,
                    const std::function<void(const CallPtr&, const ResolvedPoints&)>& then) {
    resolve_remaining(call, scope, points, {}, then);
}

void resolve_start(const CallPtr& call, const NameRange& scope, const Point& point,
                   std::function<void(const CallPtr&, Revision, bool)> then) {
    resolve_one(call, scope, point,
                [then = std::move(then)](const CallPtr& back, const ResolvedPoint& resolved) {
                    then(back, resolved.revision, !resolved.doubt);
                });
}

}  // namespace gavel::api
