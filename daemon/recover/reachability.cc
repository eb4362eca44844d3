#include "daemon/recover/reachability.h"

#include "net/dial.h"

namespace gavel::daemon {

std::vector<Knock> knock_at(const std::vector<Address>& addresses,
                            std::chrono::milliseconds within) {
    // The resolver turns to its second name server after five seconds.
    constexpr std::chrono::seconds lookup_limit{6};
    boost::asio::io_context io(1);
    std::vector<Knock> knocks;
    for (const Address& address : addresses) knocks.push_back({.at = address});
    std::vector<std::shared_ptr<void>> attempts;
    for (Knock& knock : knocks) {
        const auto note = [&knock](const net::DialResult& dialled) {
            using Kind = net::DialFailure::Kind;
            knock.answered = dialled.has_value();
            if (dialled) return;
            knock.said = dialled.error().why;
            knock.is_unknown = dialled.error().kind == Kind::no_address ||
                               dialled.error().kind == Kind::lookup_late;
        };
        attempts.push_back(net::dial(
            io, {.addresses = {knock.at}, .lookup_limit = lookup_limit, .connect_limit = within},
            note));
    }
    io.run();
    return knocks;
}

}  // namespace gavel::daemon
