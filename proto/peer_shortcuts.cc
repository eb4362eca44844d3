// These shortcuts cover the messages of each command and each read round, when the leader is the
// only learner.

#include <variant>

#include "base/exhaustive.h"
#include "proto/ballot.h"
#include "proto/codec.h"
#include "proto/fields_in_order.h"
#include "proto/peer.pb.h"
#include "proto/shortcuts.h"

namespace gavel::proto {
namespace {

static_assert(fields_of<paxos::Accept> == 5 && fields_of<paxos::Value> == 1 &&
              fields_of<paxos::Accepted> == 2 && fields_of<paxos::Heartbeat> == 3 &&
              fields_of<paxos::HeartbeatAck> == 3 && fields_of<Forward> == 1);

using Envelope = schema::PeerMessage;

std::string in_envelope(int field, auto put) {
    return written([&](auto& to) { to.message(field, put); });
}

struct ShortcutOfMessage {
    using Found = std::optional<std::string>;

    Found operator()(const paxos::Message& message) const { return std::visit(*this, message); }
    Found operator()(const paxos::Accept& from) const {
        if (from.learner_mode.kind != paxos::LearnerMode::Kind::leader) return std::nullopt;
        return in_envelope(Envelope::kAcceptFieldNumber, [&from](auto& fields) {
            fields.number(schema::Accept::kBallotFieldNumber, from.ballot.number());
            fields.number(schema::Accept::kSlotFieldNumber, from.slot.number);
            fields.number(schema::Accept::kChosenPrefixFieldNumber, from.chosen_prefix.number);
            fields.text(schema::Accept::kCommandFieldNumber, from.value.command);
        });
    }
    Found operator()(const paxos::Accepted& from) const {
        return in_envelope(Envelope::kAcceptedFieldNumber, [&from](auto& fields) {
            fields.number(schema::Accepted::kBallotFieldNumber, from.ballot.number());
            fields.number(schema::Accepted::kSlotFieldNumber, from.slot.number);
        });
    }
    Found operator()(const paxos::Heartbeat& from) const {
        return in_envelope(Envelope::kHeartbeatFieldNumber, [&from](auto& fields) {
            fields.number(schema::Heartbeat::kBallotFieldNumber, from.ballot.number());
            fields.number(schema::Heartbeat::kRoundFieldNumber, from.round);
            fields.number(schema::Heartbeat::kChosenPrefixFieldNumber, from.chosen_prefix.number);
        });
    }
    Found operator()(const paxos::HeartbeatAck& from) const {
        return in_envelope(Envelope::kHeartbeatAckFieldNumber, [&from](auto& fields) {
            fields.number(schema::HeartbeatAck::kBallotFieldNumber, from.ballot.number());
            fields.number(schema::HeartbeatAck::kRoundFieldNumber, from.round);
            fields.number(schema::HeartbeatAck::kExecutedFieldNumber, from.executed.number);
        });
    }
    Found operator()(const Forward& from) const {
        return in_envelope(Envelope::kForwardFieldNumber, [&from](auto& fields) {
            fields.text(schema::Forward::kEntryFieldNumber, from.entry);
        });
    }
    template <class Other>
    Found operator()(const Other& /*message*/) const {
        return std::nullopt;
    }
};

paxos::Ballot read_ballot(FieldsInOrder& fields, int field) {
    Check check;
    const paxos::Ballot read = ballot(fields.number(field), check);
    fields.demand(check.ok());
    return read;
}

void read_message(FieldsInOrder& fields, paxos::Accept& into) {
    into.ballot = read_ballot(fields, schema::Accept::kBallotFieldNumber);
    into.slot.number = fields.number(schema::Accept::kSlotFieldNumber);
    into.chosen_prefix.number = fields.number(schema::Accept::kChosenPrefixFieldNumber);
    into.value.command = Bytes(fields.text(schema::Accept::kCommandFieldNumber, command_bytes_max));
}

void read_message(FieldsInOrder& fields, paxos::Accepted& into) {
    into.ballot = read_ballot(fields, schema::Accepted::kBallotFieldNumber);
    into.slot.number = fields.number(schema::Accepted::kSlotFieldNumber);
}

void read_message(FieldsInOrder& fields, paxos::Heartbeat& into) {
    into.ballot = read_ballot(fields, schema::Heartbeat::kBallotFieldNumber);
    into.round = fields.number(schema::Heartbeat::kRoundFieldNumber);
    into.chosen_prefix.number = fields.number(schema::Heartbeat::kChosenPrefixFieldNumber);
}

void read_message(FieldsInOrder& fields, paxos::HeartbeatAck& into) {
    into.ballot = read_ballot(fields, schema::HeartbeatAck::kBallotFieldNumber);
    into.round = fields.number(schema::HeartbeatAck::kRoundFieldNumber);
    into.executed.number = fields.number(schema::HeartbeatAck::kExecutedFieldNumber);
}

template <class Kind>
bool read_message_if_there(FieldsInOrder& fields, int field, PeerMessage& into) {
    return fields.message(field, [&into](FieldsInOrder& own) {
        read_message(own, into.emplace<paxos::Message>().emplace<Kind>());
    });
}

}  // namespace

std::optional<std::string> encode_by_shortcut(const PeerMessage& message) {
    return std::visit(ShortcutOfMessage{}, message);
}

bool decode_by_shortcut(std::string_view bytes, PeerMessage& into) {
    FieldsInOrder fields(bytes);
    const auto read_forward = [&into](FieldsInOrder& own) {
        into = Forward{Bytes(own.text(schema::Forward::kEntryFieldNumber, command_bytes_max))};
    };
    const bool is_there =
        read_message_if_there<paxos::Accept>(fields, Envelope::kAcceptFieldNumber, into) ||
        read_message_if_there<paxos::Accepted>(fields, Envelope::kAcceptedFieldNumber, into) ||
        read_message_if_there<paxos::Heartbeat>(fields, Envelope::kHeartbeatFieldNumber, into) ||
        read_message_if_there<paxos::HeartbeatAck>(fields, Envelope::kHeartbeatAckFieldNumber,
                                                   into) ||
        fields.message(Envelope::kForwardFieldNumber, read_forward);
    return is_there && fields.has_read_all();
}

}  // namespace gavel::proto
