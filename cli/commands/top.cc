#include "cli/commands/top.h"

#include <algorithm>
#include <cmath>
#include <span>
#include <sstream>

#include "alarms/catalogue.h"
#include "base/invariant.h"
#include "cli/common/text.h"
#include "cli/doctor/diagnosis.h"
#include "cli/output/render.h"

namespace gavel::cli {

namespace {

std::optional<Rates> rates_between(const MemberStatus& before, const MemberStatus& now,
                                   std::chrono::milliseconds apart) {
    // Counters begin with the process.
    const bool anew = now.commits < before.commits || now.proposals < before.proposals ||
                      now.reads < before.reads;
    if (anew || apart.count() <= 0) return std::nullopt;
    const auto rate = [&](std::uint64_t from, std::uint64_t to) {
        return static_cast<double>(to - from) * 1000 / static_cast<double>(apart.count());
    };
    return Rates{.commits = rate(before.commits, now.commits),
                 .proposals = rate(before.proposals, now.proposals),
                 .reads = rate(before.reads, now.reads)};
}

TopRow row_of(const KnownMember& member, const Survey& before, const Survey& now,
              std::uint64_t furthest, std::chrono::milliseconds apart) {
    TopRow row{.id = member.id, .name = member.name, .role = "away"};
    const auto* asked = now.find(member.id);
    if (asked == nullptr) {
        if (now.cannot_ask(member)) row.role = "not-asked";
        return row;
    }
    if (asked->status.is_bootstrapping && !now.best()->status.is_bootstrapping) {
        row.role = "empty";
        return row;
    }
    row.answers = true;
    row.status = asked->status;
    row.role = asked->status.role;
    row.lag = furthest - std::min(furthest, asked->status.applied);
    if (const auto* earlier = before.find(member.id)) {
        row.rates = rates_between(earlier->status, asked->status, apart);
    }
    return row;
}

std::string share(std::uint64_t used, std::uint64_t most) {
    if (most == 0) return size_text(used);
    return size_text(used) + " (" + std::to_string(used * 100 / most) + "%)";
}

std::string rate(const std::optional<Rates>& rates, double Rates::*which) {
    return rates ? std::to_string(std::llround((*rates).*which)) : "-";
}

Table table_of(const TopView& view) {
    Table table({"MEMBER", "NAME", "ROLE", "APPLIED", "LAG", "COMMITS/S", "PROPOSALS/S", "READS/S",
                 "WATCHES", "WAITING", "LOG", "STATE"});
    for (const auto& row : view.rows) {
        const auto& status = row.status;
        if (!row.answers) {
            table.add({std::to_string(row.id), row.name, row.role});
            continue;
        }
        table.add({std::to_string(row.id), row.name, row.role, std::to_string(status.applied),
                   row.status.applied == 0 ? "-" : std::to_string(row.lag),
                   rate(row.rates, &Rates::commits), rate(row.rates, &Rates::proposals),
                   rate(row.rates, &Rates::reads), std::to_string(status.watches),
                   std::to_string(status.waiting), share(status.log_bytes, status.log_bytes_max),
                   share(status.state_bytes, status.state_bytes_max)});
    }
    return table;
}

std::string margin_text(const TopView& view) {
    const std::string voters = count_text(view.voters, "voter") + ", ";
    if (view.unsure > 0 && view.tolerated + static_cast<long>(view.unsure) >= 0)
        return voters + "not all could be queried";
    return voters +
           (view.tolerated < 0 ? "quorum lost" : std::to_string(view.tolerated) + " can fail");
}

// Side by side, and on further lines where `columns` has no room for that.
void add_facts(const std::vector<std::string>& facts, std::size_t columns,
               std::vector<TopLine>& lines) {
    lines.push_back({facts.front()});
    for (const std::string& fact : std::span(facts).subspan(1)) {
        if (columns != 0 && width(lines.back().text) + 2 + width(fact) > columns) {
            lines.push_back({fact});
        } else {
            lines.back().text += "  " + fact;
        }
    }
}

}  // namespace

TopView view_of(const Survey& before, const Survey& now, std::chrono::milliseconds apart) {
    const Asked* best = now.best();
    invariant(best != nullptr, "somebody answered");
    const Margin margin = margin_of(now);
    TopView view{.cluster = best->status.cluster,
                 .epoch = best->status.epoch,
                 .voters = margin.voters,
                 .tolerated = margin.tolerated(),
                 .sessions = best->status.sessions,
                 .keys = best->status.keys,
                 .key_bytes = best->status.key_bytes};
    view.is_partial = now.is_partial();
    view.unsure = margin.unsure;
    std::uint64_t furthest = 0;
    for (const auto& asked : now.asked) {
        if (!asked.answered()) {
            if (!now.lacks_files_for(asked)) view.errors.push_back(asked.error);
        } else if (asked.status.cluster != view.cluster) {
            view.errors.push_back(asked.url + " belongs to cluster " + asked.status.cluster);
        } else {
            furthest = std::max(furthest, asked.status.applied);
        }
    }
    for (const auto& member : best->members) {
        if (member.id == best->status.leader) view.leader = member.name;
        view.rows.push_back(row_of(member, before, now, furthest, apart));
        const auto& row = view.rows.back();
        view.watches += row.status.watches;
        view.waiting += row.status.waiting;
        if (row.status.access.is_on)
            view.refusals = view.refusals.value_or(0) + row.status.access.refusals;
        for (const auto& alarm : row.status.alarms)
            view.alarms.push_back(row.name + ": " + alarm_message(alarm));
    }
    return view;
}

std::vector<TopLine> draw(const TopView& view, std::size_t columns, std::size_t lines) {
    std::vector<TopLine> drawn;
    const std::string leaderless = view.is_partial ? "leader unknown" : "no leader";
    const std::string leads = view.leader.empty() ? leaderless : "leader " + view.leader;
    add_facts({"cluster " + view.cluster, leads, "epoch " + std::to_string(view.epoch),
               margin_text(view)},
              columns, drawn);
    std::vector<std::string> counts{
        std::to_string(view.sessions) + " sessions",
        std::to_string(view.keys) + " keys (" + size_text(view.key_bytes) + ")",
        std::to_string(view.watches) + " watches",
        std::to_string(view.waiting) + " waiting for locks"};
    if (view.refusals) counts.push_back(std::to_string(*view.refusals) + " denied");
    add_facts(counts, columns, drawn);
    drawn.emplace_back();
    const std::size_t first_table_end = drawn.size() + 1 + view.rows.size();
    std::ostringstream text;
    table_of(view).print(text, false, columns);
    std::istringstream rows(text.str());
    bool is_heading = true;
    for (std::string row; std::getline(rows, row);) {
        drawn.push_back({row, is_heading ? Tone::heading : Tone::plain});
        is_heading = row.empty();  // On a narrow screen, an empty line precedes each further table.
    }
    std::vector<TopLine> troubles;
    if (!view.alarms.empty() || !view.errors.empty()) troubles.emplace_back();
    for (const auto& alarm : view.alarms) troubles.push_back({"alarm: " + alarm, Tone::bad});
    for (const auto& error : view.errors) troubles.push_back({"error: " + error, Tone::bad});
    // The further tables of a narrow screen must not push the alarms off it.
    while (lines != 0 && drawn.size() + troubles.size() > lines && drawn.size() > first_table_end)
        drawn.resize(drawn.size() - view.rows.size() - 2);
    drawn.insert(drawn.end(), troubles.begin(), troubles.end());

    if (lines != 0 && drawn.size() > lines) drawn.resize(lines);
    for (auto& line : drawn) {
        line.text = printable(line.text);
        if (columns != 0 && lines != 0) line.text = shorten(line.text, columns);
    }
    return drawn;
}

}  // namespace gavel::cli
