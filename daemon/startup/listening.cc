#include "daemon/startup/listening.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "daemon/logging/complaint.h"
#include "daemon/logging/log.h"
#include "daemon/process/manager_patience.h"
#include "daemon/process/signals.h"
#include "net/dial.h"
#include "net/sockets.h"

namespace gavel::daemon {
namespace {

std::string describe_unresolved(const net::Resolution& known) {
    if (!known.addresses.empty()) return "the name does not resolve to an address of this host";
    return known.error.empty() ? "the DNS server does not respond" : known.error;
}

}  // namespace

// After a move, a name may still resolve to the old host. A listener on that address would never
// receive a connection.
std::vector<Address> addresses_to_bind(const Address& given) {
    if (is_numeric(given)) return {given};
    const ManagerPatience patience;
    const auto report_from = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    for (std::string reported;;) {
        net::look_up(given);
        if (is_stop_requested(std::chrono::milliseconds(reported.empty() ? 2 : 100))) return {};
        const net::Resolution known = net::resolution_of(given);
        if (std::ranges::any_of(known.addresses, net::is_local_address)) return known.addresses;
        if (known.is_pending && std::chrono::steady_clock::now() < report_from) continue;
        // Waiting cannot help with a mistyped address. Binding it fails and reports the error.
        if (given.host.find_first_not_of("0123456789.") == std::string::npos) return {given};
        const std::string why = describe_unresolved(known);
        if (std::exchange(reported, why) != why)
            remark("waiting to listen on " + to_string(given) + ": " + why);
    }
}

Result<void, ConfigError> can_listen(const std::vector<std::vector<Address>>& listeners,
                                     const std::vector<std::string>& sockets) {
    boost::asio::io_context io(1);
    std::vector<net::Listeners> held;
    for (const auto& addresses : listeners) {
        auto one = net::listen_on(io, addresses);
        if (!one) return one.error();
        held.push_back(std::move(*one));
    }
    for (const std::string& path : sockets) {
        if (path.empty()) continue;
        if (const auto opened = net::LocalListener::open(io, path); !opened) return opened.error();
    }
    return {};
}

void warn_if_unreachable(std::string_view option, const Address& given,
                         const std::vector<Address>& bound) {
    if (is_wildcard(given)) return;
    const auto warn = [&](const log::Event& event) {
        log::write(event, {{"option", option}, {"address", to_string(bound.front())}});
    };
    if (std::ranges::none_of(bound, net::is_local_address)) {
        warn(log::address_not_assigned);
    } else if (!is_loopback(given) && std::ranges::all_of(bound, is_loopback)) {
        warn(log::address_is_loopback);
    }
}

}  // namespace gavel::daemon
