#include "statemachine/deduplication/request_windows.h"

#include <algorithm>
#include <string>
#include <utility>

namespace gavel::statemachine {

bool RequestWindows::admit(const RequestId& request) {
    if (request.member == 0) return true;
    auto window = std::ranges::find(windows_, request.member, &RequestWindow::member);
    if (window == windows_.end()) {
        window = windows_.insert(
            window, {.member = request.member, .executed = std::string(bitmap_bytes(), '\0')});
    }
    if (std::pair(request.boot, request.number) > std::pair(window->boot, window->highest))
        advance(*window, request);
    if (!covers(*window, request) || is_marked(*window, request.number)) return false;
    mark(*window, request.number, true);
    return true;
}

bool RequestWindows::has_executed(const RequestId& request) const {
    const auto window = std::ranges::find(windows_, request.member, &RequestWindow::member);
    return window != windows_.end() && covers(*window, request) &&
           is_marked(*window, request.number);
}

bool RequestWindows::is_valid() const {
    return std::ranges::all_of(windows_, [this](const RequestWindow& window) {
        return window.member != 0 && window.executed.size() == bitmap_bytes() &&
               is_marked(window, window.highest) &&
               std::ranges::count(windows_, window.member, &RequestWindow::member) == 1;
    });
}

bool RequestWindows::covers(const RequestWindow& window, const RequestId& request) const {
    return request.boot == window.boot && request.number <= window.highest &&
           window.highest - request.number < size_;
}

bool RequestWindows::is_marked(const RequestWindow& window, std::uint64_t number) const {
    const std::uint64_t bit = number % size_;
    return (static_cast<unsigned char>(window.executed[bit / 8]) >> bit % 8 & 1U) != 0;
}

void RequestWindows::mark(RequestWindow& window, std::uint64_t number, bool is_executed) const {
    const std::uint64_t bit = number % size_;
    const unsigned mask = 1U << bit % 8;
    const unsigned others = static_cast<unsigned char>(window.executed[bit / 8]) & ~mask;
    window.executed[bit / 8] = static_cast<char>(is_executed ? others | mask : others);
}

// The numbers that enter the window take the bits of those that leave it.
void RequestWindows::advance(RequestWindow& window, const RequestId& request) const {
    if (request.boot != window.boot || request.number - window.highest >= size_) {
        std::ranges::fill(window.executed, '\0');
    } else {
        for (std::uint64_t number = request.number; number > window.highest; --number)
            mark(window, number, false);
    }
    window.boot = request.boot;
    window.highest = request.number;
}

}  // namespace gavel::statemachine
