#include "bench/bound/member.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <memory>
#include <utility>

namespace gavel::bound {
namespace {

constexpr std::size_t journal_bytes = 8U << 20U;
constexpr std::size_t block_bytes = 4'096;

template <class Head>
void append(std::string& to, const Head& head) {
    to.append(reinterpret_cast<const char*>(&head), sizeof head);  // NOLINT
}

template <class Head>
Head take(std::string_view& from) {
    Head head;
    std::memcpy(&head, from.data(), sizeof head);
    from.remove_prefix(sizeof head);
    return head;
}

void respond(Sockets::Id client, std::string_view body) {
    static std::string answer;
    answer = "HTTP/1.1 200 OK\r\nContent-Length: ";
    Sockets::send(client,
                  answer.append(std::to_string(body.size())).append("\r\n\r\n").append(body));
}

std::size_t body_bytes_of(std::string_view head) {
    constexpr std::string_view field = "Content-Length: ";
    const std::size_t at = head.find(field);
    std::size_t bytes = 0;
    if (at != std::string_view::npos)
        std::from_chars(head.data() + at + field.size(), head.data() + head.size(), bytes);
    return bytes;
}

}  // namespace

Member::Member(const Options& options)
    : number_(options.number), journal_(::open(options.journal.c_str(), O_RDWR | O_CREAT, 0600)) {
    // Small writes keep the file's pages in the page cache small, which makes later syncs cheap.
    const std::string block(block_bytes, '\0');
    for (std::size_t at = 0; at < journal_bytes; at += block_bytes)
        check(::write(journal_, block.data(), block.size()) > 0, "write the journal");
    check(::fsync(journal_) == 0, "sync the journal");
    // Direct I/O is faster still, if the file system supports it.
    if (::fcntl(journal_, F_SETFL, O_DIRECT) == 0)
        ::posix_fadvise(journal_, 0, 0, POSIX_FADV_DONTNEED);
    const auto on_peer = [this](Sockets::Id from, auto bytes) { return on_frame(from, bytes); };
    if (number_ == 0) {
        sockets_.listen(options.leaders_port, on_peer);
        while (peers_.size() < 2) sockets_.read_some();
    } else {
        peers_.push_back(sockets_.dial(options.leaders_port, on_peer));
        send_frame(0, {});
    }
    sockets_.on_closed = [this](Sockets::Id client) {
        if (std::erase(watchers_, client) > 0) collect(Kind::unwatch, client, {}, {});
    };
    sockets_.listen(options.port,
                    [this](Sockets::Id from, auto bytes) { return on_request(from, bytes); });
}

void Member::run() {
    for (;;) {
        sockets_.read_some();
        number_ == 0 ? lead() : follow();
    }
}

std::size_t Member::on_request(Sockets::Id client, std::string_view bytes) {
    const std::size_t head_end = bytes.find("\r\n\r\n");
    if (head_end == std::string_view::npos) return 0;
    const std::size_t body_bytes = body_bytes_of(bytes.substr(0, head_end));
    if (bytes.size() < head_end + 4 + body_bytes) return 0;
    const std::string_view target = bytes.substr(bytes.find(' ') + 1);
    const std::string_view name = target.substr(0, target.find_first_of("? "));
    const bool puts = bytes.starts_with("PUT");
    if (name.starts_with("/v1/locks/")) {
        collect(puts ? Kind::lock : Kind::unlock, client, name, {});
    } else if (name == "/v1/watch") {
        Sockets::send(client, "HTTP/1.1 200 OK\r\n\r\n");
        watchers_.push_back(client);
        // The leader must learn that this member has a watcher.
        collect(Kind::watch, client, {}, {});
    } else if (!name.starts_with("/v1/config/")) {
        respond(client, R"({"id":"s)" + std::to_string(++sessions_) + "\"}");
    } else if (puts) {
        collect(Kind::put, client, name, bytes.substr(head_end + 4, body_bytes));
    } else {
        coming_reads_.push_back({client, std::string(name)});
    }
    return head_end + 4 + body_bytes;
}

void Member::collect(Kind kind, Sockets::Id client, std::string_view name, std::string_view value) {
    append(collected_, Command{.kind = kind,
                               .requester = {number_, client},
                               .name_bytes = static_cast<std::uint32_t>(name.size()),
                               .value_bytes = static_cast<std::uint32_t>(value.size())});
    collected_.append(name).append(value);
}

std::size_t Member::on_frame(Sockets::Id from, std::string_view bytes) {
    if (bytes.size() < sizeof(Frame)) return 0;
    const auto frame = take<Frame>(bytes);
    if (bytes.size() < frame.bytes) return 0;
    const std::string_view commands = bytes.substr(0, frame.bytes);
    // The leader syncs its batch before it reads again, so one follower completes the majority.
    chosen_ = std::max(chosen_, frame.batch);
    if (number_ == 0) {
        if (!std::ranges::contains(peers_, from)) peers_.push_back(from);
        confirmed_ = std::max(confirmed_, frame.round);
        // On a slow disk, the time limit must not expire before the forwarded commands are chosen.
        if (!commands.empty()) forwarded_batch_ = executed_ + unexecuted_.size() + 1;
        if (!commands.empty()) forwarded_at_ = Clock::now();
        collected_ += commands;
    } else {
        round_ = frame.round;
        unsynced_ += commands;
        if (!commands.empty()) {
            unexecuted_.emplace_back(commands);
            ++batches_;
        }
    }
    return sizeof(Frame) + frame.bytes;
}

bool Member::others_wait() const {
    return watches_ > 0 || reported_ < forwarded_batch_ ||
           Clock::now() - forwarded_at_ < std::chrono::seconds(1);
}

void Member::lead() {
    // The next round and batch are sent before the responses for the previous ones.
    std::vector<Read> confirmed;
    if (confirmed_ == round_) confirmed.swap(reads_in_round_);
    const bool starts_round = confirmed_ == round_ && !coming_reads_.empty();
    if (starts_round) {
        reads_in_round_.swap(coming_reads_);
        ++round_;
    }
    std::string batch = std::exchange(collected_, {});
    if (starts_round || !batch.empty() || (others_wait() && reported_ < chosen_)) {
        send_frame(chosen_, batch);
        reported_ = chosen_;
    }
    execute_chosen();
    for (const Read& read : confirmed) respond(read.client, keys_[read.key]);
    if (batch.empty()) return;
    sync(batch);
    unexecuted_.push_back(std::move(batch));
}

void Member::follow() {
    if (!collected_.empty()) send_frame(reported_, std::exchange(collected_, {}));
    execute_chosen();
    if (!unsynced_.empty()) sync(std::exchange(unsynced_, {}));
    if (reported_ == batches_ && confirmed_ == round_) return;
    reported_ = batches_;
    confirmed_ = round_;
    send_frame(reported_, {});
}

void Member::send_frame(std::uint64_t batch, std::string_view commands) {
    std::string frame;
    append(frame, Frame{commands.size(), batch, round_});
    frame += commands;
    Sockets::send(peers_.front(), frame);
    if (number_ != 0) return;
    held_ += frame;
    if (!others_wait() && Clock::now() < held_until_) return;
    Sockets::send(peers_.back(), std::exchange(held_, {}));
    held_until_ = Clock::now() + std::chrono::milliseconds(2);
}

void Member::sync(std::string_view commands) {
    static std::vector<char> buffer;
    const std::size_t bytes = (commands.size() + block_bytes - 1) / block_bytes * block_bytes;
    buffer.resize(std::max(buffer.size(), bytes + block_bytes));
    void* blocks = buffer.data();
    std::size_t left = buffer.size();
    std::memcpy(std::align(block_bytes, bytes, blocks, left), commands.data(), commands.size());
    if (journal_at_ + bytes > journal_bytes) journal_at_ = 0;
    const auto at = static_cast<off_t>(journal_at_);
    const auto write = [&] { return ::pwrite(journal_, blocks, bytes, at) > 0; };
    // A volume with larger blocks needs the page cache.
    check(write() || (::fcntl(journal_, F_SETFL, 0) == 0 && write()), "write the journal");
    check(::fdatasync(journal_) == 0, "sync the journal");
    journal_at_ += bytes;
}

void Member::execute_chosen() {
    for (; executed_ < chosen_; ++executed_, unexecuted_.pop_front()) {
        for (std::string_view rest = unexecuted_.front(); !rest.empty();) {
            const auto command = take<Command>(rest);
            execute(command, std::string(rest.substr(0, command.name_bytes)),
                    rest.substr(command.name_bytes, command.value_bytes));
            rest.remove_prefix(command.name_bytes + command.value_bytes);
        }
    }
    if (events_.empty()) return;
    for (const Sockets::Id watcher : watchers_) Sockets::send(watcher, events_);
    events_.clear();
}

void Member::execute(const Command& command, const std::string& name, std::string_view value) {
    if (command.kind == Kind::watch || command.kind == Kind::unwatch) {
        watches_ += command.kind == Kind::watch ? 1 : -1;
        return;
    }
    if (command.kind == Kind::put) {
        keys_[name] = value;
        ++revision_;
        if (!watchers_.empty()) {
            events_.append("event: put\ndata: {\"revision\":").append(std::to_string(revision_));
            events_.append(R"(,"key":")").append(name).append(R"(","value":")").append(value);
            events_.append("\"}\n\n");
        }
        return grant(command.requester);
    }
    std::deque<Requester>& queue = locks_[name];
    if (command.kind == Kind::lock) {
        queue.push_back(command.requester);
        if (queue.size() == 1) grant(command.requester);
        return;
    }
    if (!queue.empty()) queue.pop_front();
    if (!queue.empty()) grant(queue.front());
    grant(command.requester);
}

void Member::grant(const Requester& requester) const {
    if (requester.member != number_) return;
    respond(requester.client, R"({"revision":)" + std::to_string(revision_) + "}");
}

}  // namespace gavel::bound
