// These targets cover what members send each other and what they store.

#include <algorithm>

#include "daemon/peers/frame.h"
#include "persistence/lmdb/record.h"
#include "proto/codec.h"
#include "statemachine/history/log_record.h"
#include "tests/fuzz/samples.h"
#include "tests/fuzz/target.h"
#include "tests/support/frames.h"

namespace gavel::fuzz {
namespace {

using daemon::FrameKind;

// Returns the kind and payload of each frame. An empty last element stands for an error.
Inputs frames_in(const std::vector<std::string_view>& pieces) {
    daemon::FrameDecoder decoder;
    Inputs frames;
    for (std::string_view piece : pieces) {
        while (!piece.empty()) {
            const auto room = decoder.room();
            const std::size_t count = piece.copy(room.data(), room.size());
            piece.remove_prefix(count);
            decoder.arrived(count);
            for (;;) {
                const auto next = decoder.next();
                if (!next) return frames.emplace_back(), frames;
                const auto& frame = *next;
                if (!frame) break;
                frames.push_back(static_cast<char>(frame->kind) + std::string(frame->payload));
            }
        }
    }
    return frames;
}

void read_frames(std::string_view input) {
    demand(frames_in({input}) == frames_in(in_pieces(input)), "frames do not depend on pieces");
    const std::string framed = daemon::encode_frame(FrameKind::batch, input);
    demand(frames_in(in_pieces(framed)) == Inputs{'\3' + std::string(input)}, "a frame survives");
    const auto batch = daemon::read_batch(input);
    if (!batch) return;
    std::string again = daemon::batch_head(batch->writes);
    for (const auto message : batch->messages) daemon::append_message(again, message);
    demand(again == input, "a batch has one spelling");
}

Inputs some_frames() {
    std::string batch = daemon::batch_head(7);
    daemon::append_message(batch, "one");
    daemon::append_message(batch, "two");
    return {batch, daemon::encode_frame(FrameKind::hello, "hello") +
                       daemon::encode_frame(FrameKind::batch, batch)};
}

Inputs extreme_frames() {
    std::string many = daemon::batch_head(7);
    while (many.size() < mib) daemon::append_message(many, "m");
    return {many, repeated(daemon::encode_frame(FrameKind::refusal, ""), mib / 9),
            std::string(mib, '\xFF'), std::string(daemon::frame_payload_max, 'a')};
}

// A decoded message is forwarded, so its encoding must decode to the same value.
template <class Decode>
void decode_twice(std::string_view input, Decode decode) {
    const auto first = decode(input);
    if (!first) return;
    const std::string bytes = proto::encode(*first);
    const auto second = decode(bytes);
    demand(second && proto::encode(*second) == bytes, "what was decoded survives");
}

void read_message(std::string_view input) {
    decode_twice(input, proto::decode_peer_message);
    decode_twice(input, proto::decode_hello);
    decode_twice(input, proto::decode_farewell);
}

Inputs some_peer_messages() {
    using namespace paxos;  // NOLINT(google-build-using-namespace)
    const Ballot ballot{.round = 2, .member = {1}};
    const Value value{std::string("command")};
    Promise promise{.ballot = ballot, .first = {1}, .last = {3}};
    promise.reports.emplace_back(Slot{1}, Proposal{ballot, value});
    promise.reports.emplace_back(Slot{2}, KnownChosen{value});
    promise.reports.emplace_back(Slot{3}, Faulty{});
    const statemachine::RowKey key{statemachine::Table::keys, "k"};
    const std::vector<proto::PeerMessage> messages{
        Message{promise},
        Message{Accept{ballot, {3}, value, {2}, {}}},
        Message{Heartbeat{ballot, 1, {2}}},
        Message{LearnAnswer{{1}, {2}, {1}, {value, value}}},
        proto::Forward{value.command},
        proto::MemberReport{1, "a", "b", {{1, 2}}, 3, true, true},
        proto::LeasesAnswer{1, {{2, 7}}},
        proto::SnapshotAsk{1, key},
        proto::SnapshotChunk{.applied = 1, .rows = {{key, "value"}}}};
    const proto::Hello hello{.format_level = statemachine::first_level,
                             .cluster_id = "c0ffee",
                             .member = 2,
                             .boot = 1,
                             .alpha = 512,
                             .runs = {{.id = 1}}};
    Inputs inputs{proto::encode(hello), proto::encode(proto::Farewell{.hello = hello})};
    for (const auto& message : messages) inputs.push_back(proto::encode(message));
    return inputs;
}

// These inputs repeat each of the first fields many times, or nest groups as deeply as a frame
// allows.
Inputs extreme_fields() {
    Inputs inputs{std::string(mib, '\x0B'), std::string(mib, '\xFF')};
    for (char outer = 1; outer < 16; ++outer) {
        std::string inner;
        for (char field = 1; field < 8; ++field) {
            inner += repeated(std::string{static_cast<char>(field * 8 + 2), '\0'}, 1U << 13U);
        }
        inputs.push_back(inner);
        inputs.back().insert(0,
                             std::string{static_cast<char>(outer * 8 + 2), '\x80', '\x80', '\7'});
    }
    return inputs;
}

void read_row(std::string_view input) {
    decode_twice(input, proto::decode_globals);
    decode_twice(input, proto::decode_log_entry);
    if (const auto records = persistence::unpacked_records(input)) {
        demand(persistence::unpacked_records(persistence::packed(*records)).has_value(),
               "records survive");
    }
    if (const auto identity = persistence::unpacked_identity(input)) {
        demand(persistence::unpacked_identity(persistence::packed(*identity)) == identity,
               "an identity survives");
    }
    if (const auto runs = persistence::unpacked_runs(input)) {
        demand(persistence::packed(*runs) == input, "runs have one spelling");
    }
    if (const auto known = persistence::unpacked_acquaintance(input)) {
        demand(persistence::packed(*known).size() >= input.size(), "an acquaintance is read whole");
    }
    if (input.empty()) return;
    if (const auto view = proto::view_key_row(input.substr(1))) {
        const auto row = proto::decode_row(statemachine::Table::keys, input.substr(1));
        using Key = statemachine::Ptr<statemachine::KeyValue>;
        demand(row && key_view_of(*std::get<Key>(*row)) == *view, "a key reads alike in both ways");
    }
    const auto table = static_cast<statemachine::Table>(input.front());
    decode_twice(input.substr(1),
                 [table](const auto& bytes) { return proto::decode_row(table, bytes); });
}

Inputs some_rows() {
    const paxos::Proposal proposal{{.round = 2, .member = {1}}, {std::string("command")}};
    Inputs inputs{proto::encode(paxos::LogEntry{proposal}),
                  persistence::packed(persistence::Identity{.cluster_id = "c0ffee", .member = 2}),
                  persistence::packed(proto::Acquaintance{.incarnation = 1}),
                  persistence::packed(std::vector<proto::Run>{{.id = 1}})};
    for (const Sample& sample : samples()) {
        inputs.push_back(proto::encode(sample.globals));
        for (const auto& [key, value] : sample.rows) {
            inputs.push_back(static_cast<char>(key.table) + proto::encode(value));
        }
    }
    return inputs;
}

// Any entry that can be decoded may be chosen, and then every member executes it.
void execute_entries(std::string_view input) {
    statemachine::Machine machine = fresh_machine();
    while (!input.empty()) {
        const std::string_view bytes = take_until(input, part_mark);
        decode_twice(bytes, [](std::string_view input) { return proto::decode_entry(input); });
        const Slot slot = machine.slot().next();
        for (const auto& entry : proto::decode_slot({Bytes(bytes)}).entries) {
            // A stamp is the time of a leader's clock, which counts nanoseconds in 64 bits.
            if (!entry || entry->stamp > INT64_MAX / 1'000'000) continue;
            for (const auto& [key, value] : machine.apply(slot, *entry).changed) {
                if (std::holds_alternative<std::monostate>(value)) continue;
                demand(proto::decode_row(key.table, proto::encode(value)).has_value(),
                       "a row that a command leaves can be read again");
            }
        }
    }
    machine.check_invariants();
    demand(proto::decode_globals(proto::encode(machine.globals())).has_value(),
           "the globals that commands leave can be read again");
    statemachine::Machine loaded = fresh_machine();
    for (auto& row : machine.rows()) loaded.load(std::move(row));
    demand(loaded.finish_load(machine.globals()), "a state that commands leave can be loaded");
}

Inputs some_entries() {
    Inputs inputs;
    for (const Sample& sample : samples()) {
        std::string& input = inputs.emplace_back();
        for (const auto& entry : sample.entries) input.append(proto::encode(entry)) += part_mark;
    }
    const Bytes put =
        proto::encode(statemachine::Entry{.command = statemachine::PutKey{.key = "k"}});
    inputs.push_back(
        proto::encode(
            statemachine::Entry{.command = statemachine::RaiseLevel{statemachine::newest_level, 1}})
            .append(part_mark) += proto::encode_slot(std::vector{put, put}, 1, false, {}));
    return inputs;
}

// A segment of the change log comes from a disk or from another member.
void read_log_records(std::string_view input) {
    std::string buffer;
    while (const auto record = statemachine::take_record(input)) {
        std::string_view again = statemachine::encode(*record, buffer);
        demand(statemachine::name_in(again.data()) == record->name,
               "a record starts with its name");
        demand(statemachine::take_record(again) == record && again.empty(),
               "a record that is read and written is read the same");
    }
}

Inputs some_log_records() {
    using Kind = statemachine::LogRecord::Kind;
    const statemachine::KeyView value{.key = "name", .value = "value", .modified = 300};
    Inputs inputs;
    std::string buffer;
    for (const Kind kind : {Kind::put, Kind::deletion, Kind::lock, Kind::member}) {
        const statemachine::LogRecord record{.name = "name",
                                             .kind = kind,
                                             .position = {1'000, 1},
                                             .author = "me",
                                             .replaced = value};
        inputs.emplace_back(statemachine::encode(record, buffer));
    }
    return inputs;
}

}  // namespace

Target frames_target() { return {"frames", read_frames, some_frames, extreme_frames}; }
Target messages_target() { return {"messages", read_message, some_peer_messages, extreme_fields}; }
Target rows_target() { return {"rows", read_row, some_rows, extreme_fields}; }
Target records_target() { return {"records", read_log_records, some_log_records, extreme_fields}; }
Target entries_target() { return {"entries", execute_entries, some_entries, extreme_fields}; }

}  // namespace gavel::fuzz
