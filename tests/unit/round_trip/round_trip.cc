#include "tests/unit/round_trip/round_trip.h"

#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

#include "core/snapshot/snapshot_sink.h"
#include "core/snapshot/snapshot_source.h"
#include "daemon/peers/frame.h"
#include "proto/codec.h"
#include "statemachine/rows/row_hash.h"

namespace gavel {
namespace {

using paxos::Slot;
using statemachine::Machine;
using statemachine::Row;

constexpr paxos::MemberId m1{1}, m2{2};

// Encodes and decodes the message, and returns what its receiver would have.
template <class Message>
Message sent(const Message& message) {
    const std::string bytes = proto::encode(proto::PeerMessage(message));
    EXPECT_LE(bytes.size(), daemon::message_bytes_max);
    auto received = proto::decode_peer_message(bytes);
    const bool same = received && *received == proto::PeerMessage(message);
    EXPECT_TRUE(same) << "message " << proto::PeerMessage(message).index();
    return same ? std::get<Message>(std::move(*received)) : message;
}

void check_messages_and_log(const std::string& entry) {
    EXPECT_LE(entry.size(), proto::command_bytes_max);
    const paxos::Value value{Bytes(entry)};
    const paxos::Proposal proposal{{7, m1}, value};
    constexpr Slot slot{3};
    sent(proto::Forward{value.command});
    sent(paxos::Message(paxos::Accept{.ballot = proposal.ballot, .slot = slot, .value = value}));
    sent(paxos::Message(paxos::LearnAnswer{.from = slot, .oldest = slot, .values = {value}}));
    sent(paxos::Message(
        paxos::Promise{.ballot = proposal.ballot,
                       .boot = 1,
                       .first = slot,
                       .last = slot.next(),
                       .reports = {{slot, proposal}, {slot.next(), paxos::KnownChosen{value}}}}));

    const paxos::LogEntry logged{.proposal = proposal, .chosen = true};
    const auto read = proto::decode_log_entry(proto::encode(logged));
    EXPECT_TRUE(read && *read == logged);
}

class Reader final : public core::SnapshotReader {
public:
    explicit Reader(std::unique_ptr<persistence::StateReader> reader)
        : reader_(std::move(reader)) {}

    std::uint64_t applied() const override { return reader_->globals().slot.number; }
    statemachine::Revision revision() const override { return reader_->globals().revision(); }
    statemachine::FormatLevel level() const override { return reader_->globals().level; }
    std::optional<proto::SnapshotChunk> read(const statemachine::RowKey& after) override {
        auto piece = reader_->read(after, proto::snapshot_chunk_bytes);
        if (!piece) return std::nullopt;
        proto::SnapshotChunk chunk{
            .applied = applied(), .after = after, .rows = std::move(piece->rows)};
        if (piece->last) core::complete(chunk, reader_->globals());
        return chunk;
    }

private:
    std::unique_ptr<persistence::StateReader> reader_;
};

}  // namespace

void RoundTrip::take(const statemachine::Entry& entry, const statemachine::Applied& applied) {
    ++count_;
    commands_.insert(entry.command.index());
    check_messages_and_log(proto::encode(entry));
    for (const Row& row : applied.changed) {
        unstored_[row.key] = row.value;
        if (std::holds_alternative<std::monostate>(row.value)) continue;
        tables_.insert(row.key.table);
        const auto read = proto::decode_row(row.key.table, proto::encode(row.value));
        EXPECT_TRUE(read && row_hash(row.key, *read) == row_hash(row.key, row.value))
            << "a row of table " << static_cast<int>(row.key.table) << " left by command "
            << entry.command.index();
    }
}

void RoundTrip::store(const Machine& machine) {
    std::vector<Row> rows;
    for (auto& [key, value] : std::exchange(unstored_, {})) rows.push_back({key, value});
    store_.commit(rows, machine.globals());

    Machine restarted(machine.limits(), machine.globals().alpha, {});
    const auto globals = store_.load([&](Row row) { restarted.load(std::move(row)); });
    ASSERT_TRUE(globals) << globals.error().what;
    ASSERT_TRUE(restarted.finish_load(globals->value()));
    EXPECT_EQ(restarted.hash(), machine.hash());

    const auto other = fetched(machine);
    ASSERT_NE(other, nullptr) << "no other member can fetch this state";
    EXPECT_EQ(other->hash(), machine.hash());
}

// Transfers a snapshot to a member with an empty state, and returns that member's state.
std::unique_ptr<Machine> RoundTrip::fetched(const Machine& machine) const {
    constexpr paxos::Tick now{1};
    std::optional<proto::SnapshotChunk> answer;
    core::SnapshotSource source(
        {.open = [this] { return std::make_unique<Reader>(store_.snapshot().value()); },
         .run =
             [](const auto& job, const auto& done) {
                 job();
                 done();
             },
         .send =
             [&answer](paxos::MemberId, proto::SnapshotChunk chunk) {
                 answer = std::move(chunk);
                 return true;
             }});
    core::SnapshotSink sink(machine.limits(), machine.globals().alpha);
    for (auto question = sink.want(m1, {}, now); question;) {
        answer.reset();
        source.on_ask(m2, sent(question->ask), now);
        if (!answer) return nullptr;
        question = sink.on_chunk(m1, sent(*answer), {}, now);
    }
    return sink.take();
}

}  // namespace gavel
