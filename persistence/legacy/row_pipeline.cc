#include "persistence/legacy/row_pipeline.h"

#include <cstddef>
#include <future>
#include <utility>

#include "base/thread_name.h"

namespace gavel::persistence {
namespace {

// This size needs few wake-ups, and the rows are still in the processor's cache when they are
// taken.
constexpr std::size_t pipeline_batch_rows = 2'048;

}  // namespace

void RowPipeline::run(const std::function<void(RowPipeline&)>& read,
                      const std::function<void(Item&)>& take) {
    RowPipeline pipeline;
    auto reader = std::async(std::launch::async, [&] {
        set_thread_name("gaveld-load");
        try {
            read(pipeline);
            pipeline.flush();
        } catch (...) {
            pipeline.end(pipeline.reader_is_done_);
            throw;
        }
        pipeline.end(pipeline.reader_is_done_);
    });
    try {
        for (Batch batch; pipeline.receive(batch);) {
            for (Item& item : batch) take(item);
        }
    } catch (...) {
        pipeline.end(pipeline.consumer_is_done_);
        throw;
    }
    reader.get();
}

void RowPipeline::add(Item item) {
    filling_.push_back(std::move(item));
    if (filling_.size() >= pipeline_batch_rows) flush();
}

void RowPipeline::flush() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return ready_.empty() || consumer_is_done_; });
    std::swap(ready_, filling_);
    lock.unlock();
    changed_.notify_all();
    filling_.clear();
}

void RowPipeline::end(bool& side) {
    const std::lock_guard lock(mutex_);
    side = true;
    changed_.notify_all();
}

bool RowPipeline::receive(Batch& batch) {
    batch.clear();
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return !ready_.empty() || reader_is_done_; });
    std::swap(ready_, batch);
    lock.unlock();
    changed_.notify_all();
    return !batch.empty();
}

}  // namespace gavel::persistence
