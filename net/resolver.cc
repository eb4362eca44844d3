#include "net/resolver.h"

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
constexpr std::size_t cache_entries_max = 1'024;
constexpr std::size_t lookups_max = 128;  // Each concurrent lookup takes a thread.

struct CacheEntry {
    Resolution resolution{};
    std::chrono::steady_clock::time_point fresh_until{};
};

struct DnsCache {
    std::mutex mutex{};
    std::map<Address, CacheEntry> by_host{};  // The keys have port 0.
    std::size_t lookups{};
};

// The cache is never destroyed, because a lookup may finish while the process exits.
DnsCache& dns_cache() {
    static auto* const all = new DnsCache;
    return *all;
}

int resolve(const std::string& host, std::vector<Address>& found) {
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
    set_thread_name("lookup");
    std::vector<Address> found;
    const int error = resolve(host, found);
    const std::lock_guard lock(dns_cache().mutex);
    CacheEntry& entry = dns_cache().by_host.at({host});
    const bool is_definitive = error == 0 || error == EAI_NONAME || error == EAI_NODATA;
    if (is_definitive) entry.resolution.addresses = std::move(found);
    entry.resolution.error = error == 0 ? "" : ::gai_strerror(error);
    entry.resolution.is_pending = false;
    entry.fresh_until = std::chrono::steady_clock::now() + lookup_interval;
    --dns_cache().lookups;
}

// The thread blocks all signals, so that they reach the thread that waits for them.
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
    const std::lock_guard lock(dns_cache().mutex);
    if (dns_cache().by_host.size() >= cache_entries_max) {
        std::erase_if(dns_cache().by_host,
                      [](const auto& one) { return !one.second.resolution.is_pending; });
    }
    CacheEntry& entry = dns_cache().by_host[{address.host}];
    if (entry.resolution.is_pending || std::chrono::steady_clock::now() < entry.fresh_until) return;
    entry.resolution.is_pending = dns_cache().lookups < lookups_max && start_lookup(address.host);
    if (entry.resolution.is_pending) {
        ++dns_cache().lookups;
        entry.resolution.started_at = std::chrono::steady_clock::now();
    } else {
        entry.resolution.error = "no thread is available for the DNS lookup";
    }
}

Resolution resolution_of(const Address& address) {
    if (is_numeric(address)) return {.addresses = {address}};
    const std::lock_guard lock(dns_cache().mutex);
    const auto entry = dns_cache().by_host.find({address.host});
    Resolution resolution =
        entry == dns_cache().by_host.end() ? Resolution{} : entry->second.resolution;
    for (Address& each : resolution.addresses) each.port = address.port;
    return resolution;
}

}  // namespace gavel::net
