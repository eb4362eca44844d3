#include "daemon/node/guest_book.h"

namespace gavel::daemon {

void GuestBook::on_noted(std::uint16_t member) {
    unwritten_[member] = ++notes_;
    write();
}

void GuestBook::await(std::uint16_t member, Time now, std::function<void(Note)> then) {
    guests_.push_back({member, now, std::move(then)});
    write();  // The last write may have found no room.
}

void GuestBook::write() {
    if (writes_through_ || unwritten_.empty()) return;
    writes_through_ = notes_;
    write_();
}

void GuestBook::on_written(bool found_room) {
    const auto through = std::exchange(writes_through_, std::nullopt);
    if (!found_room) return tell(Note::without_room, [](const Guest&) { return true; });
    std::erase_if(unwritten_, [&](const auto& one) { return one.second <= through; });
    tell(Note::durable, [this](const Guest& guest) { return is_durable(guest.member); });
    write();
}

void GuestBook::tick(Time now) {
    tell(Note::late, [now](const Guest& guest) { return now - guest.since >= patience; });
}

// A guest that is told may note more, or wait again.
void GuestBook::tell(Note note, const std::function<bool(const Guest&)>& is_meant) {
    for (Guest& guest : std::exchange(guests_, {})) {
        if (is_meant(guest)) {
            guest.then(note);
        } else {
            guests_.push_back(std::move(guest));
        }
    }
}

}  // namespace gavel::daemon
