#include "persistence/legacy/row_pipeline.h"

#include <cstddef>
#include <future>
#include <utility>

#include "base/thread_name.h"

namespace gavel::persistence {
namespace {

// This size needs few wake-ups, and the rows are still in the processor's cache when they are
// taken.
constexpr std::size_t relayed_at_once = 2'048;

}  // namespace

void RowRelay::run(const std::function<void(RowRelay&)>& read,
                   const std::function<void(Item&)>& take) {
    RowRelay relay;
    auto reader = std::async(std::launch::async, [&] {
        name_thread("gaveld-load");
        try {
            read(relay);
            relay.hand_over();
        } catch (...) {
            relay.end(relay.reader_has_ended_);
            throw;
        }
        relay.end(relay.reader_has_ended_);
    });
    try {
        for (Batch batch; relay.receive(batch);) {
            for (Item& item : batch) take(item);
        }
    } catch (...) {
        relay.end(relay.taker_has_ended_);
        throw;
    }
    reader.get();
}

void RowRelay::add(Item item) {
    filling_.push_back(std::move(item));
    if (filling_.size() >= relayed_at_once) hand_over();
}

void RowRelay::hand_over() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return ready_.empty() || taker_has_ended_; });
    std::swap(ready_, filling_);
    lock.unlock();
    changed_.notify_all();
    filling_.clear();
}

void RowRelay::end(bool& side) {
    const std::lock_guard lock(mutex_);
    side = true;
    changed_.notify_all();
}

bool RowRelay::receive(Batch& batch) {
    batch.clear();
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return !ready_.empty() || reader_has_ended_; });
    std::swap(ready_, batch);
    lock.unlock();
    changed_.notify_all();
    return !batch.empty();
}

}  // namespace gavel::persistence
