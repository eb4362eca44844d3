#include "base/exhaustive.h"
#include "proto/ballot.h"
#include "proto/codec.h"
#include "proto/fields_in_order.h"
#include "proto/log.pb.h"
#include "proto/shortcuts.h"
#include "proto/wire.h"

namespace gavel::proto {

std::string encode(const paxos::LogEntry& entry) {
    static_assert(fields_of<paxos::LogEntry> == 2);
    static_assert(fields_of<paxos::Proposal> == 2);
    static_assert(fields_of<paxos::Value> == 1);
    return written([&entry](auto& to) {
        to.number(schema::LogEntry::kBallotFieldNumber, entry.proposal.ballot.number());
        to.number(schema::LogEntry::kChosenFieldNumber, entry.chosen ? 1 : 0);
        to.text(schema::LogEntry::kCommandFieldNumber, entry.proposal.value.command);
    });
}

bool decode_by_shortcut(std::string_view bytes, paxos::LogEntry& into) {
    using Schema = schema::LogEntry;
    FieldsInOrder fields(bytes);
    Check check;
    into.proposal.ballot = ballot_or_none(fields.number(Schema::kBallotFieldNumber), check);
    into.chosen = fields.number(Schema::kChosenFieldNumber, 1) == 1;
    into.proposal.value.command =
        Bytes(fields.text(Schema::kCommandFieldNumber, command_bytes_max));
    return check.ok() && (into.proposal.ballot || into.chosen) && fields.has_read_all();
}

Result<paxos::LogEntry> decode_log_entry(std::string_view bytes) {
    paxos::LogEntry entry;
    if (decode_by_shortcut(bytes, entry)) return entry;
    return decode_log_entry_by_schema(bytes);
}

Result<paxos::LogEntry> decode_log_entry_by_schema(std::string_view bytes) {
    static_assert(fields_of<paxos::LogEntry> == 2);
    static_assert(fields_of<paxos::Proposal> == 2);
    static_assert(fields_of<paxos::Value> == 1);
    return decoded<schema::LogEntry, paxos::LogEntry>(
        bytes, [](schema::LogEntry& from, Check& check) -> paxos::LogEntry {
            check.that(from.ballot() != 0 || from.chosen());
            return {.proposal = {ballot_or_none(from.ballot(), check),
                                 {check.bytes(from.mutable_command(), command_bytes_max)}},
                    .chosen = from.chosen()};
        });
}

}  // namespace gavel::proto
