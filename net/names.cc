#include "net/names.h"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include "base/thread_name.h"

namespace gavel::net {
namespace {

constexpr std::chrono::seconds lookup_interval{1};
constexpr std::size_t names_max = 1'024;
constexpr std::size_t lookups_max = 128;  // At once; each takes a thread.

struct Name {
    Known known{};
    std::chrono::steady_clock::time_point fresh_until{};
};

struct Names {
    std::mutex mutex{};
    std::map<Address, Name> by_host{};  // With port 0.
    std::size_t lookups{};
};

// Never destroyed: a lookup may end while the process exits.
Names& names() {
    static auto* const all = new Names;
    return *all;
}

int ask_the_resolver(const std::string& host, std::vector<Address>& found) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* first = nullptr;
    if (const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &first)) return error;
    for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
        std::array<char, NI_MAXHOST> text{};
        ::getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST);
        const Address address{text.data()};
        if (is_numeric(address) && std::ranges::count(found, address) == 0)
            found.push_back(address);
    }
    ::freeaddrinfo(first);
    return 0;
}

void run_lookup(const std::string& host) {
    name_thread("lookup");
    std::vector<Address> found;
    const int error = ask_the_resolver(host, found);
    const std::lock_guard lock(names().mutex);
    Name& name = names().by_host.at({host});
    const bool is_an_answer = error == 0 || error == EAI_NONAME || error == EAI_NODATA;
    if (is_an_answer) name.known.addresses = std::move(found);
    name.known.trouble = error == 0 ? "" : ::gai_strerror(error);
    name.known.is_pending = false;
    name.fresh_until = std::chrono::steady_clock::now() + lookup_interval;
    --names().lookups;
}

// The thread takes no signals: they are for whoever waits for them.
bool start_lookup(const std::string& host) {
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool has_started = true;
    try {
        std::thread(run_lookup, host).detach();
    } catch (const std::system_error&) {
        has_started = false;
    }
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return has_started;
}

}  // namespace

void look_up(const Address& address) {
    if (is_numeric(address)) return;
    const std::lock_guard lock(names().mutex);
    if (names().by_host.size() >= names_max) {
        std::erase_if(names().by_host,
                      [](const auto& one) { return !one.second.known.is_pending; });
    }
    Name& name = names().by_host[{address.host}];
    if (name.known.is_pending || std::chrono::steady_clock::now() < name.fresh_until) return;
    name.known.is_pending = names().lookups < lookups_max && start_lookup(address.host);
    if (name.known.is_pending) {
        ++names().lookups;
        name.known.asked_at = std::chrono::steady_clock::now();
    } else {
        name.known.trouble = "no thread is available for the DNS lookup";
    }
}

Known known_of(const Address& address) {
    if (is_numeric(address)) return {.addresses = {address}};
    const std::lock_guard lock(names().mutex);
    const auto name = names().by_host.find({address.host});
    Known known = name == names().by_host.end() ? Known{} : name->second.known;
    for (Address& each : known.addresses) each.port = address.port;
    return known;
}

}  // namespace gavel::net
