#include "persistence/log/unsettled.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "persistence/lmdb/owner.h"

namespace gavel::persistence {
namespace {

constexpr char receipt_letter = 'd';

std::optional<std::uint64_t> receipt_in(std::string_view payload) {
    return payload.starts_with(receipt_letter) ? unpacked_number(payload.substr(1)) : std::nullopt;
}

}  // namespace

std::string receipt_for(std::uint64_t direct) { return receipt_letter + packed(direct); }

Result<Unsettled, StorageError> Unsettled::open(const std::filesystem::path& place,
                                                const Identity& identity, const Marks& marks,
                                                Journal::Access access) {
    auto journal = Journal::open(place, owner_of(identity), identity.incarnation, access);
    if (!journal) return journal.error();
    const auto batches = journal->read(marks.settled);
    if (!batches) return in(place, batches.error());
    Unsettled all{.journal = std::move(*journal), .batches = marks.settled + batches->size()};
    for (const auto& batch : *batches) {
        if (const auto direct = receipt_in(batch.payload)) {
            if (*direct <= marks.direct) continue;
            return in(
                place,
                {"the log's tables lack a transaction that its journal records, so this member may "
                 "have lost votes; remove this member and rejoin it with an empty data directory"});
        }
        auto records = unpacked_records(batch.payload);
        if (!records) {
            return in(place,
                      {"the journal has invalid content in batch " + std::to_string(batch.number)});
        }
        std::move(records->begin(), records->end(), std::back_inserter(all.records));
    }
    return all;
}

}  // namespace gavel::persistence
