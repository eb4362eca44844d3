#include "persistence/row_relay.h"

#include <algorithm>
#include <cstddef>
#include <future>
#include <utility>

#include "base/thread_name.h"

namespace gavel::persistence {
namespace {

// Few wake-ups, and the rows are still in the processor's cache when they are taken.
constexpr std::size_t relayed_at_once = 2'048;
constexpr std::size_t relayed_bytes_max = 4U << 20U;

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
            for (Item& item : batch.items) take(item);
        }
    } catch (...) {
        relay.end(relay.taker_has_ended_);
        throw;
    }
    reader.get();
}

void RowRelay::add(Item item) {
    filling_.items.push_back(std::move(item));
    if (filling_.items.size() >= relayed_at_once || filling_.block_bytes >= relayed_bytes_max)
        hand_over();
}

void RowRelay::add(const statemachine::KeyView& key,
                   const std::shared_ptr<const std::string>& block) {
    // Rows of a few files take turns, so their blocks are the latest ones.
    if (std::find(filling_.blocks.rbegin(), filling_.blocks.rend(), block) ==
        filling_.blocks.rend()) {
        filling_.blocks.push_back(block);
        filling_.block_bytes += block->size();
    }
    add(key);
}

void RowRelay::Batch::clear() {
    items.clear();
    blocks.clear();
    block_bytes = 0;
}

void RowRelay::hand_over() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return ready_.items.empty() || taker_has_ended_; });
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
    changed_.wait(lock, [this] { return !ready_.items.empty() || reader_has_ended_; });
    std::swap(ready_, batch);
    lock.unlock();
    changed_.notify_all();
    return !batch.items.empty();
}

}  // namespace gavel::persistence
