#include "daemon/peers/dialled_peer.h"

#include <algorithm>
#include <utility>

#include "daemon/logging/log.h"
#include "proto/codec.h"
#include "proto/levels.h"

namespace gavel::daemon {

using boost::asio::ip::tcp;

DialledPeer::DialledPeer(boost::asio::io_context& io, const PeerOptions& options,
                         paxos::MemberId member, Address address, Handshake& handshake,
                         const PeerCallbacks& callbacks)
    : io_(io),
      options_(options),
      member_(member),
      address_(std::move(address)),
      handshake_(handshake),
      callbacks_(callbacks),
      timer_(io),
      backoff_(options.backoff_min, options.redial, options.seed ^ member.number),
      scheduler_(options.budget, options.pace) {}

std::string DialledPeer::who() const {
    return "member " + std::to_string(member_.number) + " at " + to_string(address_);
}

void DialledPeer::is_at(const Address& told, const std::string& from) {
    std::optional<Address> source = Address{from, told.port};
    if (is_numeric(told) || !is_numeric(*source)) source.reset();
    if (told == address_ && source == source_) return;
    address_ = told;
    source_ = source;
    if (dialling_) dial();
}

void DialledPeer::dial() {
    std::vector<Address> addresses{address_};
    if (source_) addresses.push_back(*source_);
    for (Address& each : options_.candidates(member_)) addresses.push_back(std::move(each));
    if (broke_at_) addresses.push_back(*broke_at_);
    ++turn_;
    dialling_ = net::dial(
        io_,
        {.addresses = std::move(addresses),
         .connect_limit = options_.handshake_timeout,
         .stagger = options_.redial,
         .retry_interval = retired_ ? std::nullopt : std::optional(options_.redial),
         .authoritative = broke_at_,
         .filter = [this](std::vector<Address>& numeric) { arrange(numeric); }},
        [this](net::DialResult dialled) { shared_from_this()->on_dialled(std::move(dialled)); });
}

// Who answers wrongly must not always be the first to answer.
void DialledPeer::arrange(std::vector<Address>& numeric) const {
    const auto until = [this](const Address& address) {
        const auto found = doubts_.find(address);
        return found == doubts_.end() ? std::chrono::steady_clock::time_point()
                                      : found->second.until;
    };
    const auto now = std::chrono::steady_clock::now();
    std::erase_if(numeric, [&](const Address& address) { return until(address) > now; });
    std::ranges::stable_sort(numeric, {}, [&](const Address& address) {
        return std::pair(until(address), address != at_);
    });
}

void DialledPeer::doubt(std::chrono::milliseconds pause_max) {
    constexpr std::size_t doubts_max = 256;
    if (doubts_.size() >= doubts_max) doubts_.clear();
    const Backoff fresh(options_.backoff_min, options_.backoff_max, options_.seed);
    Doubt& kept = doubts_.try_emplace(at_, Doubt{fresh}).first->second;
    kept.until = std::chrono::steady_clock::now() + std::min(kept.backoff.next(), pause_max);
}

void DialledPeer::on_dialled(net::DialResult dialled) {
    dialling_.reset();
    if (dialled) {
        at_ = dialled->at;
        await(options_.handshake_timeout, &DialledPeer::give_up_attempt);
        return shake_hands(std::move(dialled->socket));
    }
    falls_back_ = false;
    const auto [kind, why] = dialled.error();
    if (!retired_ && !why.empty()) handshake_.complain(who(), log::peer_unreachable, why);
    retry();
    const bool dead = kind == net::DialFailure::Kind::refused;
    if (dead && std::exchange(broke_at_, std::nullopt)) callbacks_.on_down(member_, true);
}

void DialledPeer::shake_hands(tcp::socket socket) {
    connection_ = std::make_shared<Connection>(std::move(socket), hello_payload_max);
    const auto& keyring = options_.tls.keyring;
    is_with_tls_ = !std::exchange(falls_back_, false) && keyring;
    if (!is_with_tls_) return say_hello();
    tls_tried_at_ = std::chrono::steady_clock::now();
    tls_due_at_ = tls_tried_at_ + tls_pause_;
    tls_tried_with_ = keyring->credentials();
    connection_->shake_hands(keyring, tls::Session::Side::dials,
                             std::bind_front(&DialledPeer::on_shaken, shared_from_this()));
}

void DialledPeer::on_shaken(const std::string& trouble) {
    if (trouble.empty()) return say_hello();
    const bool has_hung_up = connection_->session()->failure_reason().empty();
    if (!retired_) {
        handshake_.complain(
            who(), log::peer_tls_failed,
            has_hung_up ? "it closed the connection; it may have stopped, or have no --peer-cert"
                        : trouble);
    }
    on_broken(trouble, !has_hung_up);
}

void DialledPeer::say_hello() {
    // The connection outlives neither its operations nor this object's interest in it.
    const auto self = shared_from_this();
    connection_->start(
        {.on_frame = [self](const Frame& frame) { self->on_frame(frame); },
         .on_read = [] {},
         .on_written = [self] { self->write_frame(std::chrono::steady_clock::now()); },
         .on_broken = [self](const std::string& why) { self->on_broken(why); }},
        options_.unacknowledged);
    connection_->break_if_stalled(options_.redial);
    const auto hello = retired_ ? handshake_.self_for_any_program() : handshake_.self();
    connection_->write(FrameKind::hello, {proto::encode(hello)});
}

void DialledPeer::on_frame(const Frame& frame) {
    switch (frame.kind) {
        case FrameKind::farewell:
            if (!up_) return on_farewell(frame);
            return refuse({"unexpected shutdown notice after the handshake"});
        case FrameKind::refusal:
            // A newcomer often takes the address of the removed member that it calls on.
            if (!retired_ || frame.payload != Handshake::dialled_itself)
                handshake_.complain(who(), log::rejected_by_peer,
                                    handshake_.explain(frame.payload));
            return on_broken("rejected: " + std::string(frame.payload), true);
        case FrameKind::hello:
            if (!connection_->has_said_hello) return on_hello(frame);
            return refuse({"duplicate handshake message"});
        case FrameKind::batch:
            return refuse({"unexpected message batch on an outgoing connection"});
    }
}

void DialledPeer::on_hello(const Frame& frame) {
    const auto hello = proto::decode_hello(frame.payload);
    if (hello.has_error()) return refuse({"malformed handshake message"});
    handshake_.judge(*hello, connection_,
                     std::bind_front(&DialledPeer::on_verdict, shared_from_this(), *hello));
}

void DialledPeer::on_verdict(const proto::Hello& hello,
                             const std::optional<proto::Refusal>& refusal) {
    if (refusal) return refuse(*refusal);
    if (hello.member != member_.number) {
        return refuse({"member " + std::to_string(hello.member) + " is listening at that address"});
    }
    ++turn_;
    timer_.cancel();
    // What made TLS fail is no news when the next plain connection has to follow it.
    if (is_with_tls_ || !options_.tls.keyring) handshake_.forget_complaints(who());
    doubts_.erase(at_);
    up_ = true;
    newest_level_ = proto::newest_level_in(hello.version);
    broke_at_.reset();
    up_since_ = std::chrono::steady_clock::now();
    log::write(log::peer_link_opened, {{"peer", who()}, {"boot", hello.boot}});
    callbacks_.on_connected(member_, hello);
}

void DialledPeer::on_farewell(const Frame& frame) {
    const auto farewell = proto::decode_farewell(frame.payload);
    if (farewell.has_error()) return refuse({"malformed shutdown notice"});
    if (const auto reason = handshake_.refuse(farewell->hello, *connection_))
        return refuse(*reason);
    // Whoever has that address by now may know it as well.
    on_broken("dismissed", true);
    callbacks_.on_farewell(*farewell);
}

void DialledPeer::on_broken(const std::string& why, bool was_refused) {
    const auto lived = std::chrono::steady_clock::now() - up_since_;
    const bool was_up = std::exchange(up_, false);
    const tls::Session* session = connection_ ? connection_->session() : nullptr;
    // In TLS 1.3 the other side judges the certificate after this one's handshake has ended.
    if (session != nullptr && session->was_refused()) {
        handshake_.complain(who(), log::peer_tls_failed, why);
        was_refused = true;
    }
    if (connection_) std::exchange(connection_, nullptr)->close();
    scheduler_.on_disconnected();
    if (!was_up && is_with_tls_ && options_.tls.allows_plain &&
        !why.ends_with(unrecorded_start_suffix)) {
        falls_back_ = true;
        return dial();
    }
    if (!was_up) {
        doubt(was_refused ? options_.backoff_max : 2 * options_.redial);
        return retry();
    }
    if (retired_) return close();

    log::write(log::peer_link_closed, {{"peer", who()}, {"reason", why}});
    broke_at_ = at_;
    if (lived >= options_.stable_after) {
        backoff_.reset();
        dial();  // At once: a refusal now tells a dead process from a slow one.
    } else {
        retry();
    }
    callbacks_.on_down(member_, false);
}

void DialledPeer::refuse(const proto::Refusal& refusal) {
    handshake_.complain(who(), log::peer_rejected, refusal.reason);
    const auto connection = std::exchange(connection_, nullptr);
    handshake_.say_no(*connection, refusal);
    on_broken("rejected: " + refusal.reason, true);
}

void DialledPeer::demand(statemachine::FormatLevel level) {
    if (up_ && newest_level_ < level)
        on_broken("its version does not support the cluster's format level");
}

void DialledPeer::review(std::optional<std::chrono::steady_clock::time_point> secure_back) {
    if (!up_) return;
    if (const auto doubt = handshake_.doubt_certificate(member_, *connection_))
        return refuse(*doubt);
    if (!speaks_plain()) return;
    const bool is_due = std::chrono::steady_clock::now() >= tls_due_at_;
    const bool has_new_files = tls_tried_with_.lock() != options_.tls.keyring->credentials();
    if (is_due) tls_pause_ = std::min(2 * tls_pause_, tls_pause_max);
    if (is_due || has_new_files || secure_back > tls_tried_at_)
        on_broken("reconnecting to try TLS again");
}

void DialledPeer::set_retired(bool retired) {
    retired_ = retired;
    if (retired_ && !up_) close();
}

void DialledPeer::retry() {
    if (retired_) return close();
    if (!closed_) await(backoff_.next(), &DialledPeer::dial);
}

void DialledPeer::hurry() {
    const auto now = std::chrono::steady_clock::now();
    for (auto& [address, kept] : doubts_) {
        // A pause remains, or two that refuse each other's answers would never rest.
        kept.until = std::min(kept.until, now + options_.redial);
    }
    if (up_ || closed_ || dialling_ || connection_) return;
    backoff_.reset();
    dial();
}

void DialledPeer::await(std::chrono::milliseconds delay, void (DialledPeer::*then)()) {
    timer_.expires_after(delay);
    // A wait that ended just before it was replaced cannot be cancelled any more: it is told apart.
    timer_.async_wait([self = shared_from_this(), then, turn = ++turn_](auto error) {
        if (!error && !self->closed_ && self->turn_ == turn) ((*self).*then)();
    });
}

void DialledPeer::give_up_attempt() {
    handshake_.complain(who(), log::peer_unreachable, "timed out");
    on_broken("timed out");
}

void DialledPeer::close() {
    closed_ = true;
    up_ = false;
    timer_.cancel();
    dialling_.reset();
    if (connection_) std::exchange(connection_, nullptr)->close();
}

bool DialledPeer::send(Urgency urgency, std::string_view message, std::optional<PayloadId> payload,
                       bool is_awaited) {
    if (!up_) return false;
    if (scheduler_.push(urgency, message, payload, is_awaited, std::chrono::steady_clock::now()))
        return true;
    if (dropped() % 10'000 == 1) {
        log::write(log::peer_messages_dropped, {{"peer", who()}, {"dropped", dropped()}});
    }
    return false;
}

DialledPeer::Time DialledPeer::flush(Time now) {
    if (!up_) return Time::max();
    if (scheduler_.is_poll_due(now)) scheduler_.on_acknowledged(connection_->bytes_arrived(), now);
    if (const auto held_until = scheduler_.end_turn(now)) return *held_until;
    write_frame(now);
    return Time::max();
}

void DialledPeer::write_frame(Time now) {
    if (!up_ || connection_->writing() || scheduler_.queue().empty()) return;
    // Said now, it includes what the messages rest on, which became durable before they were sent.
    auto [pieces, payloads] = scheduler_.take_frame(now);
    pieces.insert(pieces.begin(), batch_head(handshake_.writes()));
    if (scheduler_.queue().empty()) {
        connection_->write_last(std::move(pieces));
    } else {
        connection_->write(FrameKind::batch, std::move(pieces));
    }
    scheduler_.on_frame_sent(std::move(payloads), connection_->bytes_taken());
}

}  // namespace gavel::daemon
