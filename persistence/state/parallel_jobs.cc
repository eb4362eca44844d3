#include "persistence/state/parallel_jobs.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <thread>
#include <vector>

#include "base/thread_name.h"

namespace gavel::persistence {

void run_in_parallel(const ParallelJobs& work) {
    std::vector<std::packaged_task<void()>> tasks;
    std::vector<std::future<void>> prepared;
    for (std::size_t job = 0; job < work.jobs; ++job)
        prepared.push_back(tasks.emplace_back([&work, job] { work.prepare(job); }).get_future());

    std::atomic<std::size_t> next = 0;
    const auto prepare_one = [&] {
        const std::size_t job = next++;
        if (job < work.jobs) tasks[job]();
        return job < work.jobs;
    };
    std::vector<std::jthread> helpers;
    while (helpers.size() + 1 < std::min(work.threads, work.jobs)) {
        helpers.emplace_back([&prepare_one] {
            set_thread_name("gaveld-load");
            while (prepare_one()) {
            }
        });
    }
    try {
        for (std::size_t job = 0; job < work.jobs; ++job) {
            while (prepared[job].wait_for(std::chrono::seconds(0)) != std::future_status::ready &&
                   prepare_one()) {
            }
            prepared[job].get();
            work.finish(job);
        }
    } catch (...) {
        next = work.jobs;
        throw;
    }
}

}  // namespace gavel::persistence
