#include "tests/simulation/archive.h"

#include <algorithm>
#include <limits>
#include <variant>

#include "statemachine/trees/tags.h"
#include "tests/simulation/failure.h"

namespace gavel::simulation {

using statemachine::Revision;

void Archive::note(const statemachine::Applied& applied) {
    for (const auto& event : applied.events) {
        if (const auto* put = std::get_if<statemachine::KeyPutEvent>(&event.body)) {
            keys_[put->value->key][event.revision] =
                Written{std::string(put->value->value.view()), put->value->modified};
        } else if (const auto* gone = std::get_if<statemachine::KeyDeletedEvent>(&event.body)) {
            keys_[gone->key][event.revision] = std::nullopt;
        }
    }
}

std::optional<Archive::Written> Archive::at(const std::string& key, Revision revision) const {
    const auto found = keys_.find(key);
    if (found == keys_.end()) return std::nullopt;
    const auto later = found->second.upper_bound(revision);
    return later == found->second.begin() ? std::nullopt : std::prev(later)->second;
}

Archive::State Archive::state(std::string_view beginning, bool is_prefix, Revision revision) const {
    State state;
    for (const auto& [key, changes] : keys_) {
        const bool covered = is_prefix ? key.starts_with(beginning) : key == beginning;
        if (!covered) continue;
        if (const auto written = at(key, revision)) state.emplace(key, *written);
    }
    return state;
}

void Archive::check_key(const statemachine::Machine& machine, const std::string& key,
                        Revision revision) const {
    const auto found = machine.key_at(key, revision);
    if (!found.known) {
        const auto oldest =
            machine.key_changes(key, std::numeric_limits<Revision>::max(), 1).oldest;
        expect(revision < oldest && machine.key_at(key, oldest).known,
               "what is forgotten of a key lies before what is known");
        reached_.count("past of a key forgotten");
        return;
    }
    const auto was = at(key, revision);
    expect(found.value ? was && was->value == found.value->value.view() &&
                             was->modified == found.value->modified
                       : !was,
           "a key in the past is what it was");
    if (found.value != machine.key(key)) reached_.count("key read in the past");
}

void Archive::check_list(const statemachine::Machine& machine, const std::string& prefix,
                         std::size_t limit, Revision revision) const {
    State listed;
    std::string after;
    for (bool more = true; more;) {
        const auto page = machine.keys_at(prefix, after, limit, revision);
        if (page.forgotten) {
            expect(revision < page.forgotten->oldest, "a list is refused for what is forgotten");
            reached_.count("list of the past forgotten");
            return;
        }
        for (const auto& value : page.keys) {
            listed.emplace(value->key, Written{std::string(value->value.view()), value->modified});
        }
        after = page.last;
        more = page.more;
    }
    expect(listed == state(prefix, true, revision), "a list of the past is what there was");
    if (revision < machine.revision()) reached_.count("list of the past read");
}

void Archive::check_roll_back(const statemachine::RollBack& command,
                              const statemachine::Applied& applied) const {
    if (applied.repeated) return;
    if (!std::holds_alternative<statemachine::RolledBack>(applied.outcome)) {
        expect(applied.events.empty(), "a roll back that is refused changes nothing");
        reached_.count("roll back refused");
        return;
    }
    const State then = state(command.target, command.is_prefix, command.to);
    const State now = state(command.target, command.is_prefix, applied.revision);
    const auto same = [](const auto& one, const auto& other) {
        return one.first == other.first && one.second.value == other.second.value;
    };
    expect(std::ranges::equal(then, now, same), "what was rolled back is as it was");
    if (!applied.events.empty()) reached_.count("roll back changed something");
}

void Archive::check_trees(const statemachine::Machine& machine, const statemachine::Entry& entry,
                          const statemachine::Applied& applied) {
    for (const auto& tag : machine.tags().list({})) {
        if (applied.events.empty() && tag->id != applied.revision) continue;
        expect(!machine.keys_at(tag->prefix, {}, 1, tag->revision).forgotten,
               "a tag keeps its values");
        check_list(machine, tag->prefix, 2, tag->revision);
        reached_.count("tag read");
    }
    if (const auto* part = std::get_if<statemachine::StagePuts>(&entry.command))
        staged_.emplace(applied.revision, part->puts);
    const auto* tree = std::get_if<statemachine::ApplyTree>(&entry.command);
    if (tree == nullptr || applied.repeated) return;
    if (!std::holds_alternative<statemachine::TreeApplied>(applied.outcome))
        return expect(applied.events.empty(), "an apply that is refused changes nothing");

    const State before = state(tree->prefix, true, applied.revision - 1);
    State wanted = tree->prunes ? State() : before;
    auto puts = tree->puts;
    for (const Revision part : tree->parts)
        puts.insert(puts.end(), staged_.at(part).begin(), staged_.at(part).end());
    for (const auto& put : puts) {
        const auto old = before.find(put.key);
        const bool is_same = old != before.end() && old->second.value == put.value.view();
        wanted[put.key] =
            is_same ? old->second : Written{std::string(put.value.view()), applied.revision};
    }
    expect(state(tree->prefix, true, applied.revision) == wanted,
           "an apply writes exactly the differences from its tree");
    if (!tree->parts.empty()) reached_.count("tree applied in parts");
}

}  // namespace gavel::simulation
