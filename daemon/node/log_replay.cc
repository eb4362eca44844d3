#include "daemon/node/log_replay.h"

#include <future>
#include <memory>
#include <utility>

#include "daemon/node/writer.h"

namespace gavel::daemon {
namespace {

using core::Replay;

constexpr std::size_t slice_bytes = 256U << 10U;
constexpr std::size_t slices_mapped_max = 64;

template <class Job>
auto run_on(Writer& thread, Job job) {
    auto task = std::make_shared<std::packaged_task<decltype(job())()>>(std::move(job));
    auto result = task->get_future();
    thread.start([task] { (*task)(); });
    return result;
}

Replay::Entries read_slice(const persistence::LogStore& log, paxos::Slot from,
                           const std::set<paxos::Slot>& skipped) {
    auto values = log.read_to_replay(from, slice_bytes);
    const auto end = skipped.lower_bound(from);
    if (end != skipped.end() && *end - from < values.size()) values.resize(*end - from);
    return Replay::decode(values, statemachine::newest_level);
}

}  // namespace

core::Replayed replay_log(const persistence::LogStore& log, statemachine::Machine& machine,
                          const std::set<paxos::Slot>& skipped) {
    Replay::Entries entries = read_slice(log, {machine.applied() + 1}, skipped);
    if (entries.empty()) return {};

    Replay replay;
    Writer reader("gaveld-load");
    Writer marker("gaveld-load");
    std::future<void> marked;
    const auto mark_in_background = [&](Replay::Rows rows) {
        if (marked.valid()) marked.get();
        marked = run_on(marker, [&replay, rows = std::move(rows)]() mutable {
            replay.mark_dirty(std::move(rows));
        });
    };
    for (std::size_t slice = 1; !entries.empty(); ++slice) {
        if (slice % slices_mapped_max == 0) log.release_pages();
        const paxos::Slot from{machine.applied() + entries.size() + 1};
        auto next =
            run_on(reader, [&log, &skipped, from] { return read_slice(log, from, skipped); });
        replay.execute(entries, machine, mark_in_background);
        entries = next.get();
    }
    marked.get();
    return std::move(replay).finish();
}

}  // namespace gavel::daemon
