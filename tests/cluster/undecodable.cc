#include "tests/cluster/undecodable.h"

#include <map>

#include "persistence/log/log_store.h"

namespace gavel::test {

using persistence::LogStore;

std::uint64_t choose_undecodable(Cluster& cluster) {
    std::vector<LogStore> logs;
    std::map<paxos::Slot, paxos::LogEntry> known;
    for (std::size_t member = 0; member < cluster.size(); ++member) {
        cluster.kill(member);
        const auto folder = cluster.folder() / ("n" + std::to_string(member + 1));
        logs.push_back(LogStore::open({.folder = folder}, std::nullopt).value());
        const auto durable = logs.back().recover({logs.back().oldest().number - 1}).value();
        for (const auto& [slot, entry] : durable.log) {
            const bool chosen = entry.chosen || slot <= durable.chosen_prefix;
            auto& best = known[slot];
            if (best.chosen || (!chosen && entry.proposal.ballot < best.proposal.ballot)) continue;
            best = {entry.proposal, chosen};
        }
    }
    // Values that only some members have accepted are chosen first, as a new leader would do.
    std::vector<paxos::Record> records;
    const paxos::Slot last = known.rbegin()->first.next();
    for (paxos::Slot slot = logs.front().oldest(); slot < last; slot = slot.next()) {
        records.emplace_back(paxos::ChosenRecord{slot, known[slot].proposal.value});
    }
    records.emplace_back(paxos::ChosenRecord{last, {Bytes(std::string("no command"))}});
    records.emplace_back(paxos::PrefixRecord{last});
    for (LogStore& log : logs) log.commit(records);
    return last.number;
}

}  // namespace gavel::test
