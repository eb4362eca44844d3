#include "net/dial.h"

#include <fcntl.h>

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <utility>

#include "net/names.h"

namespace gavel::net {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

constexpr milliseconds look_interval{10};

// Owned by its caller alone: when it goes, its sockets and its timer cancel what is under way.
class Dial : public std::enable_shared_from_this<Dial> {
public:
    Dial(boost::asio::io_context& io, DialOptions options, std::function<void(DialResult)> done)
        : io_(io), options_(std::move(options)), done_(std::move(done)), timer_(io) {}

    void look_after(milliseconds delay) {
        timer_.expires_after(delay);
        timer_.async_wait([weak = weak_from_this()](error_code error) {
            const auto self = weak.lock();
            if (!error && self && self->done_) self->look();
        });
    }

private:
    using Socket = std::shared_ptr<tcp::socket>;
    // The first socket stays, for a round trip may take longer than `again`.
    struct Attempt {
        Socket first{};
        Socket newest{};
        Clock::time_point tried_at{};
        error_code error{};
    };
    struct Targets {
        std::vector<Address> addresses{};
        std::string trouble{};
        bool is_pending{};
        bool awaits_fresh{};
    };

    Targets targets(Clock::time_point now) const {
        Targets all;
        for (const Address& address : options_.addresses) {
            const Known known = known_of(address);
            if (known.is_pending && now - known.asked_at < options_.fresh_within) {
                all.awaits_fresh = true;
            } else {
                all.addresses.insert(all.addresses.end(), known.addresses.begin(),
                                     known.addresses.end());
            }
            all.is_pending = all.is_pending || known.is_pending;
            if ((!known.addresses.empty() && !all.awaits_fresh) || !all.trouble.empty()) continue;
            all.trouble = "cannot resolve " + address.host + ": " +
                          (known.is_pending ? "the DNS server does not respond" : known.trouble);
        }
        if (options_.turns != nullptr) options_.turns->arrange(all.addresses);
        if (options_.arrange) options_.arrange(all.addresses);
        return all;
    }

    void look() {
        const auto now = Clock::now();
        const Targets all = targets(now);
        const auto next = std::ranges::find_if(
            all.addresses, [this](const Address& each) { return !attempts_.contains(each); });
        const bool waits =
            std::ranges::any_of(attempts_, [](const auto& one) { return !one.second.error; });
        if (now >= options_.deadline) return end(failure(all));
        if (next != all.addresses.end()) {
            if (!waits || now - last_begun_at_ >= options_.stagger) {
                last_begun_at_ = now;
                if (options_.turns != nullptr) options_.turns->put_last(*next);
                attempts_[*next] = {.first = connect(*next), .tried_at = now};
            }
        } else if (attempts_.empty()) {
            if (!all.is_pending || now - began_at_ >= options_.lookup_limit)
                return end(failure(all));
        } else if (waits ? now - last_begun_at_ >= options_.connect_limit : !all.awaits_fresh) {
            return end(failure(all));
        }
        try_again(now);
        look_after(now - began_at_ < look_interval ? milliseconds(1) : look_interval);
    }

    void try_again(Clock::time_point now) {
        for (auto& [address, attempt] : attempts_) {
            if (!options_.again || now - attempt.tried_at < *options_.again) continue;
            attempt.newest = connect(address);
            attempt.tried_at = now;
        }
    }

    Socket connect(const Address& address) {
        auto socket = std::make_shared<tcp::socket>(io_);
        error_code ignored;
        socket->async_connect(
            {boost::asio::ip::make_address(address.host, ignored), address.port},
            [weak = weak_from_this(), its = std::weak_ptr(socket), address](error_code error) {
                const auto self = weak.lock();
                const auto connected = its.lock();
                if (!self || !connected) return;
                if (!error) return self->end(Dialled{std::move(*connected), address});
                if (error == boost::asio::error::connection_refused &&
                    address == self->options_.decisive) {
                    return self->end(DialFailure{DialFailure::Kind::refused, error.message()});
                }
                self->attempts_.at(address).error = error;
                self->look();
            });
        // A command that this process runs has no business with it.
        ::fcntl(socket->native_handle(), F_SETFD, FD_CLOEXEC);
        return socket;
    }

    DialFailure failure(const Targets& all) const {
        using Kind = DialFailure::Kind;
        if (attempts_.empty() && (!all.trouble.empty() || Clock::now() < options_.deadline)) {
            return {all.is_pending ? Kind::lookup_late : Kind::no_address, all.trouble};
        }
        const error_code refused = boost::asio::error::connection_refused;
        error_code worst = attempts_.empty() ? error_code() : refused;
        for (const auto& [address, attempt] : attempts_) {
            if (worst == refused) worst = attempt.error;
        }
        const Kind kind = worst == refused ? Kind::refused : Kind::unreachable;
        return {all.is_pending ? Kind::lookup_late : kind, worst ? worst.message() : "timed out"};
    }

    void end(DialResult result) {
        timer_.cancel();
        attempts_.clear();
        std::exchange(done_, {})(std::move(result));
    }

    boost::asio::io_context& io_;
    DialOptions options_;
    std::function<void(DialResult)> done_;
    boost::asio::steady_timer timer_;
    std::map<Address, Attempt> attempts_{};
    Clock::time_point began_at_ = Clock::now();
    Clock::time_point last_begun_at_{};
};

}  // namespace

std::shared_ptr<void> dial(boost::asio::io_context& io, DialOptions options,
                           std::function<void(DialResult)> done) {
    for (const Address& address : options.addresses) look_up(address);
    auto made = std::make_shared<Dial>(io, std::move(options), std::move(done));
    made->look_after(milliseconds(0));
    return made;
}

}  // namespace gavel::net
