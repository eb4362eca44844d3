#include "api/access/identity_slots.h"

namespace gavel::api {

std::shared_ptr<void> IdentitySlots::take(statemachine::IdentityId identity,
                                          std::uint64_t maximum) {
    {
        const std::lock_guard lock(counts_->mutex);
        std::uint64_t& open = counts_->open[identity];
        if (maximum != 0 && open >= maximum) return nullptr;
        ++open;
    }
    return {counts_.get(), [counts = counts_, identity](void*) {
                const std::lock_guard lock(counts->mutex);
                if (--counts->open[identity] == 0) counts->open.erase(identity);
            }};
}

std::uint64_t IdentitySlots::count_of(statemachine::IdentityId identity) const {
    const std::lock_guard lock(counts_->mutex);
    const auto found = counts_->open.find(identity);
    return found != counts_->open.end() ? found->second : 0;
}

}  // namespace gavel::api
