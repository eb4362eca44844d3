#include "net/dial.h"

#include <fcntl.h>
#include <netdb.h>

#include <algorithm>
#include <array>
#include <boost/asio/steady_timer.hpp>
#include <csignal>
#include <map>
#include <system_error>
#include <thread>
#include <utility>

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

using boost::asio::ip::tcp;
using boost::system::error_code;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

constexpr milliseconds poll_interval{10};

// Runs one call of dial(). Only the caller owns it, and its destruction cancels the pending
// operations of its sockets and its timer.
class Dial : public std::enable_shared_from_this<Dial> {
public:
    Dial(boost::asio::io_context& io, DialOptions options, std::function<void(DialResult)> done)
        : io_(io), options_(std::move(options)), done_(std::move(done)), timer_(io) {}

    void schedule_poll(milliseconds delay) {
        timer_.expires_after(delay);
        timer_.async_wait([weak = weak_from_this()](error_code error) {
            const auto self = weak.lock();
            if (!error && self && self->done_) self->poll();
        });
    }

private:
    using Socket = std::shared_ptr<tcp::socket>;
    // The first socket stays open, because a round trip may take longer than `retry_interval`.
    struct Attempt {
        Socket first{};
        Socket newest{};
        Clock::time_point tried_at{};
        error_code error{};
    };
    struct Targets {
        std::vector<Address> addresses{};
        std::string error{};
        bool is_pending{};
        bool awaits_fresh{};
    };

    Targets targets(Clock::time_point now) const {
        Targets all;
        for (const Address& address : options_.addresses) {
            const Resolution resolved = resolution_of(address);
            if (resolved.is_pending && now - resolved.started_at < options_.fresh_within) {
                all.awaits_fresh = true;
            } else {
                all.addresses.insert(all.addresses.end(), resolved.addresses.begin(),
                                     resolved.addresses.end());
            }
            all.is_pending = all.is_pending || resolved.is_pending;
            if ((!resolved.addresses.empty() && !all.awaits_fresh) || !all.error.empty()) continue;
            all.error = "cannot resolve " + address.host + ": " +
                        (resolved.is_pending ? "the DNS server does not respond" : resolved.error);
        }
        if (options_.rotation != nullptr) options_.rotation->reorder(all.addresses);
        if (options_.filter) options_.filter(all.addresses);
        return all;
    }

    void poll() {
        const auto now = Clock::now();
        const Targets all = targets(now);
        const auto next = std::ranges::find_if(
            all.addresses, [this](const Address& each) { return !attempts_.contains(each); });
        const bool is_connecting =
            std::ranges::any_of(attempts_, [](const auto& one) { return !one.second.error; });
        if (now >= options_.deadline) return finish(failure(all));
        if (next != all.addresses.end()) {
            if (!is_connecting || now - last_attempt_at_ >= options_.stagger) {
                last_attempt_at_ = now;
                if (options_.rotation != nullptr) options_.rotation->demote(*next);
                attempts_[*next] = {.first = connect(*next), .tried_at = now};
            }
        } else if (attempts_.empty()) {
            if (!all.is_pending || now - started_at_ >= options_.lookup_limit)
                return finish(failure(all));
        } else if (is_connecting ? now - last_attempt_at_ >= options_.connect_limit
                                 : !all.awaits_fresh) {
            return finish(failure(all));
        }
        retry_attempts(now);
        schedule_poll(now - started_at_ < poll_interval ? milliseconds(1) : poll_interval);
    }

    void retry_attempts(Clock::time_point now) {
        for (auto& [address, attempt] : attempts_) {
            if (!options_.retry_interval || now - attempt.tried_at < *options_.retry_interval)
                continue;
            attempt.newest = connect(address);
            attempt.tried_at = now;
        }
    }

    Socket connect(const Address& address) {
        auto socket = std::make_shared<tcp::socket>(io_);
        error_code ignored;
        socket->async_connect(
            {boost::asio::ip::make_address(address.host, ignored), address.port},
            [weak = weak_from_this(), weak_socket = std::weak_ptr(socket),
             address](error_code error) {
                const auto self = weak.lock();
                const auto connected = weak_socket.lock();
                if (!self || !connected) return;
                if (!error) return self->finish(Dialled{std::move(*connected), address});
                if (error == boost::asio::error::connection_refused &&
                    address == self->options_.authoritative) {
                    return self->finish(DialFailure{DialFailure::Kind::refused, error.message()});
                }
                self->attempts_.at(address).error = error;
                self->poll();
            });
        // Child processes must not inherit the socket.
        ::fcntl(socket->native_handle(), F_SETFD, FD_CLOEXEC);
        return socket;
    }

    DialFailure failure(const Targets& all) const {
        using Kind = DialFailure::Kind;
        if (attempts_.empty() && (!all.error.empty() || Clock::now() < options_.deadline)) {
            return {all.is_pending ? Kind::lookup_late : Kind::no_address, all.error};
        }
        const error_code refused = boost::asio::error::connection_refused;
        error_code worst = attempts_.empty() ? error_code() : refused;
        for (const auto& [address, attempt] : attempts_) {
            if (worst == refused) worst = attempt.error;
        }
        const Kind kind = worst == refused ? Kind::refused : Kind::unreachable;
        return {all.is_pending ? Kind::lookup_late : kind, worst ? worst.message() : "timed out"};
    }

    void finish(DialResult result) {
        timer_.cancel();
        attempts_.clear();
        std::exchange(done_, {})(std::move(result));
    }

    boost::asio::io_context& io_;
    DialOptions options_;
    std::function<void(DialResult)> done_;
    boost::asio::steady_timer timer_;
    std::map<Address, Attempt> attempts_{};
    Clock::time_point started_at_ = Clock::now();
    Clock::time_point last_attempt_at_{};
};

}  // namespace

std::shared_ptr<void> dial(boost::asio::io_context& io, DialOptions options,
                           std::function<void(DialResult)> done) {
    for (const Address& address : options.addresses) look_up(address);
    auto started = std::make_shared<Dial>(io, std::move(options), std::move(done));
    started->schedule_poll(milliseconds(0));
    return started;
}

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
